"""Splitting of a plan at its top-level declarations into chunks that the language server parses and
caches separately.

The parser closes all open brackets at such a line, so a chunk parses the same alone as in its file.
It is parsed once, and its offsets are relative to its own start.
"""

import re
from functools import cached_property

from planc.diagnostics import Diagnostic
from planc.source import SourceFile
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.depth_limit import check_depth
from planc.syntax.error_recovery import Recovery
from planc.syntax.lalr import MAX_ERRORS, LalrParser
from planc.syntax.lexer import TooDeep
from planc.syntax.nodes import Broken, Comment, Header, Node
from planc.syntax.other_spellings import standard_text
from planc.syntax.standard_text import StandardText
from planc.syntax.string_scanner import DECLARATION_START, scan_string
from planc.syntax.token_recorder import RecordingLexer, Token
from planc.tools.format import ChunkLayout
from planc.tools.lsp.binding import names_of
from planc.tools.lsp.name_index import NameIndex

_SKIPPED = re.compile(r'#[^\n]*|"')


class Chunk:
    """The text of a chunk and the results that do not depend on the rest of the file."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.source = SourceFile("", text)
        self.tokens: list[Token] = []
        self.comments: list[Comment] = []
        self.broken: list[Broken] = []
        """The ranges that could not be parsed."""
        self.is_valid = True
        """False if the chunk has syntax errors."""
        self.items: tuple[Node, ...] = tuple(self._parse())
        self._standard: Chunk | None = None
        """The chunk in its standard form, if it has lines in other spellings."""
        if not self.is_valid and (standard := standard_text(self.source)):
            self._read_as(standard)
        self.header = next((item for item in self.items if isinstance(item, Header)), None)

    def _parse(self) -> list[Node]:
        lexer = RecordingLexer(self.source, 0, len(self.text))
        found: list[Diagnostic] = []
        builder = TreeBuilder(self.source, found)
        recovery = _SilentRecovery(builder, self.broken)
        items: list[Node] = []
        try:
            items = LalrParser(lexer, builder, "file").run(recovery.on_error)
        except TooDeep, _TooManyErrors:
            self.broken.append(Broken(self.source.span(0, len(self.text))))
        if lexer.long or builder.long_texts:
            items = check_depth(items, builder)
        self.tokens, self.comments = lexer.tokens, lexer.comments
        self.is_valid = not (found or recovery.errors or self.broken)
        return items

    def _read_as(self, standard: StandardText) -> None:
        chunk = self._standard = Chunk(standard.source.text)
        self.is_valid = chunk.is_valid
        self.items = standard.as_written(chunk.items)
        self.comments = standard.as_written(chunk.comments)
        self.broken = standard.as_written(chunk.broken)
        written: dict[int, Token] = {}
        for token in chunk.tokens:
            start, end = standard.written_range(token.start, token.end)
            if self.text[start:end] == token.text:
                written[start] = token._replace(start=start, end=end)
        self.tokens = [written[start] for start in sorted(written)]

    @cached_property
    def layout(self) -> ChunkLayout:
        """The formatted layout, excluding what depends on neighbouring chunks."""
        if self._standard:
            return self._standard.layout
        return ChunkLayout(self.text, self.tokens, self.items, self.comments)

    @cached_property
    def names(self) -> NameIndex:
        return names_of(self.items, self.text)


class _TooManyErrors(Exception):
    pass


class _SilentRecovery:
    """Performs the parser's normal error recovery without creating diagnostics."""

    def __init__(self, builder: TreeBuilder, broken: list[Broken]) -> None:
        self.recovery = Recovery(builder.span)
        self.broken = broken
        self.errors = 0

    def on_error(self, parser: LalrParser, kind: str) -> str:
        self.errors += 1
        if self.errors > MAX_ERRORS:
            raise _TooManyErrors
        parser.lexer.undo_bracket()
        parser.reduce_defaults()
        found = self.recovery.resume(parser, kind)
        self.broken += [
            each.value for each in parser.symbols[-2:] if isinstance(each.value, Broken)
        ]
        return found


def chunk_starts(text: str) -> list[int]:
    """Return the start offset of each chunk. The first is 0."""
    starts = [match.start() for match in DECLARATION_START.finditer(text)]
    if '"""' in text:
        starts = _outside_strings(text, starts)
    return starts if starts and starts[0] == 0 else [0, *starts]


def _outside_strings(text: str, starts: list[int]) -> list[int]:
    """Remove the offsets that are inside multi-line strings."""
    outside: list[int] = []
    position = 0
    for start in starts:
        while (found := _SKIPPED.search(text, position)) and found.start() < start:
            is_text = found.group() == '"'
            position = scan_string(text, found.start(), len(text)).end if is_text else found.end()
        if position <= start:
            outside.append(start)
    return outside
