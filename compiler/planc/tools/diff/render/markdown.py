"""Markdown renderer for `planc diff`, which produces a pull request comment with one section per
plan.

Weakened plans come first and are expanded if there are only a few. All plan text is escaped,
because a plan may come from an untrusted fork. GitHub limits comments to 65,536 characters, so
longer output leaves out the changes that need no reason first, and says how many it has left out.
"""

import re
from collections.abc import Mapping

from planc.tools.diff.change import CODE, Change, Verdict
from planc.tools.diff.compare import Comparison
from planc.tools.diff.render import RenderContext
from planc.tools.diff.render.shared_text import (
    accepting_command,
    by_plan,
    format_affected,
    format_lines,
    needs_reason,
    summary,
)
from planc_vocabulary.phrases import shorten

_MAX_LENGTH = 60_000
_MAX_STATEMENT = 200
_MAX_AFFECTED = 1_000
_MAX_EXPANDED = 5
"""The maximum number of weakened plans for which the sections are expanded."""
_SIGNS = {
    Verdict.WEAKER: "🔴 weaker",
    Verdict.DIFFERENT: "🟡 different",
    CODE: "🔵 code",
    Verdict.STRONGER: "🟢 stronger",
    Verdict.NEUTRAL: "⚪ neutral",
}
_SPECIAL = re.compile(r"([\\`*_{}\[\]()#+!|~@$:<>&-])")
_LEGEND = (
    "<sub>Weaker means that some system passes now that did not pass before. Accept intended "
    "changes with <code>{command}</code>, and commit the lines that it writes.</sub>\n"
)
_END_OF_PLAN = "\n</details>\n"
MARK = "<!-- planc diff -->"
"""The marker by which the next run finds its earlier comment."""


