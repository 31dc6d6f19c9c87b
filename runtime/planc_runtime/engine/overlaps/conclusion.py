"""The results of an `explore together`: one for each finding, and one for what it has tried."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.engine import replay_command
from planc_runtime.engine.overlaps import finding_text
from planc_runtime.engine.overlaps.search import Search
from planc_runtime.engine.overlaps.trials import Advisory, Alarm, Method, findings_among
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.overlaps import ExploreTogether, KnownHarm
from planc_vocabulary.overlaps import Harm
from planc_vocabulary.result_kinds import ResultKind, Routine

TEXT = "explore together"
_METHODS = {
    Method.HOLD: "with one call held",
    Method.NO_HOLD: "without a hold",
    Method.LOST_ANSWER: "with a lost answer",
    Method.CRASH: "between two commits",
}
_LISTED = 6


@dataclass(frozen=True, slots=True)
class Conclusion:
    config: ScenarioConfig
    recorder: Recorder
    block: ExploreTogether
    search: Search

    def announce_findings(self) -> None:
        # A later alarm may show that an `xfail` line covers an earlier one.
        for alarm, _ in () if self.block.known else self._findings():
            self.recorder.announce(alarm.culprit.location, TEXT, finding_text.headline(alarm))

    def record_findings(self) -> None:
        findings = self._findings()
        for alarm, known in findings:
            location = known.location if known else alarm.culprit.location
            self.recorder.record_expectation(location, TEXT, self._verdict(alarm, known))
        if len(new := [alarm for alarm, known in findings if known is None]) == 1:
            self.recorder.summary.replay = self._replay(new[0])

    def record(self, *, is_dry: bool) -> None:
        self.record_findings()
        findings = self._findings()
        has_failed = any(known is None for _, known in findings)
        tally, doubts = self.search.tally, list(self._doubts())
        gaps = [*self._idle_parts(), *doubts]
        remarks = [*self._advisories([alarm for alarm, _ in findings]), *self._omissions()]
        for known in self.block.known:
            if self.search.selection or any(known is each for _, each in findings):
                continue
            if gaps or tally.left_out or tally.void or not tally.done[Method.HOLD]:
                remarks.append(f"the known {known.harm} by {known.call} did not show in this run")
            else:
                verdict = Verdict(Result.PASSED, "no trial has shown it")
                self.recorder.record_expectation(known.location, TEXT, verdict)
        kinds = (f"{tally.done[e]:,} {text}" for e, text in _METHODS.items() if tally.done[e])
        measured = f"{plural(tally.done.total(), 'trial')}: {', '.join(kinds)}".removesuffix(": ")
        is_allowed = self.config.declaration.idle_faults and (is_dry or (tally.done and not doubts))
        data = {"trials": tally.done.total(), "trials_left": tally.left_out}
        if gaps and not (is_allowed or has_failed):
            verdict = Verdict(Result.INCONCLUSIVE, "; ".join(gaps), data=data, remarks=remarks)
        else:
            remarks = [Routine(f"`{TEXT}` ran {measured}"), *gaps, *remarks]
            verdict = Verdict(Result.PASSED, measured, data=data, remarks=remarks)
        self.recorder.record_expectation(self.block.location, TEXT, verdict)

    def _findings(self) -> list[tuple[Alarm, KnownHarm | None]]:
        return findings_among(self.search.alarms, self.block.known)

    def _replay(self, alarm: Alarm) -> str:
        options, summary = self.config.options, self.recorder.summary
        return replay_command.command(summary, options.stretch, options.allow_hosts, alarm.calls)

    def _verdict(self, alarm: Alarm, known: KnownHarm | None) -> Verdict:
        telling = finding_text.side_by_side(alarm, is_whole=False)
        rows = list(finding_text.rows(alarm))
        xfails = [] if known else list(self._xfails(alarm))
        data = {
            "calls": alarm.calls,
            "tables": alarm.tables,
            "replay": self._replay(alarm),
            "side_by_side": finding_text.side_by_side(alarm, is_whole=True),
            "telling": telling,
            "rows": rows,
            "xfails": xfails,
        }
        return Verdict(
            Result.FAILED,
            finding_text.headline(alarm),
            evidence=[*finding_text.in_order(telling), *rows, *xfails],
            data=data,
            kind=ResultKind.RACE,
            symptom=str(alarm.kind),
        )

    def _harms(self) -> list[Alarm]:
        return [each for each in self.search.alarms if isinstance(each.kind, Harm)]

    def _xfails(self, finding: Alarm) -> Iterator[str]:
        """Yield the lines that accept a finding. One cause can do several kinds of harm."""
        alike = (e for e in self._harms() if e.has_cause_of(finding) and e.kind is not finding.kind)
        others = {each.kind: each for each in alike if not each.acceptance(self.block.known)}
        for each in (*others.values(), finding):
            table = f" in {json.dumps(each.tables[0], ensure_ascii=False)}" if each.tables else ""
            yield f'xfail {each.kind} by {each.culprit.call.name}{table} "REASON"'

    def _advisories(self, findings: Sequence[Alarm]) -> Iterator[str]:
        reported = list(findings)
        for alarm in sorted(self.search.alarms, key=lambda each: each.kind is Advisory.REMAINDER):
            if isinstance(alarm.kind, Advisory) and not any(map(alarm.has_cause_of, reported)):
                reported.append(alarm)
                text = finding_text.headline(alarm)
                yield text if alarm.kind is Advisory.REMAINDER else f"advisory: {text}"
        if calls := self.search.tally.server_errors:
            yield (
                "got a server error or no response only in an overlap, without harm to the "
                f"tables: {_listed(calls)}"
            )

    def _idle_parts(self) -> Iterator[str]:
        """Yield what this service lets no run try. `allow idle-faults` makes these remarks."""
        tally = self.search.tally
        for cluster in sorted(tally.single_workers):
            yield (
                f"requests to {cluster} could not overlap, because it answered nothing while one "
                "was held, so no race is ruled out: start it with several workers or threads"
            )
        if names := [each.call.name for each in tally.unrepeatable]:
            yield (
                f"not tried, because they work neither after a restore nor on fresh records: "
                f"{_listed(names)}; create their records with `unique_number()` in the scenario"
            )

    def _doubts(self) -> Iterator[str]:
        """Yield the reasons why a pass would claim more than the trials have shown."""
        tally, session = self.search.tally, self.search.runner.session
        for alarm, known in findings_among(tally.unconfirmed, self.block.known):
            alike = (each for each in self._harms() if each.kind is alarm.kind)
            if known is None and not any(map(alarm.has_cause_of, alike)):
                yield (
                    f"a trial went wrong once and could not be repeated: {alarm.kind} by "
                    f"{alarm.culprit.call.name}; try `{self._replay(alarm)}`"
                )
        if not tally.has_first_round:
            yield f"the time ended before each write had overlapped once: write `{TEXT} for 5min`"
        if not session.writes:
            yield (
                "no call of the block has changed a table that planc can read: "
                "add a write, or an SQL client that connects to the service's database"
            )
        elif not tally.done and not (tally.unrepeatable or tally.single_workers):
            selected = " and ".join(self.search.selection)
            yield f"no trial has run for {selected}" if selected else "no trial has run"
        elif tally.void > tally.done.total():
            yield "most trials tested nothing: if the service has a rate limit, turn it off"

    def _omissions(self) -> Iterator[str]:
        tally, session = self.search.tally, self.search.runner.session
        observer = self.search.runner.observer
        # A hunt counts them itself.
        if tally.left_out and self.config.options.overlap_seconds is None:
            total = plural(tally.left_out + tally.done.total() + tally.void, "trial")
            yield f"left out for lack of time: {tally.left_out} of {total}; `planc hunt` runs them"
        if tally.void:
            yield f"{plural(tally.void, 'trial')} tested nothing: no call was held or accepted"
        if tally.behind_mutex:
            yield (
                f"in {plural(tally.behind_mutex, 'trial')}, the service made the second call wait; "
                "a lock of one process or one session does not stop other replicas or users"
            )
        if unseen := [each.call.name for each in session.writes if not each.statements]:
            yield f"not held or stopped half-way, because planc saw no SQL: {_listed(unseen)}"
        if fresh := [each.call.name for each in session.writes if each.needs_fresh_records]:
            cause = observer.databases.restore_obstacle or "they behave differently after a restore"
            yield f"tried on fresh records ({cause}): {_listed(fresh)}"
        if idle := [each.call.name for each in session.reads if not each.call.is_declared_read]:
            yield f"taken for reads, because they changed no table: {_listed(idle)}"
        if tally.apart:
            yield f"not paired, because they work in no common state: {_listed(tally.apart)}"
        if omitted := sorted(observer.relevance.omitted):
            yield f"not compared, as logs, sessions or counters of reads: {_listed(omitted)}"
        if random := observer.relevance.random_columns:
            yield f"not compared, because they differ between equal runs: {_listed(random)}"
        yield from observer.databases.unread
        yield from observer.watch.blind_spots if observer.watch else ()


def _listed(names: Sequence[str]) -> str:
    names = list(dict.fromkeys(names))
    more = f" and {len(names) - _LISTED} more" if len(names) > _LISTED else ""
    return ", ".join(names[:_LISTED]) + more
