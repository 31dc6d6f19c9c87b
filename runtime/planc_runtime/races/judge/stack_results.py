"""The results of one stack's trials so far. All of them are derived from its record."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, fields
from typing import NamedTuple

from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.judge.alarms import Alarm, is_new_among
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.entries import BatchBegun, Omissions, Precedent
from planc_runtime.races.record.runs import Order
from planc_runtime.races.record.trials import BlockIncident, Ending, Method, Subject, Trial


class ListedTrial(NamedTuple):
    subject: Subject
    trial: Trial
    ending: Ending
    alarms: Sequence[Alarm] = ()


@dataclass(slots=True)
class Tally:
    """All that the trials have shown besides their alarms. A number is the position of a call."""

    done: Counter[Method] = field(default_factory=Counter)
    listed: list[ListedTrial] = field(default_factory=list)
    overlapped: set[int] = field(default_factory=set)
    """The writes that have overlapped themselves."""
    unmet: dict[int, BlockIncident] = field(default_factory=dict)
    """The writes that were refused in the trial of an incident."""
    one_job_at_a_time: list[StudiedCall] = field(default_factory=list)
    """The writes whose repetition is acknowledged but ignored while their job is pending."""
    allowed: list[Alarm] = field(default_factory=list)
    excused: list[Alarm] = field(default_factory=list)
    interrupted: set[tuple[int, Method]] = field(default_factory=set)
    """The writes that have lost an answer or have crashed, each with which of the two."""
    missed_interruptions: set[tuple[int, Method]] = field(default_factory=set)
    """The same for the trials that a write needs, and in which planc could not stop it."""
    single_workers: set[str] = field(default_factory=set)
    """The clusters that have answered nothing while one request was held."""
    broken_in_series: set[tuple[StudiedCall, Order]] = field(default_factory=set)
    """The reads for which no trial is blamed, each with a serial order after which it fails."""
    unconfirmed: list[Alarm] = field(default_factory=list)
    """The harms whose trials could not be repeated."""

    def trials_with(self, ending: Ending) -> list[Trial]:
        return [each.trial for each in self.listed if each.ending is ending]


@dataclass(slots=True)
class Waits:
    """How the slow waits of one stack have ended, so that no later trial repeats them."""

    precedents: set[Precedent] = field(default_factory=set)
    expiring: set[StudiedCall] = field(default_factory=set)
    """The reads whose old answer has expired after an incident."""
    expires_after_overlap: dict[StudiedCall, bool] = field(default_factory=dict)
    """Whether the same happens after an overlap, if that has been awaited."""
    repeated_later: set[tuple[int, Start, Order]] = field(default_factory=set)
    """The serial runs of subjects that have been read again in another second."""
    outlasted: set[tuple[int, Start, Order]] = field(default_factory=set)
    """Those that have been read for as long as any timer needs."""


class StackResults:
    def __init__(self, rules: Sequence[CallRule]) -> None:
        self.rules = rules
        self.tally = Tally()
        self.waits = Waits()
        self.reported: list[tuple[tuple[int, ...], Alarm]] = []
        """The alarms in the order of their reports, each with the place of its batch."""
        self.suspicions: list[Alarm] = []
        """The harms as they were seen before a long wait or a confirmation. They are no result."""
        self._batch: tuple[int, ...] = ()

    def begin_batch(self, batch: BatchBegun) -> None:
        self._batch, self.waits.precedents = batch.place, set(batch.precedents)

    @property
    def alarms(self) -> list[Alarm]:
        """A lost stack's batch comes late, and those after it must not displace its alarms."""
        return [alarm for place, alarm in self.reported if place <= self._batch]

    def report(self, alarm: Alarm) -> None:
        if is_new_among(alarm, self.alarms):
            self.reported.append((self._batch, alarm))

    def suspect(self, alarm: Alarm) -> None:
        is_seen = any(map(alarm.has_cause_of, self.suspicions))
        if not is_seen and is_new_among(alarm, self.alarms) and alarm.without_allowed(self.rules):
            self.suspicions.append(alarm)

    def list_trial(self, listed: ListedTrial) -> None:
        subject, trial, ending, _ = listed
        if ending in (Ending.VOID, Ending.NO_FRESH_RECORDS) and trial.incident is not None:
            self.tally.unmet.setdefault(subject.entries[0].position, trial.incident)
        if ending not in (Ending.NEEDS_FRESH_RECORDS, Ending.NO_FRESH_RECORDS):
            self.tally.listed.append(listed)


def summed[T: (Tally, Omissions)](total: T, parts: Iterable[T]) -> T:
    """Add the tallies or the omissions of several stacks to an empty one."""
    for part in parts:
        for name in (each.name for each in fields(total)):
            own, more = getattr(total, name), getattr(part, name)
            setattr(
                total, name, own + more if isinstance(own, Counter | int | list) else own | more
            )
    return total
