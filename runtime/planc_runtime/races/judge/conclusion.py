"""What the trials of all stacks amount to: the findings of a block, and its other results."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from planc_runtime.history.verdict import Result
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.overlaps import KnownHarm
from planc_runtime.races.judge.accounting import Account, Gap, calls_without_a_run
from planc_runtime.races.judge.alarms import Advisory, Alarm, distinct_alarms, findings_among
from planc_runtime.races.judge.stack_judge import StackJudge
from planc_runtime.races.judge.stack_results import ListedTrial, Tally, summed
from planc_runtime.races.record.answers import is_refusal
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import BlockFacts, Omissions, StackHeading, Standing
from planc_runtime.races.record.facts import UnusableCalls
from planc_runtime.races.record.runs import Order, Violation
from planc_runtime.races.record.trials import Ending, Method, Round
from planc_vocabulary.overlaps import Harm

LONGEST_START = 20.0
"""The seconds in which a worker must open a connection."""


class JudgedStack(NamedTuple):
    heading: StackHeading
    judge: StackJudge


class RaceFinding(NamedTuple):
    alarm: Alarm
    known: KnownHarm | None
    """The `xfail` line that covers it."""

    @property
    def location(self) -> SourceLocation:
        return self.known.location if self.known else self.alarm.location


class InvariantResult(NamedTuple):
    location: SourceLocation
    result: Result
    held: int
    undecided: int


class Conclusion:
    """The first of `stacks` is the scenario's own.

    If the block has ended early, it has only `broken_calls`, `false_in_series` and `findings`.
    """

    def __init__(self, block: BlockFacts, stacks: Sequence[JudgedStack]) -> None:
        self.block, self.stacks, self.first = block, stacks, stacks[0].judge
        self.finished = [e for e in stacks if e.heading.standing is Standing.FINISHED]
        self.lost = [e for e in stacks if e.heading.standing is Standing.LOST]
        self.alarms = _alarms_of(each for each in stacks if each not in self.lost)
        judges = [each.judge for each in self.finished]
        self.tally = summed(Tally(), (each.results.tally for each in judges))
        reaches = [(each.known, each.end.reach) for each in judges if each.end.reach]
        self.omissions = summed(Omissions(), (reach.omissions for _, reach in reaches))
        self.accounts = [Account(block, *each, self.tally, self.omissions) for each in reaches]

    @property
    def is_complete(self) -> bool:
        return self.first.end.reach is not None

    @property
    def broken_calls(self) -> list[StudiedCall]:
        return broken_calls(self.block, self.first.known.unusable)

    @property
    def false_in_series(self) -> list[Violation]:
        found: dict[SourceLocation, Violation] = {}
        for stack in self.finished:
            for violation in stack.judge.end.invariants.in_series:
                found.setdefault(violation.location, violation)
        return list(found.values())

    @cached_property
    def findings(self) -> list[RaceFinding]:
        findings = map(RaceFinding._make, findings_among(self.alarms, self.block.known))
        return [each for each in findings if each.known or not each.alarm.is_undecided]

    @cached_property
    def undecided(self) -> list[Alarm]:
        """The harms that only the plan can weigh."""
        alarms = [each for each in self.alarms if not self.is_allowed(each)]
        findings = findings_among(alarms, self.block.known)
        return [alarm for alarm, known in findings if alarm.is_undecided and not known]

    def is_allowed(self, alarm: Alarm) -> bool:
        return any(alarm.is_accepted_with(each, self.block.rules) for each in self.tally.allowed)

    @cached_property
    def unconfirmed(self) -> list[Alarm]:
        """The harms that were seen once. Those of a lost stack have not shown in the repetition."""
        seen = [
            stack.judge.quoted(alarm)
            for stack in self.finished
            for alarm in stack.judge.results.tally.unconfirmed
        ]
        findings = findings_among([*seen, *_alarms_of(self.lost)], self.block.known)
        return [alarm for alarm, known in findings if not (known or self._is_confirmed(alarm))]

    def _is_confirmed(self, alarm: Alarm) -> bool:
        return any(each.kind is alarm.kind and alarm.has_cause_of(each) for each in self._harms)

    @property
    def _harms(self) -> list[Alarm]:
        return [each for each in self.alarms if isinstance(each.kind, Harm)]

    def to_be_accepted_with(self, finding: Alarm) -> list[Alarm]:
        """Return the other harms of a finding's cause that each need an `xfail` line."""
        alike = (e for e in self._harms if e.has_cause_of(finding) and e.kind is not finding.kind)
        certain = (each for each in alike if not each.is_undecided)
        others = {each.kind: each for each in certain if not each.acceptance(self.block.known)}
        others.pop(Harm.NOT_SERIAL, None)
        return list(others.values())

    @cached_property
    def advisories(self) -> list[Alarm]:
        reported, found = [*(each.alarm for each in self.findings), *self.undecided], []
        for alarm in sorted(self.alarms, key=lambda each: each.kind is Advisory.REMAINDER):
            if isinstance(alarm.kind, Advisory) and not any(map(alarm.has_cause_of, reported)):
                reported.append(alarm)
                found.append(alarm)
        return found

    @property
    def invariants(self) -> Iterator[InvariantResult]:
        """Those that have not been false."""
        tallies = [each.judge.end.invariants for each in self.finished]
        for location in self.accounts[0].reach.invariants:
            if not any(location in each.broken for each in tallies):
                held = sum(each.held[location] for each in tallies)
                undecided = sum(each.undecided[location] for each in tallies)
                result = Result.INCONCLUSIVE if undecided >= held else Result.PASSED
                yield InvariantResult(location, result, held, undecided)

    @property
    def void(self) -> int:
        return len(self.tally.trials_with(Ending.VOID)) + self.omissions.throttled_trials

    @property
    def left_out(self) -> int:
        """How much of the search remains. Each limit that was not tried counts as a trial."""
        return len(self._wanted_trials) + self.omissions.untried_limits

    @property
    def _wanted_trials(self) -> list[ListedTrial]:
        left_out = (each for each in self.tally.listed if each.ending is Ending.LEFT_OUT)
        return [each for each in left_out if each.trial.rank.round is not Round.MORE_RESTARTS]

    @cached_property
    def untested(self) -> list[Gap]:
        first = self.accounts[0]
        gaps = list(calls_without_a_run(self.first.known.unusable))
        if self.block.is_dry:
            gaps += first.gaps_without_trials()
        else:
            gaps += (gap for each in self.accounts for gap in each.gaps())
        return gaps + first.gaps_of_missed_jobs(gaps)

    @cached_property
    def unaccepted(self) -> list[Gap]:
        return [each for each in self.untested if not _is_accepted(each, self.block)]

    @cached_property
    def doubts(self) -> list[str]:
        """The other reasons why a pass would claim more than the trials have shown."""
        return [*self._doubts_about_stacks(), *self._doubts_about_trials()]

    @property
    def absent_known_harms(self) -> list[KnownHarm]:
        """The `xfail` lines that no trial has met. A replay tries too little to say that."""
        shown = [each.known for each in self.findings]
        return [] if self.block.selection else [e for e in self.block.known if e not in shown]

    def is_fixed(self, absent: KnownHarm) -> bool:
        """Return whether each trial that could show a known harm has run."""
        has_aimed = self.tally.done[Method.HOLD] or self.tally.done[Method.LOCKED_ROWS]
        is_open = self.untested or self.undecided or self.unconfirmed or self.doubts
        calls = {each.call.name for listed in self.tally.listed for each in listed.subject.entries}
        left_out = (each.subject for each in self._wanted_trials)
        may_show = any(
            absent.call not in calls or any(e.call.name == absent.call for e in subject.entries)
            for subject in left_out
        )
        return bool(has_aimed) and not (
            is_open or may_show or self.omissions.untried_limits or self.void
        )

    @property
    def result(self) -> Result:
        """That of the block's own line. After a failure, the doubts are only remarks."""
        block = self.block
        has_doubt = self.unaccepted or self.undecided or self.unconfirmed or self.doubts
        is_excused = block.is_dry and (self.untested or block.allows_idle_faults)
        is_open = has_doubt and not (self._has_failed or (is_excused and not self.unaccepted))
        return Result.INCONCLUSIVE if is_open else Result.PASSED

    @property
    def _has_failed(self) -> bool:
        locations = [each.location for each in self.broken_calls]
        locations += (each.location for each in self.false_in_series)
        locations += (each.location for each in self.findings)
        is_new = (not self.block.headings[each].known_bug for each in locations)
        return self.block.follows_failure or any(is_new)

    @property
    def broken_in_series(self) -> set[tuple[StudiedCall, Order]]:
        subjects = (e for stack in self.finished for e in stack.judge.known.subjects.values())
        failing = (item for each in subjects for item in each.failing.items())
        exempt = {(read, order) for order, reads in failing for read in reads}
        return exempt | self.tally.broken_in_series

    def _doubts_about_stacks(self) -> Iterator[str]:
        jobs = self.accounts[0].reach.jobs
        for number, failure in ((e.heading.number, e.heading.failure) for e in self.lost):
            if failure:
                yield f"the scenario failed on a further stack (see stack-{number}): {failure}"
        for job in jobs.absent:
            yield (
                f"the job of {job.call} did not always change {job.table} within "
                f"{job.seconds:g} s: check that its worker runs, or correct the `expect job` line"
            )
        for worker in sorted(jobs.late_workers):
            yield (
                f"{worker} took over {LONGEST_START:g} s to open a connection, so its jobs may be "
                "untested: give its service a `ready` line, or a healthcheck in Compose"
            )

    def _doubts_about_trials(self) -> Iterator[str]:
        block, done, writes = self.block, self.tally.done, self.first.known.session.writes
        statements = [*entry.statements for entry in writes]
        if statements and all(each.is_embedded for each in statements):
            idle = (each for each in block.incidents if not each.ends_service)
            if self.accounts[0].reach.stores.has_sql_server and (incident := next(idle, None)):
                yield (
                    f"`{incident.text}` tests nothing, because the writes use only SQLite: "
                    "point the service at that server, or delete its incidents"
                )
        if not writes:
            yield (
                "no call of the block has changed a table that planc can read: "
                "add a write, or an SQL client that connects to the service's database"
            )
        elif not done:
            selected = " and ".join(block.selection)
            yield f"no trial has run for {selected}" if selected else "no trial has run"
        elif block.incidents and not (done[Method.INCIDENT] or block.selection):
            yield "no write has met an incident: write a longer time after `for`"
        elif self.void > done.total():
            yield "most trials tested nothing: if the service has a rate limit, turn it off"


def broken_calls(block: BlockFacts, unusable: UnusableCalls) -> list[StudiedCall]:
    """Return the calls that fail in order. A recorded request that is refused is only untested."""

    def is_untested(entry: StudiedCall) -> bool:
        is_expected = block.is_whole_session or _is_accepted(Gap(entry.call.name, ""), block)
        return is_expected and is_refusal(entry.reply)

    return [each for each in unusable.refused if not is_untested(each)]


def _is_accepted(gap: Gap, block: BlockFacts) -> bool:
    return (gap.is_idle and block.allows_idle_faults) or gap.is_accepted_by(block.rules)


def _alarms_of(stacks: Iterable[JudgedStack]) -> list[Alarm]:
    """Return the alarms of several stacks, as a single stack would have reported them."""
    reported = [
        (place, replace(judge.quoted(alarm), stack=heading.number))
        for heading, judge in stacks
        for place, alarm in judge.results.reported
    ]
    return distinct_alarms(alarm for _, alarm in sorted(reported, key=lambda each: each[0]))