def render(comparison: Comparison, context: RenderContext) -> str:
    head = [MARK, "### Changes in the plans", ""]
    plans = by_plan(comparison)
    file_count = f" in {len(plans)} files" if len(plans) > 1 else ""
    sentence = f"**{summary(comparison)}**{file_count} against {code(context.against)}"
    unaccepted = sum(each.is_unaccepted for each in comparison.changes)
    allowed = comparison.count(Verdict.WEAKER) - unaccepted
    if allowed:
        sentence += f"; {allowed} of the weaker ones allowed by their author"
    head += [f"{sentence}.", "", *(f"> {escape(note)}\n" for note in context.notes)]
    blocks = _broken(comparison)
    weaker = [
        plan
        for plan, changes in plans.items()
        if any(needs_reason(each, context) or each.allowed for each in changes)
    ]
    titles = dict(comparison.titles)
    frames = {
        plan: _frame(
            plan,
            titles.get(plan, ""),
            plans[plan],
            is_open=plan in weaker and len(weaker) <= _MAX_EXPANDED,
        )
        for plan in dict.fromkeys([*weaker, *plans])
    }
    text = shorten("\n".join([*head, *blocks]), _MAX_LENGTH // 2, "...\n")
    rows = _fitting_rows(comparison, context, frames, _MAX_LENGTH - len(text))
    for plan in filter(rows.__contains__, frames):
        text += "\n".join(["", frames[plan], *rows[plan], _END_OF_PLAN])
    if omitted := len(comparison.changes) - sum(map(len, rows.values())):
        text += f"\n... and {omitted} more changes: run `planc diff`.\n"
    legend = _LEGEND.format(command=html(accepting_command(context)))
    return text + (f"\n{legend}" if weaker else "")


def _fitting_rows(
    comparison: Comparison, context: RenderContext, frames: Mapping[str, str], room: int
) -> dict[str, list[str]]:
    """Return the rows of each plan for which there is room, in the order of the changes."""
    by_urgency = sorted(
        enumerate(comparison.changes), key=lambda e: not needs_reason(e[1], context)
    )
    chosen: dict[str, dict[int, str]] = {}
    for position, change in by_urgency:
        row = _row(change, context)
        frame = "" if change.plan in chosen else f"\n{frames[change.plan]}\n{_END_OF_PLAN}"
        if (size := len(frame) + len(row) + 1) <= room:
            chosen.setdefault(change.plan, {})[position] = row
            room -= size
    return {plan: [rows[each] for each in sorted(rows)] for plan, rows in chosen.items()}


def _frame(plan: str, title: str, changes: list[Change], *, is_open: bool) -> str:
    """Return the lines of a plan's section above its rows."""
    head = f"<code>{html(plan)}</code> {html(title)}: {summary(Comparison(tuple(changes)))}"
    lines = [f"<details{' open' if is_open else ''}><summary>{head}</summary>", ""]
    return "\n".join([*lines, "| | lines | change |", "| --- | --- | --- |"])


def _row(change: Change, context: RenderContext) -> str:
    cell_lines = [escape_message(change.subject)]
    if change.old and change.old == change.new:
        cell_lines[0] += f": {code(change.new)}"
    elif change.old and change.new:
        cell_lines[0] += f": {code(change.old)} → {code(change.new)}"
    elif change.old or change.new:
        action = "removed" if change.old else "added"
        cell_lines[0] += f": {action} {code(change.old or change.new)}"
    if statement := _statement(change, context):
        cell_lines.append(code(statement))
    if change.scenario is not None:
        cell_lines.insert(0, f"*{escape(change.scenario)}*")
    if reached := format_affected(change, all=True):
        cell_lines.append(escape(shorten(reached, _MAX_AFFECTED, "...")))
    if change.allowed is not None:
        cell_lines.append(f"allowed: “{escape(change.allowed.reason)}”")
    elif change.fails(context.failing) and change.is_unproven:
        cell_lines.append(escape_message(f"stopped, because {change.explanation}"))
    return f"| {_SIGNS[change.label]} | {_lines(change)} | {'<br>'.join(cell_lines)} |"


def _statement(change: Change, context: RenderContext) -> str:
    """Return the line of the plan that a change is a part of, unless the change shows all of it."""
    sources = context.sources if change.new_span else context.former
    span = change.span
    if not span.path.endswith(".plan") or span.path not in sources:
        return ""
    line = plain(sources[span.path].line(span.line))
    if line.removesuffix(" {") in plain(change.new or change.old):
        return ""
    return shorten(line, _MAX_STATEMENT, "...")


def _lines(change: Change) -> str:
    """Return the line numbers in both revisions, or one number if they are equal."""
    old, new = format_lines(change).split(" -> ")
    if old == new:
        return escape(new)
    before, after = ("–" if each == "-" else escape(each) for each in (old, new))
    return f"{before} → {after}"


def _broken(comparison: Comparison) -> list[str]:
    rows = [
        f"- {code(each.path)} has errors in its {each.side} version: "
        f"{escape_message(each.diagnostics[0].message)} (line {each.diagnostics[0].span.line})"
        for each in comparison.broken
    ]
    return ["\n".join(["Not compared:", "", *rows, ""])] if rows else []


# --- escaping of untrusted text ---


def plain(text: str) -> str:
    """Return a string on one line, with unprintable characters made visible."""
    return "".join(c if c.isprintable() else f"<U+{ord(c):04X}>" for c in " ".join(text.split()))


def escape(text: str) -> str:
    return _escaped(plain(text))


def _escaped(text: str) -> str:
    return _SPECIAL.sub(r"\\\1", text).replace("\\<", "&lt;").replace("\\&", "&amp;")


def escape_message(text: str) -> str:
    """Escape one of planc's own messages, and keep its backquoted parts as code."""
    parts = plain(text).split("`")
    if len(parts) % 2 == 0:
        return escape(text)
    return "".join(code(each) if n % 2 else _escaped(each) for n, each in enumerate(parts) if each)


def html(text: str) -> str:
    shown = plain(text).replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return shown.replace("@", "&#64;")


def code(text: str) -> str:
    """Return a string as inline code, even if it contains backquotes or pipes."""
    shown = plain(text).replace("|", "\\|")
    longest = max((len(each) for each in re.findall("`+", shown)), default=0)
    fence = "`" * (longest + 1)
    space = " " if "`" in shown else ""
    return f"{fence}{space}{shown}{space}{fence}"
