"""Terminal output of `planc mutate`: a table of which scenarios caught which deliberately planted
bugs.
"""

from itertools import groupby

lazy from rich.console import Console
lazy from rich.table import Table
lazy from rich.text import Text

from planc.cli.output.verdicts import STYLE
from planc.execution.runner.violation_classification import Violation
from planc.mutate.planted.matrix import Cell, Matrix, proven_by

SIGN = {
    Cell.CAUGHT: ("✓", "green"),
    Cell.MISSED: ("✗", "bold red"),
    Cell.UNPROVEN: ("?", "yellow"),
    Cell.SKIPPED: ("-", "bright_black"),
    Cell.NOT_CLAIMED: ("·", "bright_black"),
}
TITLE_WIDTH = 60
"""The number of terminal columns that are reserved for the titles of scenarios."""
MIN_WIDTH = 20


def show(console: Console, matrix: Matrix) -> None:
    console.print()
    show_table(console, matrix)
    console.print()
    show_violations(console, matrix)
    for remark in matrix.remarks:
        console.print(f"note: {remark}", style="bright_black", soft_wrap=True)
    for finding in matrix.findings:
        console.print(f"problem: {finding}", style="bold red", soft_wrap=True)
    show_rows(console, matrix)
    if untried := matrix.untried:
        console.print(f"not tried, because their scenarios were skipped: {', '.join(untried)}")
    if not matrix.findings and len(untried) < len(matrix.bugs):
        which = "every other" if untried else "every"
        console.print(
            f"{which} planted bug is caught by the scenarios that claim it", style="green"
        )


def show_rows(console: Console, matrix: Matrix) -> None:
    """Print how many catalogue rows have a scenario that caught a bug, and list the others."""
    if not (covered := matrix.covered):
        return
    ran = {name: rows for name, rows in covered.items() if not all(row.skipped for row in rows)}
    unproven = [name for name, rows in ran.items() if not proven_by(rows)]
    summary = (
        f"rows with a scenario that caught a bug: {len(ran) - len(unproven)} of {len(covered)}"
    )
    summary += f"; {len(covered) - len(ran)} skipped" if len(ran) < len(covered) else ""
    console.print(summary + (f"; not {', '.join(unproven)}" if unproven else ""), soft_wrap=True)


def show_table(console: Console, matrix: Matrix) -> None:
    """Print the matrix. If the names of the bugs do not fit, number them and add a legend."""
    names_fit = sum(max(len(bug), 8) + 2 for bug in matrix.bugs) <= console.width - TITLE_WIDTH
    headers = list(matrix.bugs) if names_fit else [str(n + 1) for n in range(len(matrix.bugs))]
    table = Table(box=None, pad_edge=False, header_style="bold", show_edge=False)
    remaining_width = console.width - 16 - sum(max(len(header), 2) + 2 for header in headers)
    if headers and remaining_width < MIN_WIDTH:
        show_list(console, matrix)
        return
    table.add_column(
        "scenario",
        overflow="fold" if names_fit else "ellipsis",
        no_wrap=not names_fit,
        max_width=None if names_fit else max(remaining_width, MIN_WIDTH),
    )
    table.add_column("healthy", no_wrap=True, min_width=12)
    for header in headers:
        table.add_column(header, no_wrap=True, min_width=max(len(header), 2))
    for row in matrix.rows:
        cells = [sign(row.cell(bug), names_fit) for bug in matrix.bugs]
        verdict = Text(row.healthy_verdict, STYLE.get(row.healthy_verdict, ""))
        table.add_row(Text(f"{row.line}  {row.title}"), verdict, *cells)
    console.print(table)
    if not names_fit:
        console.print()
        console.print("  ".join(f"{mark} {cell}" for cell, (mark, _) in SIGN.items() if cell))
        for header, bug in zip(headers, matrix.bugs, strict=True):
            console.print(f"{header:>4}  {bug}")


def show_list(console: Console, matrix: Matrix) -> None:
    """Print each scenario with its own bugs, for a terminal that is too narrow for the matrix."""
    for plan, rows in groupby((r for r in matrix.rows if not r.skipped), lambda r: r.plan):
        console.print(Text(plan, "bold"))
        for row in rows:
            verdict = (f"  {row.healthy_verdict:<14}", STYLE.get(row.healthy_verdict, ""))
            console.print(Text.assemble(verdict, f"{row.line}  {row.title}"), soft_wrap=True)
            for bug in row.claims:
                console.print(Text.assemble(" " * 18, sign(row.cell(bug), True), f" {bug}"))


def sign(cell: Cell, in_words: bool) -> Text:
    mark, style = SIGN[cell]
    label = cell.upper() if cell is Cell.MISSED else cell.value
    return Text((label or mark) if in_words else mark, style)


def show_violations(console: Console, matrix: Matrix) -> None:
    """Print the line of the plan that caught each bug, truncated to the terminal's width."""
    caught = [(row, bug, catches) for row in matrix.rows for bug in row.claims
              if (catches := row.caught_by(bug))]  # fmt: skip
    if not caught:
        return
    table = Table(box=None, pad_edge=False, header_style="bold", show_edge=False)
    for name in ("caught", "in", "as"):
        table.add_column(name, no_wrap=True)
    table.add_column("by", no_wrap=True, overflow="ellipsis")
    names = [(bug, row.line, catches[0].concern) for row, bug, catches in caught]
    used_width = sum(max(6, *map(len, column)) + 2 for column in zip(*names, strict=True))
    table.columns[-1].max_width = max(console.width - used_width, MIN_WIDTH)
    for row, bug, (first, *more) in caught:
        kind = Text(first.concern, "" if first.is_safety else "yellow")
        table.add_row(bug, row.line, kind, Text(in_short(first, len(more))))
    console.print(table)
    console.print()


def in_short(catch: Violation, more: int) -> str:
    """Return the line number and text of a violation, without the file name."""
    others = f"  (+{more})" if more else ""
    return f":{catch.line.rpartition(':')[2]} {catch.text}{others}"
