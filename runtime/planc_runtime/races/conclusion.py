"""The results of an `explore together`: one for each finding, and one for what it has tried."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from planc_runtime.clients.exchange_text import error_text, exchange_of
from planc_runtime.engine import replay_command
from planc_runtime.engine.record.claims import DifferentTrial, Explored
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.overlaps import ExploreTogether, KnownHarm
from planc_runtime.races import finding_text
from planc_runtime.races.accounting import (
    Gap,
    calls_without_a_run,
    gaps_of,
    gaps_of_missed_jobs,
    gaps_without_trials,
)
from planc_runtime.races.answers import is_refusal
from planc_runtime.races.changes import Aspect, Place
from planc_runtime.races.invariants import Violation
from planc_runtime.races.missed_jobs import MissedJobs
from planc_runtime.races.search import Search
from planc_runtime.races.trial_list import NOT_NEEDED
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Excuse,
    Method,
    Tally,
    findings_among,
)
from planc_runtime.races.worker_start import LONGEST_START, WorkerStart
from planc_vocabulary.overlaps import ADVISORY, BOOKKEEPING, UNTESTED, Harm
from planc_vocabulary.phrases import plural, some_names
from planc_vocabulary.result_kinds import (
    DIFFERENCES,
    OTHER_DOUBTS,
    REFUSED_CALL,
    ResultKind,
    Routine,
)

TEXT = "explore together"
_TESTED = "tested"


class Observations(NamedTuple):
    """What one stack has noticed about the system while it ran its trials."""

    gaps: Sequence[Gap]
    notes: Sequence[str]
    broken_in_series: Collection[tuple[str, str]] = ()


@dataclass(frozen=True, slots=True)
class Conclusion:
    config: ScenarioConfig
    recorder: Recorder
    block: ExploreTogether
    search: Search
    workers: WorkerStart
    missed_jobs: MissedJobs
    of_further_stacks: dict[int, Observations] = field(default_factory=dict)
    lost_stacks: dict[int, str] = field(default_factory=dict)
    """Those whose trials were repeated, each with the failure of its scenario, if it had one."""

    def announce_findings(self, alarms: Sequence[Alarm]) -> None:
        # A later alarm may show that an `xfail` line covers an earlier one.
        failures = [each for each in alarms if not each.is_undecided]
        if not self.block.known:
            for alarm, _ in findings_among(failures, ()):
                self.recorder.announce(_location_of(alarm), TEXT, finding_text.headline(alarm))

    def record_broken_calls(self) -> bool:
        """Return whether there are any. A recorded request that is refused is merely untested."""
        has_any = False
        for entry in self.search.runner.session.refused:
            is_expected = self.block.is_whole_session or self._is_accepted(Gap(entry.call.name, ""))
            if is_expected and is_refusal(entry.reply):
                continue
            has_any = True
            error = error_text(entry.reply.last_step or entry.reply) or entry.reply.error
            measured = f"{entry.call.name} does not work even without an overlap: {error}"
            examples = [exchange_of(entry.reply)]
            verdict = Verdict(Result.FAILED, measured, kind=ResultKind.STEP, examples=examples)
            self.recorder.record_expectation(entry.location, TEXT, verdict, Concern.STEP)
        return has_any

    def record_findings(self) -> None:
        for location, measured in self.search.runner.invariants.in_series:
            self.recorder.record_expectation(location, TEXT, Verdict(Result.FAILED, measured))
        findings = self._findings()
        for alarm, known in findings:
            location = known.location if known else _location_of(alarm)
            self.recorder.record_expectation(location, TEXT, self._verdict(alarm, known))
        if len(new := [alarm for alarm, known in findings if known is None]) == 1:
            self.recorder.description.replay = self._replay(new[0])

    def record_stop(self) -> None:
        self.record_findings()
        self.recorder.remark(f"`{TEXT}` stopped at its first failure; without `-x`, it tries more")

    def observations(self) -> Observations:
        gaps = list(gaps_of(self.search))
        notes = [*self._omissions(gaps), *map(Routine, self._routine_notes())]
        return Observations(gaps, notes, self.search.runner.broken_in_series)

    def record(self, *, is_dry: bool) -> None:
        self.record_findings()
        self._record_invariants()
        findings, has_failed = self._findings(), self.recorder.has_failed
        tally, differences = self.search.tally, list(self._differences())
        doubts = list(self._doubts())
        untested = list(calls_without_a_run(self.search, self.recorder.line_of))
        stacks = [self.observations(), *self.of_further_stacks.values()]
        gaps = (gap for each in stacks for gap in each.gaps)
        untested += gaps_without_trials(self.search) if is_dry else gaps
        untested += gaps_of_missed_jobs(self.missed_jobs, untested)
        unaccepted = [each for each in untested if not self._is_accepted(each)]
        advisories = list(self._advisories([*(e for e, _ in findings), *self._undecided()]))
        remarks = [
            *_gap_texts([each for each in untested if each not in unaccepted], with_line=False),
            *map(_advisory_line, advisories),
            *dict.fromkeys(note for each in stacks for note in each.notes),
        ]
        for known in self.block.known:
            if self.search.selection or any(known is each for _, each in findings):
                continue
            has_aimed = tally.done[Method.HOLD] or tally.done[Method.LOCKED_ROWS]
            is_open = untested or differences or doubts
            if is_open or tally.left_out or tally.void or not has_aimed:
                remarks.append(f"the known {known.harm} by {known.call} did not show in this run")
            else:
                verdict = Verdict(Result.PASSED, "no trial has shown it")
                self.recorder.record_expectation(known.location, TEXT, verdict)
        kinds = (f"{tally.done[e]:,} {e.value}" for e in Method if tally.done[e])
        measured = f"{plural(tally.done.total(), 'trial')}: {', '.join(kinds)}".removesuffix(": ")
        writes = (each.call.name for each in self.search.runner.session.writes)
        account = dict.fromkeys(writes, _TESTED) | {e.call: e.reason for e in untested}
        data: dict[str, Any] = {
            "trials": tally.done.total(),
            "trials_left": tally.left_out,
            "writes": account,
            "stacks": len(stacks),
            "trial_list": [each._asdict() for each in tally.listed],
        }
        tested = [name for name, state in account.items() if state is _TESTED]
        if any(each.is_refused for each in unaccepted):
            data[REFUSED_CALL] = True
        if tested and tally.done and not self.search.selection:
            remarks.insert(0, Routine(f"tested: {', '.join(tested)}"))
        gap_texts = list(_gap_texts(unaccepted, with_line=True))
        reasons = [*gap_texts, *(text for _, text in differences), *doubts]
        is_excused = is_dry and (untested or self.config.declaration.idle_faults) and not unaccepted
        if reasons and not (has_failed or is_excused):
            if differences:
                data[DIFFERENCES] = [self._difference_data(*each) for each in differences]
                data[OTHER_DOUBTS] = "; ".join([*gap_texts, *doubts])
            if len(differences) == len(reasons) == 1:
                self.recorder.description.replay = data[DIFFERENCES][0]["replay"]
            data["advisories"] = _with_evidence(advisories)
            verdict = Verdict(Result.INCONCLUSIVE, "; ".join(reasons), data=data, remarks=remarks)
        else:
            remarks = [Routine(f"`{TEXT}` ran {measured}"), *reasons, *remarks]
            data["advisories"] = _with_evidence([*self._undecided(), *advisories])
            verdict = Verdict(Result.PASSED, measured, data=data, remarks=remarks)
            if all(known for _, known in findings):
                broken = {read for each in stacks for read in each.broken_in_series}
                claim = _explored(verdict, tally, broken)
                self.recorder.record_at_once(self.block.location, TEXT, claim)
                return
        self.recorder.record_expectation(self.block.location, TEXT, verdict)

    def _findings(self) -> list[tuple[Alarm, KnownHarm | None]]:
        findings = findings_among(self.search.alarms, self.block.known)
        return [(alarm, known) for alarm, known in findings if known or not alarm.is_undecided]

    def _undecided(self) -> list[Alarm]:
        alarms = [each for each in self.search.alarms if not self._is_allowed(each)]
        findings = findings_among(alarms, self.block.known)
        return [alarm for alarm, known in findings if alarm.is_undecided and not known]

    def _is_allowed(self, alarm: Alarm) -> bool:
        allowed = self.search.tally.allowed
        return any(alarm.is_accepted_with(each, self.block.rules) for each in allowed)

    def _replay(self, alarm: Alarm) -> str:
        options, summary = self.config.options, self.recorder.summary
        return replay_command.command(summary, options.stretch, options.allow_hosts, alarm.calls)

    def _race_data(self, alarm: Alarm) -> dict[str, Any]:
        excerpt = finding_text.side_by_side(alarm, is_whole=False)
        data: dict[str, Any] = {
            "calls": alarm.calls,
            "tables": alarm.tables,
            "replay": self._replay(alarm),
            "side_by_side": finding_text.side_by_side(alarm, is_whole=True),
            "telling": excerpt,  # Stored summaries have this key.
            "rows": list(finding_text.rows(alarm)),
        }
        if alarm.trial.incident is not None:
            data["incident"] = alarm.trial.incident.describe()
        return data

    def _difference_data(self, alarm: Alarm, text: str) -> dict[str, Any]:
        line = self.recorder.line_of(_location_of(alarm))
        return {"line": line, "measured": text, **self._race_data(alarm)}

    def _verdict(self, alarm: Alarm, known: KnownHarm | None) -> Verdict:
        is_harm = isinstance(alarm.kind, Harm)
        xfails = list(self._xfails(alarm)) if is_harm and not known else []
        return Verdict(
            Result.FAILED,
            finding_text.headline(alarm),
            evidence=[*finding_text.evidence(alarm), *xfails],
            data={**self._race_data(alarm), "xfails": xfails},
            kind=ResultKind.RACE,
            symptom=alarm.symptom,
        )

    def _harms(self) -> list[Alarm]:
        return [each for each in self.search.alarms if isinstance(each.kind, Harm)]

    def _xfails(self, finding: Alarm) -> Iterator[str]:
        """Yield the lines that accept a finding. Each certain harm of one cause has its own."""
        alike = (e for e in self._harms() if e.has_cause_of(finding) and e.kind is not finding.kind)
        certain = (each for each in alike if not each.is_undecided)
        others = {each.kind: each for each in certain if not each.acceptance(self.block.known)}
        others.pop(Harm.NOT_SERIAL, None)
        for each in (*others.values(), finding):
            yield f'xfail {each.kind} {finding_text.target(each)} "REASON"'

    def _advisories(self, findings: Sequence[Alarm]) -> Iterator[Alarm]:
        reported = list(findings)
        for alarm in sorted(self.search.alarms, key=lambda each: each.kind is Advisory.REMAINDER):
            if isinstance(alarm.kind, Advisory) and not any(map(alarm.has_cause_of, reported)):
                reported.append(alarm)
                yield alarm

    def _is_accepted(self, gap: Gap) -> bool:
        if gap.is_idle and self.config.declaration.idle_faults:
            return True
        return gap.is_accepted_by(self.block.rules)

    def _record_invariants(self) -> None:
        invariants = self.search.runner.invariants
        for location in (each.step.location for each in invariants.checks):
            held, undecided = invariants.held[location], invariants.undecided[location]
            measured = f"true after {plural(held, 'run')}"
            unchecked = f"not checked after {plural(undecided, 'run')}, because its read failed"
            if undecided >= held:
                verdict = Verdict(Result.INCONCLUSIVE, f"{measured}, and {unchecked}")
            else:
                remark = f"the invariant at {self.recorder.line_of(location)} was {unchecked}"
                verdict = Verdict(Result.PASSED, measured, remarks=[remark] if undecided else [])
            if location not in invariants.broken:
                self.recorder.record_expectation(location, TEXT, verdict)

    def _differences(self) -> Iterator[tuple[Alarm, str]]:
        """Yield the alarms that neither fail nor allow a pass, each with the reason."""
        undecided = [each for each in self.search.alarms if each.is_undecided]
        for alarm in self._undecided():
            yield alarm, finding_text.question(alarm, undecided)
        for alarm, known in findings_among(self.search.tally.unconfirmed, self.block.known):
            alike = (each for each in self._harms() if each.kind is alarm.kind)
            if known is None and not any(map(alarm.has_cause_of, alike)):
                text = (
                    f"a trial went wrong once and could not be repeated: {alarm.symptom} by "
                    f"{alarm.culprit.call.name}; try `{self._replay(alarm)}`"
                )
                yield alarm, text

    def _doubts(self) -> Iterator[str]:
        """Yield the other reasons why a pass would claim more than the trials have shown."""
        tally, session = self.search.tally, self.search.runner.session
        for number, failure in self.lost_stacks.items():
            if failure:
                yield f"the scenario failed on a further stack (see stack-{number}): {failure}"
        for job in session.job_finder.absent_jobs(session.entries.values()):
            yield (
                f"the job of {job.call} did not always change {job.table} within "
                f"{job.seconds:g} s: check that its worker runs, or correct the `expect job` line"
            )
        for worker in sorted(self.workers.late):
            yield (
                f"{worker} took over {LONGEST_START:g} s to open a connection, so its jobs may be "
                "untested: give its service a `ready` line, or a healthcheck in Compose"
            )
        statements = [*entry.statements for entry in session.writes]
        if statements and all(each.is_embedded for each in statements):
            idle = (e for e in self.block.incidents if not self.search.incidents.ends_service(e))
            if self.search.runner.observer.databases.servers and (fault := next(idle, None)):
                yield (
                    f"`{fault.describe()}` tests nothing, because the writes use only SQLite: "
                    "point the service at that server, or delete its incidents"
                )
        if not session.writes:
            yield (
                "no call of the block has changed a table that planc can read: "
                "add a write, or an SQL client that connects to the service's database"
            )
        elif not tally.done:
            selected = " and ".join(self.search.selection)
            yield f"no trial has run for {selected}" if selected else "no trial has run"
        elif self.block.incidents and not (tally.done[Method.INCIDENT] or self.search.selection):
            yield "no write has met an incident: write a longer time after `for`"
        elif tally.void > tally.done.total():
            yield "most trials tested nothing: if the service has a rate limit, turn it off"

    def _omissions(self, gaps: Sequence[Gap]) -> Iterator[str]:
        """Yield what was not tested, although no line of the plan is needed to accept that."""
        tally, session = self.search.tally, self.search.runner.session
        observer = self.search.runner.observer
        for place, entry in tally.without_limit.items():
            yield (
                f"{entry.call.name} kept lowering {place.table}.{place.column} and reached no "
                "limit, so overdrawing is not tested: begin with a smaller amount"
            )
        for call in (each.call for each in session.writes if each.is_stored_again):
            if call.has_idempotency_key:
                yield (
                    f"not tested: the idempotency key of {call.name}; two calls in a row are both "
                    "stored, which no trial counts as harm: to forbid it, send the call twice "
                    "in another scenario, and `expect` equal results"
                )
        reads = (each.call.name for each in session.reads if each.call.may_write)
        if idle := [name for name in reads if all(gap.call != name for gap in gaps)]:
            yield f"taken for reads, because they changed no record: {some_names(idle)}"
        if timed := sorted(map(_timed_text, observer.relevance.timed)):
            yield f"not tested: what a timer or an unknown job does to {some_names(timed)}"
        if silent := sorted(self.workers.silent):
            yield f"not tested: any jobs of {some_names(silent)}, which opened no connection"
        yield from observer.watch.blind_spots if observer.watch else ()

    def _routine_notes(self) -> Iterator[str]:
        """Yield how the trials were run and compared. Only the report and `-v` show that."""
        tally, session = self.search.tally, self.search.runner.session
        observer = self.search.runner.observer
        if folders := [f"stack-{each}" for each in sorted(self.of_further_stacks)]:
            yield f"further stacks ran some of the trials; their logs are in {', '.join(folders)}"
        for number in self.lost_stacks:
            yield f"the trials of stack-{number} were repeated, because it ended without a pass"
        # A hunt counts them itself.
        if tally.left_out and self.config.options.overlap_seconds is None:
            total = plural(tally.left_out + tally.done.total() + tally.void, "trial")
            yield f"left out: the last {tally.left_out} of {total}; `planc hunt` runs them"
        yield from observer.databases.unread
        if prompt := sorted(session.job_finder.unfollowed):
            yield f"no job was awaited, because the last run showed none: {some_names(prompt)}"
        if spared := " and ".join(sorted(set(tally.spared))):
            yield f"only some writes met {spared}; `planc hunt` tries the others"
        unused = (e for e in tally.listed if e.result == NOT_NEEDED)
        if needless := [f"{each.calls} under `{each.schedule}`" for each in unused]:
            yield f"not needed, because they could show nothing new: {some_names(needless)}"
        if tally.void:
            yield f"{plural(tally.void, 'trial')} tested nothing: no call was held or accepted"
        for reason in dict.fromkeys(tally.unreached_limits.values()):
            names = [e.call.name for e, own in tally.unreached_limits.items() if own == reason]
            yield f"not tried at a limit, because {reason}: {some_names(names)}"
        if gets := [each.call.name for each in session.entries.values() if each.keeps_books]:
            yield f"taken for reads, as the plan allows their {BOOKKEEPING}: {some_names(gets)}"
        for alarm in (*tally.allowed, *filter(self._is_allowed, self.search.alarms)):
            yield f"the plan allows {alarm.kind} {finding_text.target(alarm)}"
        if fresh := [each.call.name for each in session.writes if each.needs_fresh_records]:
            cause = session.restore_obstacle or "they behave differently after a restore"
            yield f"tried on fresh records ({cause}): {some_names(fresh)}"
        if session.skipped:
            yield f"only sent in order, as the plan allows: {some_names(sorted(session.skipped))}"
        if tally.apart:
            yield f"not paired, because they work in no common state: {some_names(tally.apart)}"
        if omitted := sorted(observer.relevance.omitted):
            yield f"taken for logs or sessions, unless a read shows harm: {some_names(omitted)}"
        if periodic := sorted(map(_timed_text, observer.effects.periodic)):
            yield f"not compared, because they also arrive without a call: {some_names(periodic)}"
        if refused := [each.call.name for each in self.missed_jobs.refused]:
            calls = some_names(refused)
            yield f"refused after the trials, so not checked for a late worker: {calls}"
        if shared := sorted(observer.relevance.timer_rows):
            yield f"not compared: the rows that a timer adds to {some_names(shared)}"
        if early := [each.call.name for each in session.before_jobs]:
            yield f"refused after the last write's job, so sent without it: {some_names(early)}"
        if broken := [each.call.name for each in session.broken_in_order]:
            calls = some_names(broken)
            yield f"got a server error in order, and worked at another attempt: {calls}"
        if random := observer.relevance.random_columns:
            yield f"not compared, because they differ between equal runs: {some_names(random)}"


def _explored(verdict: Verdict, tally: Tally, broken: Collection[tuple[str, str]] = ()) -> Explored:
    def trials(kind: Excuse) -> tuple[DifferentTrial, ...]:
        return tuple(
            DifferentTrial(e.call, (*e.tables,)) for e in tally.excused if e.excuse is kind
        )

    repeated = tuple(entry.call.name for entry in tally.one_job_at_a_time)
    different = trials(Excuse.OTHER_REQUESTS), trials(Excuse.BOOKKEEPING)
    return Explored(verdict, *different, repeated, tuple(sorted(broken)), (*tally.behind_mutex,))


def _with_evidence(alarms: Sequence[Alarm]) -> list[dict[str, object]]:
    return [
        {"headline": finding_text.headline(each), "evidence": finding_text.evidence(each)}
        for each in alarms
    ]


def _advisory_line(alarm: Alarm) -> str:
    line = f"expect no {ADVISORY} {finding_text.target(alarm)}"
    return f"advisory: {finding_text.headline(alarm)}; to fail on it, write: {line}"


def _location_of(alarm: Alarm) -> SourceLocation:
    return alarm.kind.location if isinstance(alarm.kind, Violation) else alarm.culprit.location


def _timed_text(place: Place) -> str:
    if place.aspect is Aspect.SENT:
        return f"{place.column} of {place.table}"
    if place.aspect is not Aspect.CELL:
        return f"the {'new' if place.aspect is Aspect.ADDED else 'deleted'} rows of {place.table}"
    column = f"{place.table}.{place.column}"
    return f"{column} where {place.row}" if place.row else column


def _gap_texts(gaps: Sequence[Gap], *, with_line: bool) -> Iterator[str]:
    if with_line and (first := next((each for each in gaps if each.is_refused), None)):
        # The other gaps may follow from this one, and an `allow` line would only hide its cause.
        yield f"not tested: {first.call}, because {first.reason}"
        if others := {each.call for each in gaps} - {first.call}:
            yield f"{plural(len(others), 'other call')} went untested too, perhaps as a result"
        return
    for reason in dict.fromkeys(each.reason for each in gaps):
        names = list(dict.fromkeys(e.call for e in gaps if e.reason == reason))
        text = f"not tested: {', '.join(names)}, because {reason}"
        target = next(each for each in gaps if each.reason == reason).target
        line = f'`allow {UNTESTED} {target} "REASON"` in the block accepts that'
        yield f"{text} ({line})" if with_line else text
