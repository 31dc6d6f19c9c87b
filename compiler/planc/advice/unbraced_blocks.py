"""The extent of a block that was written without braces, as in Gherkin, YAML or Python."""

import re

from planc.diagnostics import Edit
from planc.syntax.expected_tokens import line_keywords
from planc.syntax.foreign_syntax_rewrites import Line, indented_below


def indent_of(line: Line) -> str:
    text = line.source.text
    return text[text.rfind("\n", 0, line.start) + 1 : line.start]


def next_declaration(line: Line) -> int:
    """Return the offset of the first top-level declaration after a line, or of the file's end."""
    pattern = re.compile(rf"^(?:{'|'.join(line_keywords(''))})\b", re.MULTILINE | re.IGNORECASE)
    found = pattern.search(line.source.text, line.end)
    return found.start() if found else len(line.source.text)


def closing_brace(line: Line, new_text: str) -> tuple[Edit, ...]:
    """Return the edit that closes the block which a line's new text opens, if one is needed."""
    text = line.source.text
    if not new_text.endswith("{") or line.text.endswith("{"):
        return ()
    line_end = len(text) if text.find("\n", line.end) < 0 else text.find("\n", line.end)
    end = line_end + len(indented_below(line))
    if end == line_end and not indent_of(line):
        end += len(text[end : next_declaration(line)].rstrip().removesuffix("}").rstrip())
    if re.match(rf"\s*?\n{indent_of(line)}\}}", text[end:]):
        return ()
    return (Edit(line.source.span(end, end), f"\n{indent_of(line)}}}"),)
