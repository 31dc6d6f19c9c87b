"""Parser entry point: converts a source file to a syntax tree and its diagnostics."""

from typing import cast

from planc.diagnostics.diagnostic import Diagnostic
from planc.source.file import SourceFile
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.lalr import MAX_ERRORS, LalrParser
from planc.syntax.lexer import Lexer, MissingOpenBrace, TooDeep
from planc.syntax.nodes import Declaration, File, Header, Node
from planc.syntax.top_level_checks import check_order
lazy from planc.syntax.depth_limit import check_depth
lazy from planc.syntax.error_messages import explain
lazy from planc.syntax.error_recovery import Recovery
lazy from planc.syntax.other_spellings import respell, standard_text
lazy from planc.syntax.recovery_with_fix import parse_fixed_line
lazy from planc.syntax.standard_text import StandardText


class OtherSpellings(Exception):
    """The file has lines such as `sleep 3s`, and must be read from its `standard` text."""

    def __init__(self, standard: StandardText) -> None:
        self.standard = standard


def parse(source: SourceFile, lexer: Lexer | None = None) -> tuple[File, list[Diagnostic]]:
    """Parse a plan or a library. Invalid input never raises.

    Each part that cannot be parsed becomes a `Broken` node with at least one diagnostic. Pass a
    `lexer` over the whole file to observe its tokens, up to the first line in another spelling.
    """
    try:
        return parse_as_written(source, lexer)
    except OtherSpellings as other:
        standard = other.standard
    found = _file_problems(source)
    text, in_standard = standard.source, list[Diagnostic]()
    tree = _Parse(text, in_standard, is_standard=True).file(Lexer(text, 0, len(text.text)))
    return standard.as_written(tree), found + standard.as_written(in_standard)


def parse_as_written(source: SourceFile, lexer: Lexer | None) -> tuple[File, list[Diagnostic]]:
    """Parse like `parse`, but raise OtherSpellings if a line must be respelled first."""
    found = _file_problems(source)
    if any(problem.fatal for problem in source.problems):
        return File(source.span(0, 0), None, ()), found
    lexer = lexer or Lexer(source, 0, len(source.text))
    return _Parse(source, found, is_standard=False).file(lexer), found


def _file_problems(source: SourceFile) -> list[Diagnostic]:
    return [
        Diagnostic(
            problem.code,
            problem.message,
            source.span(problem.start, problem.end),
            label=problem.label,
            help=problem.help,
        )
        for problem in source.problems
    ]


class _Parse:
    def __init__(self, source: SourceFile, found: list[Diagnostic], *, is_standard: bool) -> None:
        self.source = source
        self.is_standard = is_standard
        """Whether the text is known to have no line that could be respelled."""
        self.found = found
        self.builder = TreeBuilder(source, found)
        self.recovery: Recovery | None = None
        self.errors = 0
        self.fixed_lines: set[int] = set()
        """Start offsets of the lines that were parsed with a fix. Each line is fixed only once."""

    def file(self, lexer: Lexer) -> File:
        items: list[Node] = []
        try:
            lexer, items = self.items(lexer)
            check_order(items, self.builder)
        except TooDeep as deep:
            self.too_deep(deep.position)
        except _TooManyErrors as last:
            self.builder.report(
                "PLC0154",
                self.builder.span(last.position, last.position),
                f"more than {MAX_ERRORS} syntax errors: the rest of the file is not parsed",
                label="stopped here",
                help="fix the first errors, or check that this file is a plan",
            )
        if lexer.long or self.builder.long_texts:
            items = check_depth(items, self.builder)
        span = self.source.span(0, len(self.source.text))
        header = next((item for item in items if isinstance(item, Header)), None)
        rest = tuple(item for item in items if not isinstance(item, Header))
        return File(
            span, header, cast(tuple[Declaration, ...], rest), tuple(lexer.comments), self.source
        )

    def items(self, lexer: Lexer) -> tuple[Lexer, list[Node]]:
        """Parse all declarations. Restart whenever a line turns out to lack its `{`."""
        before = list(self.found)
        while True:
            try:
                return lexer, LalrParser(lexer, self.builder, "file").run(self.on_error)
            except MissingOpenBrace as missing:
                before.append(missing.diagnostic)
                self.found[:] = before
                self.fixed_lines.clear()
                unopened = {*lexer.unopened, missing.line_end}
                lexer = Lexer(self.source, 0, len(self.source.text))
                lexer.unopened = unopened

    def on_error(self, parser: LalrParser, kind: str) -> str:
        if not self.is_standard:
            self.look_for_spellings(parser.lexer.start)
        self.errors += 1
        if self.errors > MAX_ERRORS:
            raise _TooManyErrors(parser.lexer.start)
        parser.lexer.undo_bracket()
        parser.reduce_defaults()
        diagnostic, line = explain(self.source, parser, kind)
        following = None
        if line.start not in self.fixed_lines:
            following = parse_fixed_line(
                parser, line, diagnostic, lambda source: TreeBuilder(source, [])
            )
        if following is not None:
            self.fixed_lines.add(line.start)
            # This diagnostic replaces all earlier ones on the same line.
            superseded = [each for each in self.found if line.start <= each.span.start < line.end]
            self.found[:] = [each for each in self.found if each not in superseded]
        self.found.append(diagnostic)
        return following or self.resume(parser, kind)

    def look_for_spellings(self, rejected: int) -> None:
        """Raise OtherSpellings if it helps. Only a line that has one is worth a further parse."""
        if respell(self.source, self.source.line_and_column(rejected)[0]):
            if standard := standard_text(self.source):
                raise OtherSpellings(standard)
            self.is_standard = True

    def resume(self, parser: LalrParser, kind: str) -> str:
        if self.recovery is None:
            self.recovery = Recovery(self.builder.span)
        return self.recovery.resume(parser, kind)

    def too_deep(self, position: int) -> None:
        self.builder.report(
            "PLC0152",
            self.builder.span(position, position + 1),
            "blocks or brackets are nested too deeply; the rest of the file is not parsed",
            label="too deep",
            help="extract a part into a `fault` or a `let`",
        )


class _TooManyErrors(Exception):
    def __init__(self, position: int) -> None:
        super().__init__(position)
        self.position = position
