"""Incrementally parsed plan file of the language server, with lookup of its top-level
declarations.
"""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

from planc.analysis.names.symbol_tables import STAND_INS
from planc.source import SourceFile
from planc.syntax import nodes as n
from planc.tools.lsp.name_index import Declaration, LocalName, Occurrence
from planc.tools.lsp.parsed_chunks import Chunk, chunk_starts


@dataclass(frozen=True, slots=True, eq=False)
class PositionedChunk:
    """A chunk with its offset and index in a file."""

    chunk: Chunk
    start: int
    index: int

    @property
    def end(self) -> int:
        return self.start + len(self.chunk.text)


@dataclass(frozen=True, slots=True)
class DeclarationSite:
    """The location of a top-level declaration."""

    positioned: PositionedChunk
    declaration: Declaration

    @property
    def start(self) -> int:
        return self.positioned.start + self.declaration.start

    def rank(self, kind: str) -> int:
        """Return how well it fits a place that expects a kind, or a value for "". 0 is best."""
        preferred = (kind, STAND_INS.get(kind), "cluster", "service")
        own = self.declaration.kind
        return preferred.index(own) if own in preferred else len(preferred)


class Document:
    """One version of a file. It reuses the unchanged chunks of the previous version."""

    def __init__(self, path: str, source: SourceFile, before: Document | None = None) -> None:
        self.path = path
        self.source = source
        self.readable = not any(problem.fatal for problem in source.problems)
        known = before.by_text if before else {}
        self.positioned: list[PositionedChunk] = []
        text = source.text if self.readable else ""
        starts = chunk_starts(text)
        for index, (start, end) in enumerate(zip(starts, [*starts[1:], len(text)], strict=True)):
            part = text[start:end]
            self.positioned.append(PositionedChunk(known.get(part) or Chunk(part), start, index))

    @cached_property
    def by_text(self) -> dict[str, Chunk]:
        return {each.chunk.text: each.chunk for each in self.positioned}

    def at(self, offset: int) -> PositionedChunk:
        """Return the chunk that contains an offset."""
        index = bisect_right([each.start for each in self.positioned], offset) - 1
        return self.positioned[max(index, 0)]

    @cached_property
    def symbols(self) -> dict[str, list[DeclarationSite]]:
        """The declarations by name, in source order. A service and its client can share one."""
        found: dict[str, list[DeclarationSite]] = {}
        for positioned in self.positioned:
            for name, declaration in positioned.chunk.names.declared.items():
                found.setdefault(name, []).append(DeclarationSite(positioned, declaration))
        return found

    def declarations(self) -> Iterator[tuple[str, DeclarationSite]]:
        return ((name, each) for name, sites in self.symbols.items() for each in sites)

    def find(self, name: str, kind: str) -> DeclarationSite | None:
        return min(self.symbols.get(name, ()), key=lambda each: each.rank(kind), default=None)

    @cached_property
    def header(self) -> n.Header | None:
        return next((each.chunk.header for each in self.positioned if each.chunk.header), None)

    @property
    def uses(self) -> Iterator[tuple[PositionedChunk, n.Use]]:
        for positioned in self.positioned:
            for node in positioned.chunk.names.uses:
                yield positioned, node

    @property
    def stacks(self) -> Iterator[tuple[PositionedChunk, n.UseStack]]:
        for positioned in self.positioned:
            for node in positioned.chunk.items:
                if isinstance(node, n.UseStack):
                    yield positioned, node

    @property
    def imports(self) -> list[tuple[PositionedChunk, n.Use | n.UseStack]]:
        return [*self.uses, *self.stacks]

    def occurrences(self) -> Iterator[tuple[PositionedChunk, Occurrence]]:
        for positioned in self.positioned:
            for occurrence in positioned.chunk.names.occurrences:
                yield positioned, occurrence

    def local(self, positioned: PositionedChunk, start: int) -> LocalName | None:
        return positioned.chunk.names.locals.get(start)

    def tree(self) -> n.File:
        """Return the file as one tree. Its spans are relative to each chunk."""
        items = [*each.chunk.items for each in self.positioned]
        rest = tuple(item for item in items if not isinstance(item, n.Header))
        return n.File(self.source.span(0, 0), self.header, rest)  # type: ignore[arg-type]
