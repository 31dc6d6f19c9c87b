"""An alarm: a trial that has ended otherwise than the same calls without a disturbance."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.overlaps import CallRule, KnownHarm
from planc_runtime.races.judge.discrepancies import Discrepancy
from planc_runtime.races.record.attempts import Miss
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.runs import Run, Violation
from planc_runtime.races.record.sql_traces import without_literals
from planc_runtime.races.record.trials import Trial
from planc_vocabulary.overlaps import ADVISORY, Harm

_OF_BOTH_CALLS = (Harm.BOTH_SUCCEED, Harm.NOT_SERIAL, Harm.WRONG_ANSWER)
"""The harms for which neither call of a pair is more to blame."""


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
    has_one_key: bool = False
    """Whether its run has sent a write twice in series, with the same idempotency key."""
    logged: Sequence[str] = ()
    """The errors in the nodes' logs during the trial of a server error."""
    stack: int = 1
    """The number of its stack. Only the first has the times of the scenario's timeline."""

    @property
    def location(self) -> SourceLocation:
        return self.kind.location if isinstance(self.kind, Violation) else self.culprit.location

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

    @property
    def has_several_keys(self) -> bool:
        """Whether a mock has got different idempotency keys at its first place, as in a retry."""
        runs = (self.run, self.references.get("retried", self.run))
        return any(not each.with_several_keys.isdisjoint(self.places[:1]) for each in runs)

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
    return one.call.name == other.call.name or (has_same_sql and _has_same_route(one, other))


def unless_missed(alarms: list[Alarm], miss: Miss | None) -> list[Alarm]:
    """Return the alarms of a trial. One that has missed its aim raises Void if it did no harm."""
    if miss is None:
        return alarms
    if harms := [each for each in alarms if each.fails]:
        return harms
    raise miss.error


def _has_same_route(one: StudiedCall, other: StudiedCall) -> bool:
    return one.call.route is not None and one.call.route == other.call.route


def is_new_among(alarm: Alarm, others: Sequence[Alarm]) -> bool:
    """Return whether an alarm says something that none of some others does."""
    if isinstance(alarm.kind, Violation):
        broken = (each.kind.location for each in others if isinstance(each.kind, Violation))
        return alarm.kind.location not in broken
    return not alarm.adds_nothing_to(others)


def distinct_alarms(alarms: Iterable[Alarm]) -> list[Alarm]:
    """Keep the first of the alarms that several stacks have reported."""
    kept: list[Alarm] = []
    for alarm in alarms:
        if is_new_among(alarm, kept):
            kept.append(alarm)
    return kept


def has_new_finding(alarms: Sequence[Alarm], known: Sequence[KnownHarm]) -> bool:
    findings = findings_among(alarms, known)
    return any(line is None and not alarm.is_undecided for alarm, line in findings)


def loses_own_updates(position: int, alarms: Sequence[Alarm], known: Sequence[KnownHarm]) -> bool:
    """Return whether a write has lost an update against itself, and no `xfail` covers that.

    It would exceed its limit for the same reason, so the limit is not tried. An `xfail` for the
    lost update does not cover the limit.
    """
    losses = [each for each in alarms if each.kind is Harm.LOST_UPDATE]
    accepted = [each for each in losses if each.acceptance(known)]
    return any(
        not any(map(alarm.has_cause_of, accepted))
        and alarm.places[0].aspect is Aspect.CELL
        and all(each.entry.position == position for each in alarm.run.writes)
        for alarm in losses
    )
