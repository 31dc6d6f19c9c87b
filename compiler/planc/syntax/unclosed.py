"""Mistakes the parser sees by itself: something was opened and not closed, or closed twice."""

from __future__ import annotations

import re

from planc.diagnostics.diagnostic import Diagnostic, Edit, Related
from planc.syntax.lexer import OPEN_TEXT, UNCLOSED, Unopened
from planc.syntax.meant import Line, indented_below, inside_at, line_at, stands
from planc.syntax.situation import Situation
from planc.syntax.texts import MARGIN

_OPENING = {"LPAR": "(", "LSQB": "[", "_RECORD": "{", "LBRACE": "{"}
_CLOSING = {"(": ")", "[": "]", "{": "}"}


def unclosed(here: Situation) -> Diagnostic | None:
    """A brace that is open when the file ends, or when a new declaration begins."""
    if here.kind != UNCLOSED:
        return None
    kind, position = _suspect(here)
    sign = _OPENING[kind]
    closing = _CLOSING[sign]
    end_of_file = here.start >= here.lexer.limit
    if end_of_file:
        where = "the file ends"
        related: tuple[Related, ...] = ()
    else:
        where = "the next declaration begins"
        place = here.source.span(here.lexer.position, here.lexer.position + 1)
        related = (Related(place, "here something new begins"),)
    return Diagnostic(
        "PLC0103" if sign == "{" else "PLC0105",
        f"this `{sign}` is not closed before {where}",
        here.source.span(position, position + 1),
        label=f"no `{closing}` belongs to it",
        help=f"add a `{closing}`" + (_where(here, position) if sign == "{" else ""),
        related=related,
    )


def _where(here: Situation, brace: int) -> str:
    """Say above which line the `}` belongs, as far as the indentation tells."""
    line = line_at(here.source, brace)
    end = here.source.text.find("\n", line.end) + len(indented_below(line))
    rest = here.source.text[end:].lstrip()
    if not rest or rest.startswith("}"):
        return " in a line of its own"
    number = here.source.line_and_column(len(here.source.text) - len(rest))[0]
    return f" in a line of its own, above line {number}"


def _suspect(here: Situation) -> tuple[str, int]:
    """Return the opening sign that is most likely the unclosed one.

    If a `}` stands further left than the line whose `{` it closes, that `{` is the one; else it
    is the innermost.
    """
    text, outer = here.source.text, here.lexer.brackets[0][1]
    open_lines: list[tuple[int, int]] = []
    for match in re.finditer(r'"[^"\n]*"|#[^\n]*|[{}]', text[outer : here.lexer.start]):
        position = outer + match.start()
        line_start = text.rfind("\n", 0, position) + 1
        line = text[line_start:position]
        indent = len(line) - len(line.lstrip())
        if match[0] == "{":
            open_lines.append((position, indent))
        elif match[0] == "}" and open_lines:
            opened, opened_indent = open_lines.pop()
            if not line.strip() and indent < opened_indent:
                return "LBRACE", opened
    return here.lexer.brackets[-1]


def open_text(here: Situation) -> Diagnostic | None:
    """A text without its closing quote."""
    if here.kind != OPEN_TEXT:
        return None
    triple = here.source.text.startswith('"""', here.start)
    quote, where = ('"""', "the file") if triple else ('"', "its line")
    return Diagnostic(
        "PLC0106",
        f"this text is not closed: {where} ends before a `{quote}`",
        here.source.span(here.start, here.start + len(quote)),
        label="opened here",
        help=f"add `{quote}`" + ("" if triple else ', or use `"""` for several lines'),
    )


def stray_brace(here: Situation) -> Diagnostic | None:
    """A `}` at the top of a file."""
    if here.kind != "RBRACE" or here.parser.open_blocks:
        return None
    if line := _unopened(here):
        raise Unopened(here.source.text.index("\n", line.end), _brace_missing(line))
    return Diagnostic(
        "PLC0104",
        "this `}` closes nothing",
        here.place,
        label="no `{` belongs to it",
        help="remove it, or look above for a block that is closed too early",
    )


def missing_brace(here: Situation) -> Diagnostic | None:
    """A line that begins a block, by what stands below it, and has no `{`."""
    line = here.line
    if not here.line_ends or "LBRACE" not in here.expected or not indented_below(line):
        return None
    return _brace_missing(line)


def _unopened(here: Situation) -> Line | None:
    """Return the line above a stray `}` that could open its block, by what stands below it."""
    source = here.source
    top = max((found.start() for found in MARGIN.finditer(source.text, 0, here.start)), default=0)
    for start in reversed(source.line_starts):
        if top <= start < here.start:
            line = line_at(source, start)
            inside = inside_at(source, line.start)
            known = source.text.find("\n", line.end) in here.lexer.unopened
            opens = not known and not line.text.endswith("{") and indented_below(line)
            if line.text and opens and stands(f"{line.text} {{", inside):
                return line
    return None


def _brace_missing(line: Line) -> Diagnostic:
    end = line.source.span(line.end, line.end)
    return Diagnostic(
        "PLC0126",
        "a block stands in braces: `{` is missing at the end of this line",
        line.source.span(line.end, min(line.end + 1, len(line.source.text))),
        label="here",
        help=f"write `{line.text} {{`, and `}}` in a line of its own at the end of the block",
        fix=(Edit(end, " {"),),
    )


def unclosed_bracket(here: Situation) -> Diagnostic | None:
    """A parenthesis, list or record in which the line, or its block, ends."""
    brackets = here.lexer.brackets
    new_line = "\n" in here.source.text[here.lexer.previous_end : here.start]
    if not brackets or brackets[-1][0] == "LBRACE" or not (new_line or here.kind == "RBRACE"):
        return None
    sign = _OPENING[brackets[-1][0]]
    closing = _CLOSING[sign]
    position = brackets[-1][1]
    return Diagnostic(
        "PLC0105",
        f"this `{sign}` is not closed",
        here.source.span(position, position + 1),
        label=f"no `{closing}` belongs to it",
        help=f"add a `{closing}`",
    )
