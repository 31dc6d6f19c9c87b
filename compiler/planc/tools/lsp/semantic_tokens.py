"""LSP semantic tokens, which classify the names in a plan for syntax highlighting.

A word is a keyword only where the parser treated it as one, and a name is classified by what it
refers to.
"""

from bisect import bisect_right
from collections.abc import Iterator

from planc.syntax.lexer import LITERALS
from planc.tools.lsp.document import Document
from planc.tools.lsp.positions import PositionMap
from planc.tools.lsp.project_index import Project

TYPES = (
    "keyword", "namespace", "class", "struct", "interface", "event", "function", "method",
    "variable", "parameter", "property", "enumMember", "number", "operator", "type",
)  # fmt: skip
MODIFIERS = ("declaration", "readonly", "defaultLibrary")

_TOKEN_TYPES = {
    "let": ("variable", 2), "service": ("class", 0), "cluster": ("struct", 0),
    "client": ("interface", 0), "workload": ("event", 0), "fault": ("function", 0),
    "mock": ("class", 0), "machine": ("class", 0), "schedule": ("class", 0),
    "alias": ("namespace", 0),
    "variable": ("variable", 0), "parameter": ("parameter", 0), "loop": ("parameter", 0),
    "column": ("parameter", 0), "operation": ("method", 0), "port": ("property", 0),
    "param": ("property", 0), "role": ("enumMember", 0), "plant": ("enumMember", 0),
    "state": ("enumMember", 0), "function": ("function", 4), "field": ("property", 0),
    "word": ("variable", 4), "tag": ("enumMember", 0), "cover": ("enumMember", 0),
    "backend": ("enumMember", 4), "outcome": ("enumMember", 4), "severity": ("enumMember", 4),
    "stress": ("enumMember", 4),
    "route": ("enumMember", 4), "hook": ("enumMember", 4), "rule": ("enumMember", 4),
    "node": ("variable", 0),
}  # fmt: skip
_KEYWORDS = frozenset(
    kind for word, kind in LITERALS.items() if word[0].isalpha()
)  # fmt: skip
_INDEX = {name: index for index, name in enumerate(TYPES)}
SemanticToken = tuple[int, int, int, int]
"""Start, end, type, modifiers."""


def tokens(project: Project, document: Document, start: int, end: int) -> Iterator[SemanticToken]:
    """Yield the tokens in a range of a file, in order."""
    for positioned in document.positioned:
        if positioned.end < start or positioned.start > end:
            continue
        names = positioned.chunk.names.occurrences
        named = {each.start for each in names}
        found: list[SemanticToken] = [
            (each.start, each.end, _INDEX["keyword"], 0)
            for each in positioned.chunk.tokens
            if each.kind in _KEYWORDS and each.start not in named
        ]
        for each in names:
            resolved = project.resolve_symbol(document, positioned, each.target)
            kind, modifiers = _TOKEN_TYPES.get(
                resolved.kind if resolved else "node", ("variable", 0)
            )
            found.append((each.start, each.end, _INDEX[kind], modifiers | each.defines))
        last = -1
        for first, until, kind_index, modifiers in sorted(found):
            inside = start <= positioned.start + until and positioned.start + first <= end
            if first >= last and inside:
                yield positioned.start + first, positioned.start + until, kind_index, modifiers
                last = until


def encode_tokens(positions: PositionMap, found: Iterator[SemanticToken]) -> list[int]:
    """Encode tokens in the LSP format, in which each is relative to the previous one."""
    data: list[int] = []
    previous_line = previous_column = 0
    source, encoding = positions.source, positions.encoding
    starts, text = source.line_starts, source.text
    for start, end, kind, modifiers in found:
        line = bisect_right(starts, start) - 1
        column = encoding.units(text[starts[line] : start])
        same = line == previous_line
        data += (
            line - previous_line,
            column - previous_column if same else column,
            encoding.units(text[start:end]),
            kind,
            modifiers,
        )
        previous_line, previous_column = line, column
    return data
