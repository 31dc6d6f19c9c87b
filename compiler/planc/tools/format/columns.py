"""Formatter pass that aligns consecutive settings, table rows and trailing comments in columns."""

from collections.abc import Iterator, Sequence
from itertools import groupby, zip_longest

from planc.syntax.token_recorder import Token
from planc.tools.format.deadlines import operand_end
from planc.tools.format.layout import Line
from planc.tools.format.spacing import join_tokens
from planc_grammar.terminal_sets import kinds

_SETTING_BLOCKS = frozenset({"PLAN", "SERVICE", "EXTEND", "CLUSTER", "WORKLOAD", "TEXT"})
"""The kinds of block that contain settings. `TEXT` is an anomaly block in a schedule."""
_SCENARIO_SETTINGS = kinds("COVERS CATCHES TAGS SEVERITY TIMEOUT SEED SIMULATOR STRESS XFAIL")

_TIMELINE = kinds("AT ALWAYS NEVER")
_DOUBLE_SPACED = kinds("AT WEIGHT EVENTUALLY STAYS")
"""Statements with two spaces after their time or weight, to set it apart."""
_NAMED_SETTINGS = kinds("PARAM SET ENV PLANT ROLE")
_OPERATORS = kinds("AND OR IN CONTAINS MATCHES")


def in_columns(lines: Sequence[Line]) -> list[str]:
    """Return the text of each line without indentation or comments."""
    texts = [""] * len(lines)
    for group in _groups(lines):
        if len(group) == 1 and not lines[group[0]].tokens:
            continue
        for index, text in zip(group, _columns([lines[each] for each in group]), strict=True):
            texts[index] = text
    return texts


def with_comments(lines: Sequence[Line], texts: Sequence[str]) -> Iterator[str]:
    """Yield complete lines, with the trailing comments of consecutive lines aligned."""
    for run in _runs_of_comments(lines, texts):
        width = max((len(texts[index]) for index in run if lines[index].comment), default=0)
        for index in run:
            line, text = lines[index], texts[index]
            if not line.comment:
                yield " " * line.indent + text if text else ""
                continue
            gap = " " * (width - len(text) + 2) if text and len(run) > 1 else "  " if text else ""
            yield f"{' ' * line.indent}{text}{gap}{line.comment}".rstrip()


def _groups(lines: Sequence[Line]) -> Iterator[list[int]]:
    """Yield groups of line indices that share columns. Most groups have one line.

    A group is a run of statements of the same form in one block. A blank line ends a group.
    Continuation lines and nested blocks do not.
    """
    groups: dict[int, list[int]] = {}
    for index, line in enumerate(lines):
        form = _form(line)
        group = groups.get(line.block)
        if line.blank_before and group:
            yield groups.pop(line.block)
            group = None
        if not form:
            yield [index]
            if line.begins and group:
                yield groups.pop(line.block)
        elif group and _form(lines[group[-1]]) == form:
            group.append(index)
        else:
            if group:
                yield group
            groups[line.block] = [index]
    yield from groups.values()


def _form(line: Line) -> str:
    """Return the column layout of a line. Only lines with the same layout are aligned."""
    if not line.tokens:
        return ""
    kind = line.tokens[0].kind
    if kind == "_ROW":
        return "row"
    if not line.begins or _key_length(line) == 0:
        return ""
    if kind in _TIMELINE and line.kind in ("RUN", "OVER"):
        return "timeline"
    if kind in ("AT", "WEIGHT", "EVENTUALLY", "STAYS"):
        return kind
    return "operation" if line.kind == "CLIENT" else "setting"


def _key_length(line: Line) -> int:
    """Return the number of tokens in the first column, or 0 if the line has no columns."""
    tokens, kind = line.tokens, line.tokens[0].kind
    length = 0
    if kind in ("ALWAYS", "NEVER"):
        length = 1 if line.kind in ("RUN", "OVER") else 0
    elif kind in ("EVENTUALLY", "STAYS"):
        length = operand_end(tokens, 2) or 0
    elif kind in ("AT", "WEIGHT"):
        simple = len(tokens) > 2 and tokens[1].kind in ("QUANTITY", "NUMBER", "NAME")
        length = 2 if simple and _begins_statement(tokens[2]) else 0
    elif line.kind == "CLIENT" and kind == "NAME":
        length = next(index for index, token in enumerate(tokens) if token.kind == "RPAR") + 1
    elif kind == "DEPENDS":
        length = 2
    elif (line.kind in _SETTING_BLOCKS and kind != "AFTER") or kind in _SCENARIO_SETTINGS:
        length = 1
    return length if length < len(tokens) else 0


def _begins_statement(token: Token) -> bool:
    """Distinguish `at 5s crash n1` from `at 5s + x crash n1` and `at 5s {`."""
    return token.text[0].isalpha() and token.kind not in _OPERATORS


def _columns(lines: Sequence[Line]) -> list[str]:
    form = _form(lines[0])
    if form == "row":
        return _table([_cells(line.tokens) for line in lines])
    if form == "":
        return [join_tokens(line.tokens) for line in lines]
    keys = [join_tokens(line.tokens[: _key_length(line)]) for line in lines]
    width = max(map(len, keys)) if form not in ("EVENTUALLY", "STAYS") else 0
    gap = (
        "  "
        if form in _DOUBLE_SPACED or any(line.tokens[0].kind == "AT" for line in lines)
        else " "
    )
    return [
        f"{first:<{width}}{gap}{_rest(line, lines)}"
        for first, line in zip(keys, lines, strict=True)
    ]


def _rest(line: Line, lines: Sequence[Line]) -> str:
    """Return the text after the first column. Names, as in `param a = 1`, are also aligned."""
    tokens = line.tokens[_key_length(line) :]
    kind = line.tokens[0].kind
    if len(tokens) < 2 or kind not in _NAMED_SETTINGS:
        return join_tokens(tokens)
    width = max(len(each.tokens[1].text) for each in lines if each.tokens[0].kind == kind)
    return f"{tokens[0].text:<{width}} {join_tokens(tokens[1:])}"


def _cells(tokens: Sequence[Token]) -> list[str]:
    """Return the cells of a row, followed by the text of its marks."""
    cells: list[list[Token]] = [[]]
    depth = 0
    for token in tokens[1:]:
        depth += token.kind in ("LPAR", "LSQB", "_RECORD")
        depth -= token.kind in ("RPAR", "RSQB", "RBRACE")
        if token.kind == "BAR" and depth == 0:
            cells.append([])
        else:
            cells[-1].append(token)
    return [join_tokens(cell) for cell in cells]


def _table(rows: list[list[str]]) -> list[str]:
    """A row that continues on another line has fewer cells. Its last one is open, like a mark."""
    columns = zip_longest(*(row[:-1] for row in rows), fillvalue="")
    widths = [max(map(len, column)) for column in columns]
    lines = []
    for *closed, last in rows:
        cells = (f"| {cell:<{width}} " for cell, width in zip(closed, widths, strict=False))
        lines.append(f"{''.join(cells)}| {last}".rstrip())
    return lines


def _runs_of_comments(lines: Sequence[Line], texts: Sequence[str]) -> Iterator[list[int]]:
    """Yield runs of line indices whose trailing comments share a column."""

    def key(index: int) -> tuple[int, bool, int]:
        line = lines[index]
        shared = bool(line.comment and texts[index] and "\n" not in texts[index])
        return (line.block if shared else -index, shared, line.indent if shared else 0)

    for _, run in groupby(range(len(lines)), key):
        yield list(run)
