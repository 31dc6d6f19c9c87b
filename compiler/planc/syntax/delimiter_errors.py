"""Diagnostics for unbalanced braces, brackets and quotes."""

import re

from planc.diagnostics.diagnostic import Diagnostic, Edit, Related
from planc.syntax.error_context import ErrorContext
from planc.syntax.foreign_syntax_rewrites import (
    Line,
    block_kind_at,
    indented_below,
    is_valid_in,
    line_at,
)
from planc.syntax.lexer import OPEN_TEXT, UNCLOSED, MissingOpenBrace
from planc.syntax.string_scanner import DECLARATION_START

_OPENING = {"LPAR": "(", "LSQB": "[", "_RECORD": "{", "LBRACE": "{"}
_CLOSING = {"(": ")", "[": "]", "{": "}"}


def unclosed(context: ErrorContext) -> Diagnostic | None:
    """Report a bracket that is still open at the end of the file or at the next declaration."""
    if context.kind != UNCLOSED:
        return None
    kind, position = _likely_unclosed(context)
    opening = _OPENING[kind]
    closing = _CLOSING[opening]
    end_of_file = context.start >= context.lexer.limit
    if end_of_file:
        where = "the file ends"
        related: tuple[Related, ...] = ()
    else:
        where = "the next declaration begins"
        place = context.source.span(context.lexer.position, context.lexer.position + 1)
        related = (Related(place, "the next declaration begins here"),)
    return Diagnostic(
        "PLC0103" if opening == "{" else "PLC0105",
        f"this `{opening}` is not closed before {where}",
        context.source.span(position, position + 1),
        label=f"no matching `{closing}`",
        help=f"add a `{closing}`"
        + (_describe_brace_position(context, position) if opening == "{" else ""),
        related=related,
    )


def _describe_brace_position(context: ErrorContext, brace: int) -> str:
    """Describe where the `}` belongs, based on the indentation."""
    line = line_at(context.source, brace)
    end = context.source.text.find("\n", line.end) + len(indented_below(line))
    rest = context.source.text[end:].lstrip()
    if not rest or rest.startswith("}"):
        return " on its own line"
    number = context.source.line_and_column(len(context.source.text) - len(rest))[0]
    return f" on its own line, above line {number}"


def _likely_unclosed(context: ErrorContext) -> tuple[str, int]:
    """Return the opening bracket that is most likely unclosed.

    If a `}` is indented less than the line whose `{` it closes, return that `{`. Otherwise return
    the innermost open bracket.
    """
    text, outer = context.source.text, context.lexer.brackets[0][1]
    open_lines: list[tuple[int, int]] = []
    for match in re.finditer(r'"[^"\n]*"|#[^\n]*|[{}]', text[outer : context.lexer.start]):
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
    return context.lexer.brackets[-1]


def unterminated_string(context: ErrorContext) -> Diagnostic | None:
    """Report an unterminated string."""
    if context.kind != OPEN_TEXT:
        return None
    triple = context.source.text.startswith('"""', context.start)
    quote, where = ('"""', "the file") if triple else ('"', "its line")
    return Diagnostic(
        "PLC0106",
        f"this string is not closed: {where} ends before a `{quote}`",
        context.source.span(context.start, context.start + len(quote)),
        label="opened here",
        help=f"add `{quote}`" + ("" if triple else ', or use `"""` for several lines'),
    )


def stray_brace(context: ErrorContext) -> Diagnostic | None:
    """Report a `}` at the top level of a file."""
    if context.kind != "RBRACE" or context.parser.open_blocks:
        return None
    if line := _line_without_brace(context):
        raise MissingOpenBrace(context.source.text.index("\n", line.end), _brace_missing(line))
    return Diagnostic(
        "PLC0104",
        "unmatched `}`",
        context.place,
        label="no matching `{`",
        help="remove it, or look above for a block that is closed too early",
    )


def missing_brace(context: ErrorContext) -> Diagnostic | None:
    """Report a line that is followed by an indented block but has no `{`."""
    line = context.line
    if not context.line_ends or "LBRACE" not in context.expected or not indented_below(line):
        return None
    return _brace_missing(line)


def _line_without_brace(context: ErrorContext) -> Line | None:
    """Return the line above an unmatched `}` that probably lacks its `{`, based on indentation."""
    source = context.source
    declaration_start = max(
        (found.start() for found in DECLARATION_START.finditer(source.text, 0, context.start)),
        default=0,
    )
    for start in reversed(source.line_starts):
        if declaration_start <= start < context.start:
            line = line_at(source, start)
            inside = block_kind_at(source, line.start)
            already_inserted = source.text.find("\n", line.end) in context.lexer.unopened
            opens = not already_inserted and not line.text.endswith("{") and indented_below(line)
            if line.text and opens and is_valid_in(f"{line.text} {{", inside):
                return line
    return None


def _brace_missing(line: Line) -> Diagnostic:
    end = line.source.span(line.end, line.end)
    return Diagnostic(
        "PLC0126",
        "a block needs braces: `{` is missing at the end of this line",
        line.source.span(line.end, min(line.end + 1, len(line.source.text))),
        label="here",
        help=f"write `{line.text} {{`, and `}}` on its own line at the end of the block",
        fix=(Edit(end, " {"),),
    )


def unclosed_bracket(context: ErrorContext) -> Diagnostic | None:
    """Report a parenthesis, list or record that is still open at the end of its line or block."""
    brackets = context.lexer.brackets
    new_line = "\n" in context.source.text[context.lexer.previous_end : context.start]
    if not brackets or brackets[-1][0] == "LBRACE" or not (new_line or context.kind == "RBRACE"):
        return None
    opening = _OPENING[brackets[-1][0]]
    closing = _CLOSING[opening]
    position = brackets[-1][1]
    return Diagnostic(
        "PLC0105",
        f"this `{opening}` is not closed",
        context.source.span(position, position + 1),
        label=f"no matching `{closing}`",
        help=f"add a `{closing}`",
    )
