"""The calls of a block, and the states from which they are sent."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.answers import Acknowledgement, leaves_of
from planc_runtime.races.changes import (
    Change,
    Place,
    RowNames,
    parts_of,
)
from planc_runtime.races.expected_commits import ExpectedCommits
from planc_runtime.races.flow_requests import SentRequests
from planc_runtime.races.sender import Call, User
from planc_runtime.races.sql_traces import interpreted


@dataclass(eq=False, slots=True)
class StudiedCall:
    """A call of the block, with what its first run has shown."""

    position: int
    location: SourceLocation
    call: Call
    variant: Call | None
    """The same call with its arguments evaluated again, if that gives other values."""
    earliest: int
    """The position after the last write whose result it needs."""
    works_at: int
    """The position of a state in which it works."""
    reply: Reply = field(init=False)
    acknowledgement: Acknowledgement = field(init=False)
    change: Change = field(default_factory=Change)
    places: Sequence[Place] = ()
    """What it changes, without logs and sessions."""
    statements: Sequence[SqlStatement] = ()
    trace: Sequence[SqlStatement] = ()
    """The same statements; see `sql_traces.interpreted`."""
    at_response: Change = field(default_factory=Change)
    """What has changed by the time of its response."""
    late: ExpectedCommits = field(default_factory=ExpectedCommits)
    """What its job does after the response."""
    sent: Counter[Place] = field(default_factory=Counter)
    needs_fresh_records: bool = False
    was_refused_later: bool = False
    """Whether it has stopped working during the trials, also on fresh records."""
    repeated_tables: set[str] = field(default_factory=set)
    """What it has changed after a restore."""
    unrepeated_tables: set[str] = field(default_factory=set)
    """What it no longer changes on fresh records, so that the trials test only a part of it."""
    saves_again: bool = False
    """Whether it executes a write statement that changes no record when it runs alone."""
    is_stored_again: bool = False
    """Whether a second, equal call in series has changed records too."""
    is_cached: bool = False
    """Whether it is a read that needs fewer statements when it is repeated."""
    expires: bool = False
    """Whether it is a read whose old answer has expired after an incident. That wait is slow."""
    expires_after_overlap: bool | None = None
    """The same after an overlap. It is None until that has been awaited."""
    is_link: bool = False
    """Whether it is a `GET` that is answered like a write. It is one if it changes a record."""
    is_writing_get: bool = False
    """Whether it is a `GET` that changes a record."""
    keeps_books: bool = False
    """Whether it is a `GET` that changes only what an `allow bookkeeping` line accepts."""
    is_read: bool = False
    """Whether it is declared as a read, and has not turned out to be a write."""

    @property
    def changes_records(self) -> bool:
        """A call that only saves a row again may have its real effect in memory or in a file."""
        return bool(self.places) and not self.saves_again

    @property
    def is_view(self) -> bool:
        """Whether a read has a structured response, and can be sent at any time."""
        is_harmless = self.call.is_declared_read or not self.change.facts
        return is_harmless and bool(leaves_of(self.reply))

    def note_effects(
        self,
        change: Change,
        sent: Counter[Place],
        statements: Sequence[SqlStatement],
        contents: Contents,
    ) -> None:
        self.change, self.sent, self.statements = change, sent, statements
        self.trace = interpreted(statements, contents, change.tables)


def links_with_own_effect(entries: Sequence[StudiedCall]) -> list[StudiedCall]:
    """Return the links that change more than ordinary reads do, which may renew a session."""

    def effect(entry: StudiedCall) -> set[Place]:
        return parts_of([*entry.change.facts, *entry.sent])

    pages = (entry for entry in entries if entry.is_read and not entry.is_link)
    upkeep = set[Place]().union(*map(effect, pages))
    return [entry for entry in entries if entry.is_link and effect(entry) - upkeep]


class Write(NamedTuple):
    entry: StudiedCall
    is_variant: bool = False
    requests: SentRequests | None = None
    """What its flow must send, whatever its pages show."""


class State(NamedTuple):
    contents: Contents
    checkpoint: Sequence[Callable[[], None]]
    """The functions that bring back the cookies, the logins and the requests of the mocks."""


class Start(NamedTuple):
    """The state before the step at a position, either restored or built from fresh records."""

    position: int
    is_fresh: bool
    repeated: tuple[StudiedCall, ...] = ()
    """The calls that lead on from there to a limit, each with new arguments."""


@dataclass(slots=True)
class Stage:
    """A start that has been prepared."""

    start: Start
    contents: Contents
    results: Mapping[str, Expr]
    """The values of the block's names."""
    sent: Counter[Place]
    fresh: RowNames | None = None
    calls: dict[StudiedCall, tuple[Call, Call]] = field(default_factory=dict)
    """The calls and their variants for fresh records."""
    renewed: Mapping[int, Expr] = field(default_factory=dict)
    """The replacements for the results of steps before the block."""
    with_cookies: frozenset[User] = frozenset()

    def call_of(self, entry: StudiedCall, *, is_variant: bool = False) -> Call:
        return self.calls.get(entry, (entry.call, entry.variant or entry.call))[is_variant]
