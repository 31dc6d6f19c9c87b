"""What the search in the databases takes and returns."""

from collections.abc import Callable
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Replays:
    """The replays of one write. Each number is part of the texts of only one request."""

    own: tuple[int, ...] = ()
    """The number that each replay sent, unless the write has no unique text."""
    subject: tuple[int, ...] = ()
    """The number with which the record that each replay names was created, if it names one."""
    is_private: Callable[[str], bool] = field(default=lambda _: False)
    """Returns whether a text has a recorded value that no query may spell out."""


@dataclass(frozen=True)
class Reader:
    """The client with which a plan reads one database."""

    service: str
    name: str
    """A proposal, such as `tables`."""
    protocol: str
    """What follows `over`, such as `sql "psycopg" on port 5432`. It is empty for a library's."""
    settings: tuple[str, ...] = ()
    """Its other lines, such as `connect`."""
    use: str = ""
    """The `use` statement of the library that declares it as `name`, if one does."""


@dataclass(frozen=True)
class Query:
    """A read of one database, as plan text."""

    reader: Reader
    name: str
    """A proposal, such as `shipped_orders`, or the operation of a library's client."""
    action: str
    """What follows `NAME(...)` in the client. It is empty for a library's operation."""
    arguments: str = ""
    """The arguments of a library's operation."""
    qualifiers: tuple[str, ...] = ()
    """What tells it from another query with its name, such as `by_title`."""


@dataclass(frozen=True)
class Mark:
    """A place that has exactly one row for each acknowledged write, or none for a deletion."""

    rows: Query
    """Returns the rows of all writes. It has no parameter."""
    row: str
    """The row of one write: a text in which `request_templates.NUMBER` stands for its number."""
    has_row: Query
    """Returns whether that row exists. Its action or its arguments use the parameter `n`."""
    description: str
    """A phrase such as "a row in orders where shipped is true"."""
    is_of_subject: bool = False
    """Whether the number is that of the named record, because the write has no text of its own."""
    is_removed: bool = False
    """Whether the write takes the row away."""
    is_late: bool = False
    """Whether it was seen to come after the response, as the result of a job does."""
    table: str = ""
    values: frozenset[str] = frozenset()
    """The cells of the first replay's row. It is empty if only a link leads to that row."""


@dataclass
class Footprint:
    marks: list[Mark] = field(default_factory=list)
    """The record's own row comes first."""
    left_out: list[str] = field(default_factory=list)
    """A phrase for each other place with the number, with the reason."""
