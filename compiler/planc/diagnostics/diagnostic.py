"""Data types for diagnostics: the error, its location and the suggested fix.

`diagnostics.render` has one module per output format. The code, such as `PLC0203`, is the permanent
identity of a diagnostic. Its name, title and explanation are in `diagnostics.codes`.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import IntEnum

from planc.source.span import Span


class Severity(IntEnum):
    ERROR = 0
    WARNING = 1
    NOTE = 2

    def __str__(self) -> str:
        return self.name.lower()


@dataclass(frozen=True, slots=True)
class Edit:
    """A replacement for the text of `span`. An empty span is an insertion."""

    span: Span
    replacement: str


@dataclass(frozen=True, slots=True)
class Related:
    """A secondary location with a note, such as "first declared here"."""

    span: Span
    message: str


@dataclass(frozen=True, slots=True)
class Diagnostic:
    """An error, warning or note. `message` has no final period and puts names in backquotes."""

    code: str
    message: str
    span: Span
    label: str = ""
    """A short text shown next to the caret."""
    help: str = ""
    """The suggested fix."""
    notes: tuple[str, ...] = ()
    related: tuple[Related, ...] = ()
    fix: tuple[Edit, ...] = ()
    severity: Severity = Severity.ERROR
    is_certain: bool = False
    """Whether the fix is known to keep the plan's meaning. No other fix is applied unasked."""
    replaces: Diagnostic | None = None
    """The plain error behind a suggestion, which is shown instead if the fix does not compile."""

    @property
    def sort_key(self) -> tuple[str, int, int, int, str, str]:
        """The key that orders diagnostics by file, position and severity."""
        span = self.span
        return (span.path, span.start, span.end, self.severity, self.code, self.message)


class Diagnostics:
    """A sorted set of diagnostics. It is truthy if it is not empty."""

    __slots__ = ("_items",)

    def __init__(self, items: Iterable[Diagnostic] = ()) -> None:
        unique = {item.sort_key: item for item in items}
        self._items = tuple(unique[key] for key in sorted(unique))

    def __iter__(self) -> Iterator[Diagnostic]:
        return iter(self._items)

    def __len__(self) -> int:
        return len(self._items)

    def __or__(self, other: Iterable[Diagnostic]) -> Diagnostics:
        return Diagnostics((*self._items, *other))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Diagnostics) and self._items == other._items

    def __hash__(self) -> int:
        return hash(self._items)

    def __repr__(self) -> str:
        return f"Diagnostics({list(self._items)!r})"

    @property
    def has_errors(self) -> bool:
        return any(item.severity is Severity.ERROR for item in self._items)

    def count(self, severity: Severity) -> int:
        return sum(1 for item in self._items if item.severity is severity)
