"""Data types that lint rules receive as input: an analysed plan with its source files, or a single
parsed file.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from planc import model as m
from planc.lint.timeline import StaticTimeline, build_timeline
from planc.source import SourceFile, Span
from planc.syntax import nodes as n


@dataclass(frozen=True)
class File:
    """A parsed file without syntax errors."""

    path: str
    tree: n.File
    source: SourceFile
    root: Path
    """The project root."""
    model: Callable[[], m.Plan | m.Library | None] = field(default=lambda: None, compare=False)
    """Returns the file's model. Few rules need it, so that of a library is built on demand."""

    def text(self, span: Span) -> str:
        return self.source.text[span.start : span.end]

    def whole_lines(self, span: Span, *, comments: bool = False) -> Span:
        """Extend a span to whole lines, including the final newline.

        With `comments`, the span also includes the comment lines directly above it.
        """
        first, last = span.line, max(span.end_line, span.line)
        while comments and first > 1 and self.source.line(first - 1).lstrip().startswith("#"):
            first -= 1
        starts, length = self.source.line_starts, len(self.source.text)
        end = starts[last] if last < len(starts) else length
        return self.source.span(starts[first - 1], end)


@dataclass(frozen=True)
class Subject:
    """A plan without errors, and its source files."""

    plan: m.Plan
    files: Mapping[str, File]
    """The plan's file and its libraries, by path."""
    catalogue: frozenset[str] | None = None
    """The rows of the project's catalogue, or None if planc.yaml names no catalogue."""

    @property
    def file(self) -> File:
        return self.files[self.plan.path]

    @property
    def root(self) -> Path:
        return self.file.root

    def text(self, span: Span) -> str:
        """Return the source text of a span in any of the files."""
        found = self.files.get(span.path)
        return found.text(span) if found else ""

    def own(self, part: m.Item) -> bool:
        """Return whether a node is in the plan's own file, and not in a library."""
        return part.span.path == self.plan.path

    @cached_property
    def declarations(self) -> dict[str, m.Declaration]:
        found: dict[str, m.Declaration] = {each.key: each for each in self.plan.declarations}
        for scenario in self.plan.scenarios:
            found.update((own.key, own) for own in scenario.own_clusters)
        return found

    @cached_property
    def bodies(self) -> tuple[tuple[m.Statement, ...], ...]:
        """The statements of each scenario, and of each `steps` and `fault` of the plan's file."""
        named = (each for each in self.plan.declarations if isinstance(each, m.FaultDeclaration))
        return (
            *(each.body for each in self.plan.scenarios),
            *(each.body for each in named if self.own(each)),
        )

    @cached_property
    def timelines(self) -> tuple[StaticTimeline, ...]:
        """The static timeline of each scenario."""
        return tuple(
            build_timeline(scenario, self.declarations) for scenario in self.plan.scenarios
        )
