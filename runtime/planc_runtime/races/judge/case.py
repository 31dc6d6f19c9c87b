"""What the rules know while they judge one trial."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from planc_runtime.races.judge.knowledge import Knowledge, SerialEvidence
from planc_runtime.races.judge.stack_results import StackResults
from planc_runtime.races.record.attempts import Attempt, Miss
from planc_runtime.races.record.facts import References
from planc_runtime.races.record.needs import Judging, Perform, RepairPause, Violations
from planc_runtime.races.record.runs import Run, Violation
from planc_runtime.races.record.trials import Subject

LONGEST_REPAIR = 90.0
"""Seconds in which a job must be done again, or a cache expire. Many leases last a minute."""
OUTAGE = 1.0
"""The most seconds for which an outage awaits the answer to its write."""
USUAL_DELAY = 5.0
"""The seconds for which a read may lag or a call may fail after an incident without a word."""
LONGEST_PERIOD = 10.5
"""Seconds. A slower timer rarely fires both in a trial and in its confirmation."""


@dataclass(frozen=True, slots=True)
class Case:
    known: Knowledge
    results: StackResults
    subject: Subject
    is_confirmation: bool = False
    """Whether the trial is repeated. Only then do the rules wait for repairs."""

    @property
    def evidence(self) -> SerialEvidence:
        return self.known.subjects[self.subject.number]

    @property
    def references(self) -> References:
        return self.evidence.references[-1]

    def perform(self, need: Perform) -> Judging[tuple[Attempt, Run]]:
        """Raises Void if the attempt has left nothing to judge."""
        attempt, tally = (yield from need), self.results.tally
        if attempt.single_worker is not None:
            tally.single_workers.add(attempt.single_worker)
        if attempt.run is None:
            raise (attempt.miss or Miss.VOID).error
        return attempt, attempt.run

    def violations(self, run: Run) -> Judging[Sequence[Violation]]:
        return (yield from Violations(run)) if self.known.session.has_invariants else ()


@dataclass(slots=True)
class Repairs:
    """The time in which a service may repair harm. It is longer if something queries `tables`."""

    tables: Collection[str] = ()
    has_begun: bool = False

    def pause(self) -> Judging[bool]:
        """Return False if that time is over."""
        need, self.has_begun = RepairPause(self.tables, is_first=not self.has_begun), True
        return (yield from need)
