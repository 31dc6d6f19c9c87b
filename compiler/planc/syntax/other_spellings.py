"""Translation of lines that have one meaning but not the standard form, such as `sleep 3s`.

The `spelling` entries of planc_grammar/foreign_syntax.toml are tried only on a line that the parser
rejects, and they count only if the parser accepts the result. A valid line therefore never changes,
and a valid file never loads this module.
"""

import re
from contextlib import suppress

from planc.source.file import SourceFile
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.error_recovery import Recovery
from planc.syntax.lalr import MAX_ERRORS, LalrParser
from planc.syntax.lexer import Lexer, TooDeep
from planc.syntax.standard_text import Character, StandardText, characters_of, text_of
from planc.syntax.string_scanner import scan_string
from planc_grammar.foreign_syntax import Spelling, load_spellings

_MAX_LINE_LENGTH = 1000
_MAX_PASSES = 8
"""Recovery can skip the block of a rejected line, so each level of such blocks takes a pass."""
_STRING_OR_COMMENT = re.compile(r'["#]')
_CONTINUATION = re.compile(r"(?:\s|#[^\n]*+)*+(?:and|or|else)\b")
_GROUP = re.compile(r"<(\w+)>")


def standard_text(source: SourceFile) -> StandardText | None:
    """Return the file with its other spellings in their standard form, or None if it has none."""
    lines: dict[int, list[Character]] = {}
    tried: set[int] = set()
    standard = StandardText(source, {})
    for _ in range(_MAX_PASSES):
        rejected = _rejected_lines(standard.source, source)
        accepted = {number: line for number, line in lines.items() if number not in rejected}
        new = {number: line for number in rejected - tried if (line := respell(source, number))}
        if not new and len(accepted) == len(lines):
            return standard if lines else None
        tried |= rejected
        lines = accepted | new
        standard = StandardText(source, lines)
    return None


def _rejected_lines(standard: SourceFile, written: SourceFile) -> set[int]:
    """Return the numbers of the lines on which the parser rejects a token."""
    builder = TreeBuilder(standard, [])
    recovery = Recovery(builder.span)
    rejected: set[int] = set()
    errors = 0

    def on_error(parser: LalrParser, kind: str) -> str:
        nonlocal errors
        number = standard.line_and_column(parser.lexer.start)[0]
        errors += number in rejected or respell(written, number) is None
        if errors > MAX_ERRORS:
            raise _TooManyErrors
        rejected.add(number)
        parser.lexer.undo_bracket()
        parser.reduce_defaults()
        return recovery.resume(parser, kind)

    with suppress(TooDeep, _TooManyErrors):
        LalrParser(Lexer(standard, 0, len(standard.text)), builder, "file").run(on_error)
    return rejected


class _TooManyErrors(Exception):
    pass


def respell(source: SourceFile, number: int) -> list[Character] | None:
    """Return a line after all spellings were applied to it, or None if none applies."""
    start, text = source.line_starts[number - 1], source.line(number)
    # A pattern sees one line, so it cannot tell where a longer statement or string ends.
    is_partial = '"""' in text or _CONTINUATION.match(source.text, start + len(text))
    if is_partial or len(text) > _MAX_LINE_LENGTH:
        return None
    line = characters_of(text, start)
    for spelling in load_spellings():
        line = _apply(spelling, line)
    return line if text_of(line) != text else None


def _apply(spelling: Spelling, line: list[Character]) -> list[Character]:
    text = text_of(line)
    line = list(line)
    for found in reversed(list(spelling.pattern.finditer(_code_of(text)))):
        if spelling.unless is None or not spelling.unless.search(text[found.start() : found.end()]):
            line[found.start() : found.end()] = _expand(spelling.standard, found, line)
    return line


def _code_of(text: str) -> str:
    """Return a line without its comment, and with a `~` for each character inside a string."""
    position = 0
    while found := _STRING_OR_COMMENT.search(text, position):
        start = found.start()
        if found[0] == "#":
            return text[:start]
        string = scan_string(text, start, len(text))
        if not string.closed:
            return ""  # No spelling can make this line valid.
        position = string.end
        text = f'{text[:start]}"{"~" * (position - start - 2)}"{text[position:]}'
    return text


def _expand(template: str, found: re.Match[str], line: list[Character]) -> list[Character]:
    """Fill in a template. A group keeps its place, and new text stands for the whole phrase."""
    start, end = line[found.start()].start, line[found.end() - 1].end
    result: list[Character] = []
    for index, piece in enumerate(_GROUP.split(template)):
        if index % 2 == 0:
            result += [Character(each, start, end) for each in piece]
        else:
            result += line[found.start(piece) : found.end(piece)]
    # A statement must cover its last word, also if the standard form has no such word.
    result[-1] = result[-1]._replace(end=end)
    return result
