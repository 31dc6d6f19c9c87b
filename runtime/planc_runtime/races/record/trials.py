"""The trials of a block, and what they are about."""

from enum import Enum, IntEnum, auto
from typing import NamedTuple

from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.points import Point, Tier
from planc_vocabulary.overlaps import Incident


class Method(Enum):
    """Each value can follow the word "trial"."""

    HOLD = "with one call held"
    NO_HOLD = "without a hold"
    LOCKED_ROWS = "behind locked rows"
    LOST_ANSWER = "with a lost answer"
    SLOW_COMMIT = "with a slow commit"
    CRASH = "between two commits"
    CRASH_AT_REQUEST = "with a crash at a mock"
    INCIDENT = "under an incident"

    @property
    def is_overlap(self) -> bool:
        return self in (Method.HOLD, Method.NO_HOLD, Method.LOCKED_ROWS)


class Round(IntEnum):
    FIRST = auto()
    """The best trial of each pair."""
    SECOND = auto()
    """Its other holds between a read and a change, and the lost answers."""
    FURTHER = auto()
    """The variations of these."""
    LIMITS = auto()
    """It is late, because its many calls may set off a rate limit."""
    INCIDENTS = auto()
    CRASHES = auto()
    """It is later still, because a crash may end a login."""
    RESTARTS = auto()
    """The slow incidents, for one write and for the whole session."""
    MORE_RESTARTS = auto()
    """The variations of incidents, such as the slow ones for the other writes."""

    @property
    def is_variation(self) -> bool:
        """Whether an earlier round tries the same mechanism, so that it is left to a hunt."""
        return self in (Round.FURTHER, Round.MORE_RESTARTS)


class Rank(NamedTuple):
    """The lowest rank of all subjects is tried next."""

    round: Round
    tier: Tier = Tier.AFTER_READ
    turn: int = 0


class BlockIncident(NamedTuple):
    """One of the faults of a block."""

    number: int
    kind: Incident
    text: str
    machines: tuple[str, ...]
    ends_service: bool = False
    """Whether it hits a service, and not only databases."""

    @property
    def is_slow(self) -> bool:
        """Whether each of its trials waits for a new version or a database's recovery."""
        is_crash_of_store = self.kind is Incident.CRASH and not self.ends_service
        return is_crash_of_store or self.kind is Incident.UPGRADE


class Trial(NamedTuple):
    method: Method
    rank: Rank
    point: Point | None = None
    first: int = 0
    """The call of a pair that is sent first."""
    head_start: float = 0.0
    """Without a hold, the share of that call's duration after which the other one is sent."""
    incident: BlockIncident | None = None
    is_thorough: bool = False
    """Whether the incident ends a process even if the write seems safe from that."""
    is_late: bool = False
    """Whether the point comes after the response, in the work of a queue."""
    is_of_worker: bool = False
    """Whether another node does that work."""
    is_between_statements: bool = False
    """Whether that node is stopped while it works without its database, instead of being held."""
    holds_request: bool = False
    """Whether the other call is then held at its request to a mock, while the first goes on."""
    locked_table: str = ""
    """The table whose rows planc locks until both calls wait for them."""
    request: Place | None = None
    """The route of a mock at whose first request the service crashes."""
    has_whole_session: bool = False
    """Whether all calls of the block are sent during the incident, so that only recovery counts."""
    is_crowded: bool = False
    """Whether many copies of the write take the place of those calls, all at once."""


def as_variation(trial: Trial) -> Trial:
    when = Round.FURTHER if trial.incident is None else Round.MORE_RESTARTS
    return trial._replace(rank=trial.rank._replace(round=when))


class SubjectKind(Enum):
    PAIR = auto()
    """Two writes overlap."""
    INTERRUPTION = auto()
    """A write stops half-way."""
    SLOW_COMMIT = auto()
    INCIDENT = auto()
    JOB_AND_CALL = auto()
    """A later call overtakes the job of a write."""
    SAVING_READ = auto()
    """A write overtakes a read that updates a record."""
    CACHE_FILL = auto()
    """A write overlaps a read that fills a cache."""


class Subject(NamedTuple):
    """What some trials are about. They share the runs that they are compared with."""

    number: int
    kind: SubjectKind
    entries: tuple[StudiedCall, ...]


class Ending(Enum):
    """How a trial has ended. Each value is its word in the report."""

    ALARMING = "alarming"
    """The report has the symptoms instead."""
    NO_DIFFERENCE = "no difference"
    ALLOWED = "allowed"
    EXCUSED = "excused"
    UNCONFIRMED = "went wrong, and could not be repeated"
    REPEATED = "repeated"
    """It has met an unknown timer, so that only its repetition is judged."""
    NOT_NEEDED = "not needed"
    """It cannot show a bug, as with an incident of a service that the write does not use."""
    VOID = "tested nothing"
    LEFT_OUT = "left out"
    NEEDS_FRESH_RECORDS = "repeated on fresh records"
    """The report has only that repetition."""
    NO_FRESH_RECORDS = "no fresh records could be made"
    """The report has the trials that its subject does not get."""


class Void(Exception):
    """A trial has tested nothing, because its point was not reached or its calls were refused."""


class Needless(Void):
    """A trial has turned out to be unnecessary, as when a call skips the rows that planc locks."""


class NoFreshRecords(Exception):
    """A step that makes the records has failed when it was repeated."""
