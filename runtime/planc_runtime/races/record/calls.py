"""The calls of a block, with what the study has learned about them."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.record.answers import Acknowledgement, is_page, leaves_of
from planc_runtime.races.record.changes import Change, Place
from planc_runtime.races.record.flow_requests import SentRequests
from planc_runtime.races.record.jobs import ExpectedCommits
from planc_runtime.races.record.sql_traces import queried_in


@dataclass(frozen=True, slots=True)
class CallOutline:
    """What the plan says about a call, without its arguments."""

    name: str
    machines: tuple[str, ...] = ()
    clusters: tuple[str, ...] = ()
    """Those of its machines."""
    is_declared_read: bool = False
    may_write: bool = True
    """Whether it is meant as a write even if it changes no table, which a SELECT is not."""
    is_flow: bool = False
    has_idempotency_key: bool = False
    route: tuple[str, str] | None = None
    """The method and the declared path, if it is one HTTP request."""
    request: int = 0
    """A number that the calls of one operation with the same arguments share."""
    page: int | None = None
    """For a `GET`, a number that it also shares with other operations that send the same."""
    expectations: Mapping[int, SourceLocation | None] = field(default_factory=dict)
    """The `expect` lines of a flow, by the numbers of its steps."""


@dataclass(eq=False, slots=True)
class StudiedCall:
    """A call of the block, with what is known about it at present.

    Only the study replaces a field, and no value is changed in place. The record keeps each state,
    so a trial is judged by what was known at its time.
    """

    position: int
    location: SourceLocation
    call: CallOutline
    has_variant: bool
    """Whether its arguments have other values when they are evaluated again."""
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
    repeated_tables: frozenset[str] = frozenset()
    """What it has changed after a restore."""
    unrepeated_tables: frozenset[str] = frozenset()
    """What it no longer changes on fresh records, so that the trials test only a part of it."""
    saves_again: bool = False
    """Whether it executes a write statement that changes no record when it runs alone."""
    is_stored_again: bool = False
    """Whether a second, equal call in series has changed records too."""
    is_cached: bool = False
    """Whether it is a read that needs fewer statements when it is repeated."""
    is_link: bool = False
    """Whether it is a `GET` that is answered like a write. It is one if it changes a record."""
    is_writing_get: bool = False
    """Whether it is a `GET` that changes a record."""
    keeps_books: bool = False
    """Whether it is a `GET` that changes only what an `allow bookkeeping` line accepts."""
    is_read: bool = False
    """Whether it is declared as a read, and has not turned out to be a write."""

    @property
    def start(self) -> Start:
        """Where it works."""
        return Start(self.works_at, self.needs_fresh_records)

    @property
    def changes_records(self) -> bool:
        """A call that only saves a row again may have its real effect in memory or in a file."""
        return bool(self.places) and not self.saves_again

    @property
    def is_view(self) -> bool:
        """Whether a read has a structured response, and can be sent at any time."""
        is_harmless = self.call.is_declared_read or not self.change.facts
        return is_harmless and bool(leaves_of(self.reply))


class Write(NamedTuple):
    entry: StudiedCall
    is_variant: bool = False
    requests: SentRequests | None = None
    """What its flow must send, whatever its pages show."""


class Start(NamedTuple):
    """The state before the step at a position, either restored or built from fresh records."""

    position: int
    is_fresh: bool
    repeated: tuple[StudiedCall, ...] = ()
    """The calls that lead on from there to a limit, each with new arguments."""


def tables_of(entry: StudiedCall) -> set[str]:
    return {place.table for place in entry.places}


def cached_reads(reads: Sequence[StudiedCall], write: StudiedCall) -> list[StudiedCall]:
    """Return the reads that keep in a cache what a write changes."""
    return [e for e in reads if e.is_cached and queried_in(e.statements, tables_of(write))]


def distinct(reads: Sequence[StudiedCall]) -> list[StudiedCall]:
    """A recording repeats a read after each write, and opens one page for each value on it."""
    found: dict[int, StudiedCall] = {}
    for read in reads:
        page = read.call.page if is_page(read.reply) else None
        found.setdefault(read.call.request if page is None else page, read)
    return list(found.values())


def views_among(reads: Iterable[StudiedCall]) -> list[StudiedCall]:
    return [each for each in reads if each.is_view]
