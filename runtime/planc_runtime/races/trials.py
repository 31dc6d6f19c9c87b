"""The types that the trials of pairs and those of single writes have in common."""

import asyncio
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from enum import Enum, IntEnum, auto
from typing import Any, NamedTuple, Protocol

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.plan.declarations.requests import Http
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.statements.overlaps import CallRule, KnownHarm
from planc_runtime.races.changes import Place
from planc_runtime.races.invariants import Violation
from planc_runtime.races.points import Point, Tier
from planc_runtime.races.runs import Run
from planc_runtime.races.sql_traces import without_literals
from planc_runtime.races.stages import StudiedCall
from planc_runtime.races.views import Discrepancy
from planc_vocabulary.overlaps import ADVISORY, Harm

_OF_BOTH_CALLS = (Harm.BOTH_SUCCEED, Harm.NOT_SERIAL, Harm.WRONG_ANSWER)
"""The harms for which neither call of a pair is more to blame."""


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
    """Its next best trials, and the lost answers to commits."""
    FURTHER = auto()
    """The only round of which a block without `for` may leave trials out."""
    LIMITS = auto()
    """It is late, because its many calls may set off a rate limit."""
    INCIDENTS = auto()
    CRASHES = auto()
    """It is later still, because a crash may end a login."""
    RESTARTS = auto()
    """The slow incidents, for one write."""
    MORE_RESTARTS = auto()
    """The same for the other writes, if a block has time to spare."""


class Rank(NamedTuple):
    """The lowest rank of all subjects is tried next."""

    round: Round
    tier: Tier = Tier.AFTER_READ
    turn: int = 0


Priority = tuple[Round, bool, Rank]
"""The same, but the further trials of a subject that has failed come after the others."""


class Trial(NamedTuple):
    method: Method
    rank: Rank
    point: Point | None = None
    first: int = 0
    """The call of a pair that is sent first."""
    head_start: float = 0.0
    """Without a hold, the share of that call's duration after which the other one is sent."""
    incident: Fault | None = None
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


class Advisory(Enum):
    """A difference that fails only under `expect no advisory`."""

    BOOKKEEPING = auto()
    TURNED_AWAY = auto()
    NOT_RECURRING = auto()
    DOUBTFUL_ACKNOWLEDGEMENT = auto()
    NEEDS_RESTART = auto()
    REMAINDER = auto()
    MISSING_NOTE = auto()
    REPAIRED = auto()
    STALE_AFTER_ERROR = auto()


class Excuse(Enum):
    """A difference that passes. The judge applies the excuse of the same name."""

    OTHER_REQUESTS = auto()
    BOOKKEEPING = auto()


