"""A Compose stack that a plan uses, as the analysis outside `compose` knows it."""

from collections.abc import Callable
from dataclasses import dataclass, field

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Diagnostic
from planc.source.span import Span
from planc.syntax import nodes as n

ReadData = Callable[[str], bytes | None]
"""Returns the content of a file, given by its path relative to the project root."""


@dataclass(eq=False)
class UsedStack:
    """A stack as one `use` statement selects it."""

    node: n.UseStack
    root: str
    files: tuple[str, ...] = ()
    stack: object | None = None
    """None if it has errors."""
    sources: set[str] = field(default_factory=set)
    """The Compose files that were read."""
    tried: set[str] = field(default_factory=set)
    """All files that were looked for."""
    diagnostics: list[Diagnostic] = field(default_factory=list)

    @property
    def options(self) -> tuple[frozenset[str] | tuple[str, ...], ...]:
        names = (self.node.profiles, self.node.without)
        return (self.files[1:], *(frozenset(each.id for each in group) for group in names))


def report_different_options(problems: DiagnosticSink, span: Span, first: UsedStack) -> None:
    problems.report(
        "duplicate-use",
        span,
        f"`{first.files[0]}` is already used with other files, profiles or services",
        first=first.node.span,
        help="write `with`, `profiles` and `without` once, in the library that the others use",
    )
