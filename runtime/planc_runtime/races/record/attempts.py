"""What one execution of a trial has shown."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import NamedTuple

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.answers import FieldPath
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Change
from planc_runtime.races.record.runs import Run, View
from planc_runtime.races.record.trials import Needless, Void


class Miss(Enum):
    """Why a trial has not met its disturbance."""

    VOID = auto()
    NEEDLESS = auto()

    @classmethod
    def of(cls, error: Void) -> Miss:
        return cls.NEEDLESS if isinstance(error, Needless) else cls.VOID

    @property
    def error(self) -> Void:
        return Needless() if self is Miss.NEEDLESS else Void()


class FilledCache(NamedTuple):
    """The reads that show a write, which have been sent right before its trial."""

    before: View
    usual: Sequence[View]
    """The views after the write without a fault."""
    changed: Collection[tuple[StudiedCall, FieldPath]]
    """The values that the write changes each time."""


@dataclass(frozen=True, slots=True)
class Scene:
    """The state of the stack before an incident, which its recovery is compared with."""

    starts: int = 0
    """See `SessionState`."""
    running: Sequence[str] = ()
    """The services that were up. One may exit because of the incident."""
    has_uncalled_nodes: bool = False
    """Whether any of them may work after the response."""
    longest_start: float = 0.0
    """The most seconds that a restart had taken by the end of the incident."""
    sound_reads: Sequence[StudiedCall] = ()
    other_writes: Sequence[Run] = ()
    """A run of each other write that must work again."""
    cache: FilledCache | None = None


@dataclass(frozen=True, slots=True)
class Attempt:
    run: Run | None
    """It is None if nothing was sent, or if no serial run can be compared with it."""
    miss: Miss | None = None
    """If there is a run, the calls have been sent all the same, and so are judged."""
    held: SqlStatement | None = None
    held_for: float = 0.0
    """The seconds for which the disturbance has lasted, at most."""
    answered: float = 0.0
    """The time of the last reply."""
    senders: Sequence[int | None] = ()
    """In an aimed overlap, the index of the call that has sent each statement, if any has."""
    has_waited: bool = False
    """Whether the second call had to wait for the first."""
    is_behind_mutex: bool = False
    """Whether the service itself has made it wait."""
    single_worker: str | None = None
    """The cluster that has answered nothing while one request was held."""
    has_reached_mock: bool = False
    """Whether the second call has sent a request to a mock while the first was held."""
    has_passed_hold: bool = False
    """Whether the hold has not stopped the call, as on SQLite without a busy timeout."""
    at_hold: Run | None = None
    """The tables while a job was held."""
    meanwhile: Change | None = None
    """What has changed during the second request of an early repetition."""
    has_crashed: bool = False
    meets_fault: bool = False
    """Whether an incident was under way when the write was answered."""
    failed_after: float | None = None
    """The seconds after which the write has failed, if a stall still lasted."""
    scene: Scene = Scene()
    has_starved: bool = False
    """Whether no call of a crowd was served after a stall. The run has the first late error."""

    @property
    def order(self) -> list[tuple[int, SqlStatement]]:
        """The statements of the calls, each with the index of its call."""
        statements = zip(self.senders, self.run.statements if self.run else (), strict=False)
        return [(index, each) for index, each in statements if index is not None]


class CacheUse(NamedTuple):
    """How a read has used one key of Redis."""

    is_only_fetched: bool
    seconds_left: float