@dataclass(frozen=True, slots=True)
class Alarm:
    kind: Harm | Advisory | Excuse | Violation
    culprit: StudiedCall
    trial: Trial
    run: Run
    places: Sequence[Place]
    references: Mapping[str, Run]
    """The runs that it was compared with, by their captions."""
    order: Sequence[tuple[int, SqlStatement]] = ()
    """The statements, each with the index of its call."""
    held: SqlStatement | None = None
    broken: Mapping[StudiedCall, Reply] = field(default_factory=dict)
    retry: Reply | None = None
    discrepancy: Discrepancy | None = None
    counterparts: Sequence[Place] = ()
    """What does not fit `places`, such as the row that a lost amount should have gone to."""
    is_forbidden: bool = False
    """Whether a line of the plan makes an advisory or an undecided harm a failure."""
    is_undisturbed: bool = False
    """Whether the trial's fault or overlap did not come about, so that its call only ran."""

    @property
    def fails(self) -> bool:
        """Whether the scenario cannot pass with it."""
        return self.is_forbidden or not isinstance(self.kind, Advisory | Excuse)

    @property
    def is_undecided(self) -> bool:
        return isinstance(self.kind, Harm) and self.kind.needs_decision and not self.is_forbidden

    @property
    def symptom(self) -> str:
        if isinstance(self.kind, Violation):
            return "invariant"
        return ADVISORY if isinstance(self.kind, Advisory | Excuse) else str(self.kind)

    def of_violations(self, violations: Sequence[Violation]) -> list[Alarm]:
        """Return an alarm with the same evidence for each broken invariant."""
        return [replace(self, kind=each) for each in violations]

    @property
    def tables(self) -> list[str]:
        return list(dict.fromkeys(each.table for each in self.places))

    @property
    def calls(self) -> list[str]:
        return [each.entry.call.name for each in self.run.writes]

    @property
    def is_acknowledged(self) -> bool:
        calls = zip(self.run.writes, self.run.replies, strict=True)
        return all(write.entry.acknowledgement.matches(reply) for write, reply in calls)

    def adds_nothing_to(self, reported: Sequence[Alarm]) -> bool:
        """Return whether the alarms so far say the same, and print each line that it needs."""
        # Each call and kind keeps its own alarm, because a line of the plan may name any of them.
        own = (each for each in reported if each.culprit.call.name == self.culprit.call.name)
        same_kind = (each for each in own if (each.kind, each.fails) == (self.kind, self.fails))
        alike = list(filter(self.has_cause_of, same_kind))
        shown = {table for each in alike for table in each.tables}
        return bool(alike) and (shown.issuperset(self.tables) or not self.is_undecided)

    def acceptance(self, known: Sequence[KnownHarm]) -> KnownHarm | None:
        own = (e for e in known if e.harm is self.kind and e.call == self.culprit.call.name)
        return next((each for each in own if each.table in (None, *self.tables)), None)

    def must_fail(self, known: Sequence[KnownHarm]) -> bool:
        """Return False also if a later alarm may show that an `xfail` line covers this one."""
        may_be_known = any(self.kind in (each.harm, Harm.NOT_SERIAL) for each in known)
        return self.fails and not (self.is_undecided or may_be_known)

    def without_allowed(self, rules: Sequence[CallRule]) -> Alarm | None:
        """Unlike an `xfail` line, an `allow` line for one table leaves the harm in the others."""
        calls = self.calls if self.kind in _OF_BOTH_CALLS else [self.culprit.call.name]
        tables = {each.table for each in rules if each.subject == self.kind and each.call in calls}
        places = [each for each in self.places if each.table not in tables]
        is_allowed = None in tables or (self.places and not places)
        return None if is_allowed else replace(self, places=places)

    def is_accepted_with(self, allowed: Alarm, rules: Sequence[CallRule]) -> bool:
        """Return whether it is an undecided form of a weakness that a line already allows."""
        if not (self.is_undecided and self.has_cause_of(allowed)):
            return False
        alike = replace(self, kind=allowed.kind, culprit=allowed.culprit)
        return alike.without_allowed(rules) is None

    def is_forbidden_by(self, rules: Sequence[CallRule]) -> bool:
        calls = (*self.calls, self.culprit.call.name)
        own = (e for e in rules if e.subject == ADVISORY and e.call in calls)
        if self.kind is Excuse.BOOKKEEPING:
            return False
        may_pass = isinstance(self.kind, Advisory | Excuse) or self.is_undecided
        return may_pass and any(e.table in (None, *self.tables) for e in own)

    def has_cause_of(self, other: Alarm) -> bool:
        """Return whether one call has harmed the same table, in the same kind of trial.

        After a fault, a write that has reported success differs from one that has got an error.
        """
        if self.kind is other.kind and self.kind in _OF_BOTH_CALLS and self.calls == other.calls:
            return True
        is_alike = self.trial.method.is_overlap == other.trial.method.is_overlap
        if is_alike and not self.trial.method.is_overlap:
            is_alike = self.is_acknowledged == other.is_acknowledged
        shares_table = self.tables == other.tables or not set(self.tables).isdisjoint(other.tables)
        return is_alike and shares_table and _run_same_code(self.culprit, other.culprit)


def findings_among(
    alarms: Sequence[Alarm], known: Sequence[KnownHarm]
) -> list[tuple[Alarm, KnownHarm | None]]:
    """Return one new harm for each cause, and then the known ones with their `xfail` lines."""
    harms = [each for each in alarms if each.fails and not isinstance(each.kind, Violation)]
    # These say the least, so any other harm with their cause stands for them.
    harms.sort(key=lambda each: (each.is_undecided, each.kind is Harm.NOT_SERIAL))
    accepted = [(each, line) for each in harms if (line := each.acceptance(known))]
    new: list[Alarm] = []
    for alarm in harms:
        is_vague = alarm.is_undecided or alarm.kind is Harm.NOT_SERIAL
        covering = (each for each, _ in accepted if is_vague or alarm.kind is each.kind)
        if not any(map(alarm.has_cause_of, (*covering, *new))):
            new.append(alarm)
    new += [each for each in alarms if isinstance(each.kind, Violation)]
    return [*((each, None) for each in new), *accepted]


def _run_same_code(one: StudiedCall, other: StudiedCall) -> bool:
    """Two operations with the same route and SQL, such as edits of two fields, have one handler."""
    first, second = ([without_literals(s) for s in e.statements] for e in (one, other))
    has_same_sql = any(first) and first == second
    return one.call.name == other.call.name or (has_same_sql and _route(one) == _route(other))


