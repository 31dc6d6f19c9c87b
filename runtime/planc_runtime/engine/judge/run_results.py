"""The results that a record amounts to, kept up to date as its entries arrive.

The record has no results. A live run and `planc recheck` both derive them here, from the same
entries in the same order.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.engine.judge.dispatch import judge, judge_observed
from planc_runtime.engine.judge.exemptions import exemption
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.needs import Need
from planc_runtime.engine.judge.run_doubts import RunDoubts
from planc_runtime.engine.record.claims import (
    Durability,
    Heading,
    NoRegression,
    Observed,
    Property,
    Seen,
    leaves,
)
from planc_runtime.engine.record.entries import (
    Closed,
    Doubted,
    Entry,
    Examined,
    ObservedExit,
    OfTrial,
    Overlooked,
    Premature,
    Remarked,
    Restarts,
    SeenAgain,
    Sighted,
    Sighting,
    Spared,
    Stated,
    Stopped,
    Withdrawn,
)
from planc_runtime.engine.record.recovery import Unchecked, Unserved
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.results.summary import Reason
from planc_runtime.results.verdict_rule import JUDGED, Ending, verdict_of
from planc_vocabulary.result_kinds import Excused, ResultKind
lazy from planc_runtime.engine.judge.exits import (
    cause_of,
    excused_exits,
    judge_restarts,
    judge_sidecar,
    unexpected_exit,
)
lazy from planc_runtime.engine.judge.lasting_outages import judge_outage
lazy from planc_runtime.engine.judge.overlooked import excuse_of
lazy from planc_runtime.engine.judge.unapplied_faults import doubted_failures


class RunResults:
    def __init__(self) -> None:
        self.record = RunRecord()
        self.next_number = 0
        self.reasons: list[Reason] = []
        self.excuses: dict[Excused, None] = {}
        self.remarks: dict[str, str] = {}
        """The remarks that stand, by their topics."""
        self.ending = Ending.UNDECIDED
        self.because: str | None = None
        """The text of the error that has ended the run, unless the results explain its verdict."""
        self.has_all_results = False
        """False until the last checks are done, and again if an error follows them."""
        self._stated: dict[int, Stated] = {}
        """The claims that count."""
        self._findings: dict[int, Finding] = {}

    def aside(self) -> RunResults:
        """Return empty results on the same operations, for statements that do not count."""
        other = RunResults()
        other.record.history, other.ending = self.record.history, self.ending
        return other

    def observe(self, heading: Heading, verdict: Verdict) -> None:
        """State what has been found at the end of the run, without announcing it."""
        self.append(Stated(self.new_number(), heading, Seen(verdict), None))

    def sight(self, heading: Heading, sighting: Sighting, at: float | None = None) -> int:
        """Record what a check of planc's own has seen, and return its number."""
        self.append(Sighted(number := self.new_number(), heading, sighting, at))
        return number

    def remark(self, *texts: str, leads: bool = False) -> None:
        """Add the remarks that are new. With `leads`, they precede the earlier ones."""
        for text in reversed(texts) if leads else texts:
            if text not in self.remarks:
                self.append(Remarked(text, text, leads))

    def revise_remark(self, topic: str, text: str) -> None:
        """Replace the remark on a topic. An empty text withdraws it."""
        if self.remarks.get(topic, "") != text:
            self.append(Remarked(topic, text))

    def new_number(self) -> int:
        self.next_number += 1
        return self.next_number - 1

    def append(self, entry: Entry) -> None:
        """Add an entry to the record. For an examination, call `examine` instead."""
        self.record.append(entry)
        match entry:
            case Stated(number, heading, claim, at):
                self._stated[number] = entry
                if isinstance(claim, Observed):
                    self._findings[number] = Finding(number, heading, judge_observed(claim), at)
            case Sighted(number, heading, sighting, at):
                if verdict := _judge_sighting(sighting):
                    self._findings[number] = Finding(number, heading, verdict, at)
            case SeenAgain():
                self._refute([entry.number], lambda _: judge_observed(entry.claim), entry.at)
            case Premature():
                self._refute(entry.numbers, partial(_too_early, entry), entry.at)
            case Withdrawn():
                for number in entry.numbers:
                    self._stated.pop(number, None)
                    self._findings.pop(number, None)
            case OfTrial():
                for each in [self._findings[number] for number in entry.numbers]:
                    self._findings[each.number] = replace(each, label=entry.label + each.label)
            case Doubted():
                self.reasons.append(entry.reason)
            case Spared():
                self.excuses[entry.excuse] = None
            case Unchecked():
                self._excuse_unchecked(entry)
            case Remarked(topic, text, leads):
                self.remarks.pop(topic, None)
                if text:
                    self.remarks[topic] = text
                if leads:
                    self.remarks = {topic: text} | self.remarks
            case Stopped():
                self.ending, self.because, self.has_all_results = entry.ending, entry.because, False
            case Closed():
                self._close(entry)
            case _ if isinstance(entry, Overlooked):
                self.excuses[excuse_of(entry)] = None

    def examine(self, number: int) -> Need[Any] | None:
        """Let the judge examine a claim. If it lacks evidence, return that and change nothing."""
        stated, earlier = self._stated[number], self._findings.get(number)
        verdict = judge(stated.claim, self.record, earlier.verdict if earlier else None)
        if isinstance(verdict, Need):
            return verdict
        self.record.append(Examined(number))
        for each in leaves(stated.claim):
            if isinstance(each, Property | Durability | NoRegression):
                self.record.forget_evidence(each.number)
        is_same = earlier is not None and earlier.verdict.result is verdict.result
        at = earlier.at if earlier and is_same else self.record.progress.now
        self._findings[number] = Finding(number, stated.heading, verdict, at)
        return None

    def finding(self, number: int) -> Finding | None:
        """Return None if the claim has not been examined yet, or does not count."""
        return self._findings.get(number)

    @property
    def findings(self) -> list[Finding]:
        """All findings in the order of their statements, after those that lead."""
        return sorted(
            self._findings.values(),
            key=lambda each: (0, -each.number) if each.heading.leads else (1, each.number),
        )

    def findings_from(self, first: int) -> list[Finding]:
        """Return those that were stated since `next_number` had some value."""
        numbers = range(first, self.next_number)
        return [self._findings[each] for each in numbers if each in self._findings]

    @property
    def latest(self) -> Finding | None:
        """The finding of the claim that was the last to get one."""
        return next(reversed(self._findings.values()), None)

    @property
    def has_failure(self) -> bool:
        return any(each.result is Result.FAILED for each in self._findings.values())

    @property
    def can_conclude(self) -> bool:
        """Whether the results say something about the system, given how the run has ended."""
        if self.ending is Ending.UNSUPPORTED:
            # A later step that this backend cannot execute does not undo a failure.
            return self.has_failure
        return self.ending is Ending.UNDECIDED or verdict_of((), (), self.ending) in JUDGED

    def _refute(
        self, numbers: Iterable[int], objection: Callable[[Verdict], Verdict], at: float
    ) -> None:
        """Later evidence can overturn a pass, but makes no other result better."""
        for each in filter(None, map(self._findings.get, numbers)):
            if each.result is Result.PASSED:
                self._findings[each.number] = replace(each, verdict=objection(each.verdict), at=at)

    def _excuse_unchecked(self, entry: Unchecked) -> None:
        if excuse := exemption(entry.situation):
            self.excuses[excuse.used_for(entry.subject)] = None
        else:
            text = f"recovery of {entry.subject} was not checked, and no exemption applies"
            self.reasons.append(Reason(kind=ResultKind.NOT_EXECUTED, text=text))

    def _judge_exits(self, exits: Sequence[ObservedExit]) -> None:
        number = max(self._findings, default=0)
        for exited in (each for each in reversed(exits) if not cause_of(each.circumstances)):
            number += 1
            self._findings[number] = unexpected_exit(exited, number, self.record.rules.line)
        self.excuses |= dict.fromkeys(excused_exits(exits))

    def _doubted(self, closed: Closed) -> list[Finding]:
        if not self.has_failure:
            return []
        return list(doubted_failures(self.findings, closed, self.record))

    def _doubt_all_failures(self, hindrances: Sequence[str]) -> None:
        """The system may be healthy on a plain host, so none of its failures counts."""
        failed = [each for each in self.findings if each.verdict.result is Result.FAILED]
        for each in failed:
            doubt = replace(each.verdict, result=Result.INCONCLUSIVE)
            self._findings[each.number] = replace(each, verdict=doubt)
        if self.ending is Ending.FAILED_STEP:
            self.ending, self.because = Ending.COMPLETED, None
        if any(each.result is not Result.PASSED for each in self.findings):
            self.reasons += (Reason(kind=ResultKind.HINDERED, text=each) for each in hindrances)

    def _close(self, closed: Closed) -> None:
        for number in self._stated.keys() - self._findings.keys():
            verdict = Verdict(Result.INCONCLUSIVE, "the scenario ended before it was judged")
            self._findings[number] = Finding(number, self._stated[number].heading, verdict, None)
        for each in self._doubted(closed):
            self._findings[each.number] = each
            # Only the step that has ended the run has no time.
            if each.at is None and self.ending is Ending.FAILED_STEP:
                self.ending = Ending.INCOMPLETE
                self.because = f"{each.heading.line}: {each.shown.measured}"
        if closed.exits:
            self._judge_exits(closed.exits)
        if closed.hindrances:
            self._doubt_all_failures(closed.hindrances)
        self.reasons += RunDoubts(self.record, self.findings).reasons(closed)
        self.has_all_results = True
        if self.ending is Ending.UNDECIDED:
            self.ending = Ending.COMPLETED
        # The step that ended the run explains the verdict, unless a worse result has decided it.
        is_incomplete = self.ending is Ending.INCOMPLETE and not self.has_failure
        if not (self.ending is Ending.FAILED_STEP or is_incomplete):
            self.because = None


def _judge_sighting(sighting: Sighting) -> Verdict | None:
    if isinstance(sighting, Unserved):
        return judge_outage(sighting)
    return judge_restarts(sighting) if isinstance(sighting, Restarts) else judge_sidecar(sighting)


def _too_early(entry: Premature, passed: Verdict) -> Verdict:
    measured = (
        f"it ended at {entry.ended:.3f} s, before `{entry.fault}` above it began at "
        f"{entry.began:.3f} s: a line without `at` starts with its block, so move it "
        "after the block, or give it an `at`"
    )
    return Verdict(Result.INCONCLUSIVE, measured, passed.wanted)