def _route(entry: StudiedCall) -> object:
    action = entry.call.client.operations[entry.call.operation].action
    return (describe(action.method), describe(action.path)) if isinstance(action, Http) else entry


class Void(Exception):
    """A trial has tested nothing, because its point was not reached or its calls were refused."""


class Needless(Void):
    """A trial has turned out to be unnecessary, as when a call skips the rows that planc locks."""


def unless_missed(alarms: list[Alarm], miss: Void | None) -> list[Alarm]:
    """Return the alarms of a trial. One that has missed its aim raises `miss` if it did no harm."""
    if miss is None:
        return alarms
    if harms := [each for each in alarms if each.fails]:
        return harms
    raise miss


class ExcusedTrial(NamedTuple):
    """A trial that has passed only because of an excuse."""

    excuse: Excuse
    call: str
    tables: Sequence[str]


class ListedTrial(NamedTuple):
    calls: str
    schedule: str
    result: str


@dataclass(slots=True)
class Tally:
    done: Counter[Method] = field(default_factory=Counter)
    listed: list[ListedTrial] = field(default_factory=list)
    void: int = 0
    left_out: int = 0
    overlapped: set[StudiedCall] = field(default_factory=set)
    """The writes that have overlapped themselves."""
    out_of_time: set[StudiedCall] = field(default_factory=set)
    """The writes that have not had a trial which a pass needs."""
    unmet: dict[StudiedCall, Fault] = field(default_factory=dict)
    """The writes that were refused in the trial of an incident."""
    spared: list[str] = field(default_factory=list)
    """The slow incidents that some write has not met in any trial."""
    outside_tables: set[StudiedCall] = field(default_factory=set)
    """The calls that change what a read shows, but no record."""
    one_job_at_a_time: list[StudiedCall] = field(default_factory=list)
    """The writes whose repetition is acknowledged but ignored while their job is pending."""
    without_limit: dict[Place, StudiedCall] = field(default_factory=dict)
    """The numbers that a write has lowered without reaching a limit."""
    unreached_limits: dict[StudiedCall, str] = field(default_factory=dict)
    """The other writes that may have a limit at which they were not tried, each with the reason."""
    allowed: list[Alarm] = field(default_factory=list)
    excused: list[ExcusedTrial] = field(default_factory=list)
    interrupted: set[tuple[StudiedCall, Method]] = field(default_factory=set)
    """The writes that have lost an answer or have crashed, each with which of the two."""
    missed_interruptions: set[tuple[StudiedCall, Method]] = field(default_factory=set)
    """The same for the trials that a write needs, and in which planc could not stop it."""
    single_workers: set[str] = field(default_factory=set)
    """The clusters that have answered nothing while one request was held."""
    behind_mutex: list[str] = field(default_factory=list)
    """See `Explored.behind_mutex`."""
    unrepeatable: list[StudiedCall] = field(default_factory=list)
    unconfirmed: list[Alarm] = field(default_factory=list)
    """The harms whose trials could not be repeated."""
    apart: list[str] = field(default_factory=list)
    """The pairs that work in no common state."""

    def add(self, other: Tally) -> None:
        """Add the tally of another stack."""
        for name in (each.name for each in fields(self)):
            own, more = getattr(self, name), getattr(other, name)
            setattr(self, name, own + more if isinstance(own, Counter | int | list) else own | more)

    def take(self) -> Tally:
        """Return a copy, and begin again."""
        taken, empty = replace(self), Tally()
        for name in (each.name for each in fields(self)):
            setattr(self, name, getattr(empty, name))
        return taken


class Subject(Protocol):
    """A pair of writes, or one write, with the trials that it has yet to get."""

    @property
    def entries(self) -> Sequence[StudiedCall]: ...

    @property
    def pending(self) -> list[Trial]:
        """Before the first `run_references`, they are an estimate."""

    async def run_references(self) -> bool:
        """Make the runs that trials are compared with, and return whether that was possible."""

    async def attempt(self, trial: Trial) -> list[Alarm]:
        """Raises Void."""


async def await_hold(hold: AnswerHold, call: asyncio.Future[Any], grace: float) -> SqlStatement:
    """Wait for a hold until `grace` seconds after the end of a call. Raises Void."""
    reached = asyncio.ensure_future(hold.reached())
    try:
        await asyncio.wait([reached, call], return_when=asyncio.FIRST_COMPLETED)
        await asyncio.wait([reached], timeout=grace)
        if not reached.done():
            raise Void
        return reached.result()
    finally:
        reached.cancel()
