"""Completion of a run's summary with its verdict, the explanation and the facts of the run."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import inf

from planc_runtime.checkers.log_patterns import WINDOW_MARGIN, Log
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys
from planc_runtime.engine.clients.second_logins import SecondLogins
from planc_runtime.engine.explain.http_warnings import status_remarks
from planc_runtime.engine.judge.idle_faults import ineffective_faults
from planc_runtime.engine.judge.rejected_load import rejected_workloads
from planc_runtime.engine.loads.operation_proof import OperationProof
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.claims import Strength
from planc_runtime.engine.record.entries import Closed, Stopped
from planc_runtime.engine.record.recovery import Restarted
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.fact_collector import FactCollector, lag_p99
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.summary.builder import summarize
from planc_runtime.engine.summary.load_errors import (
    count_errors,
    count_turned_away,
    failed_commands,
)
from planc_runtime.engine.summary.verdict_text import refusal
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.log_timestamps import LogSizes, read_log_times
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.backend import (
    HasRemarks,
    HasWeakerModes,
    InterceptsFileCalls,
    IsolatesFiles,
    ReportsBreakage,
    ReportsUnsupported,
)
from planc_runtime.interfaces.external_nodes import HasOtherLogs, PodNode
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.results.part_verdicts import judge_parts
from planc_runtime.results.summary import (
    ExpectationSummary,
    NodeSummary,
    OmissionSummary,
    Reason,
    ScenarioSummary,
    ScenarioVerdict,
    StatementSummary,
    WorkloadSummary,
)
from planc_runtime.results.verdict_rule import JUDGED, Ending
from planc_runtime.workloads import LoadStats
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.result_kinds import NODE, ResultKind
lazy from planc_runtime.checkers.logged_errors import summarize_errors
lazy from planc_runtime.engine.evidence.lost_answers import discount_unsent_requests
lazy from planc_runtime.engine.explain.expected_exits import describe_expected_exits
lazy from planc_runtime.engine.explain.story_details import Period, StoryDetails
lazy from planc_runtime.engine.explain.violation_log_lines import lines_near
lazy from planc_runtime.engine.nodes.start_report import describe_early_exit
lazy from planc_runtime.engine.summary.early_endings import record_skip
lazy from planc_runtime.engine.summary.leftover_data import began_with_data
lazy from planc_runtime.engine.watches.replaced_pods import untested_replacements
lazy from planc_runtime.results.damage import damage_of
lazy from planc_runtime.results.failure_text import LISTED, failure_text
lazy from planc_runtime.results.reported_stories import by_statement, failures_of

_EXPLAINED = 3
"""The number of violations for which the logs are searched."""
_START_SECONDS = 5.0
"""The age up to which a program that exits is described as one that did not start."""


@dataclass(frozen=True, slots=True)
class ScenarioOutcome:
    """Builder of the verdict and the summary at the end of a run."""

    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    exits: UnexpectedExits
    observer: Observer
    fact_collector: FactCollector
    absent_keys: AbsentKeys
    second_logins: SecondLogins
    clients: ClientFactory
    proof: OperationProof

    def conclude(self, restarted: Sequence[Restarted] = ()) -> None:
        """Close the record, and give the summary its verdict with the explanation."""
        summary, run_results = self.recorder.summary, self.recorder.run_results
        if run_results.ending is not Ending.INTERRUPTED and (void := self._ending_of_backend()):
            run_results.append(void)
            self.recorder.accounts.context.clear()
            return self.summarize()
        self.observer.check_exits()
        if not run_results.can_conclude:
            if run_results.ending is Ending.ERROR:
                run_results.remark(*self._hindrances())
            return self.summarize()
        if run_results.ending is Ending.UNSUPPORTED:
            run_results.remark(f"the rest was skipped: {run_results.because}")
            summary.skip = None
        if any(each.sides for each in self.faults.all if each.kind not in HEALED_BY_START):
            discount_unsent_requests(self.faults, self.oplog, self.phases)
        self.fact_collector.current()
        run_results.append(self._closing(restarted))
        self.summarize()
        judge_parts(summary)
        self._explain()
        return self.summarize()

    def summarize(self) -> None:
        summarize(self.recorder.summary, self.recorder.run_results, self.recorder.notes.accounts)

    def _ending_of_backend(self) -> Stopped | None:
        """Return the ending if the backend has made the results void."""
        world = self.topology.world
        if isinstance(world, ReportsBreakage) and (lost := world.broken):
            # Nodes that were lost with the backend have not failed.
            return Stopped(Ending.ERROR, lost)
        if isinstance(world, ReportsUnsupported) and world.refused:
            because = refusal(world.refused[0])
            record_skip(self.recorder.summary, self.recorder.run_results, world.refused[0], because)
            return Stopped(Ending.REFUSED, because)
        return None

    def _closing(self, restarted: Sequence[Restarted]) -> Closed:
        notes, line_of = self.recorder.notes, self.recorder.line_of
        of_faults = dict.fromkeys(each.record.line for each in self.faults.all)
        return Closed(
            exits=tuple(each.observed() for each in self.exits.all),
            served_calls=self.fact_collector.served_calls() if self.phases.workloads else (),
            omissions=tuple(
                Reason(kind=ResultKind.NOT_EXECUTED, line=line_of(each.location), text=each.reason)
                for each in self.recorder.pending.omitted()
            ),
            keys_never_found=tuple(self.absent_keys.inconclusive_reasons()),
            unproven=tuple(self.proof.reasons()),
            untested_logins=tuple(self.second_logins.reasons()),
            restarted=tuple(restarted),
            untested_pods=tuple(self._untested_replacements()),
            never_worked=bool(notes.never_worked),
            is_partial=notes.is_partial,
            invariants=tuple(k for k, each in notes.claims.items() if each is Strength.INVARIANT),
            first_claims=tuple((each, notes.results_before.get(each, 0)) for each in of_faults),
            hindrances=self._hindrances(),
        )

    def _hindrances(self) -> tuple[str, ...]:
        run_results, world = self.recorder.run_results, self.topology.world
        is_clean = run_results.ending is Ending.UNDECIDED and not self.exits.all
        if is_clean and all(each.result is Result.PASSED for each in run_results.findings):
            return ()
        return tuple(world.hindrances()) if isinstance(world, IsolatesFiles) else ()

    def _untested_replacements(self) -> Iterable[Reason]:
        if not any(isinstance(each.node, PodNode) for each in self.topology.nodes()):
            return ()
        return untested_replacements(self.topology, self.oplog, self.phases, self.faults)

    def _explain(self) -> None:
        """Add the exits, faults, probes and log lines that help to understand the verdict."""
        summary, context = self.recorder.summary, self.recorder.accounts.context
        if summary.verdict in JUDGED and summary.verdict is not ScenarioVerdict.PASSED:
            self._tell_stories()
        self._mention_idle_faults()
        self._mention_rejected_load()
        if summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.INCONCLUSIVE):
            for node in (each for each in self.topology.nodes() if each.failed_probe):
                context.append(f"{node.display_name} was not ready: {node.failed_probe}")
            self._mention_failed_start()

    def _mention_failed_start(self) -> None:
        """Describe the first start that ended in an exit. No probe may have waited for it."""
        nodes = {each.display_name: each for each in self.topology.nodes() if not each.running}
        for each in self.exits.all:
            is_early = each.started is not None and each.at - each.started < _START_SECONDS
            if is_early and not each.cause and each.node in nodes:
                self.recorder.accounts.context.extend(describe_early_exit(nodes[each.node]))
                return

    def _tell_stories(self) -> None:
        """Add the story of each result that decides the verdict, and all that the nodes logged."""
        summary, folder = self.recorder.summary, self.config.folder
        # Beside a failure, an undecided check needs no logs.
        found = failures_of(summary)
        failed = [each for each in found if each.result is found[0].result]
        times = read_log_times(folder)
        logs = [
            Log(node.display_name, node.save_log(), times.get(node.log_path.name, LogSizes()))
            for node in self.topology.nodes()
        ]
        ready = self.phases.ready_at
        since = min((each.record.start for each in self.faults.all), default=ready)
        errors = self.config.errors.ranked(self._settled_at)
        got_errors = any(e.examples for e in failed) or not all(e.is_routine for e in errors)

        def logged_errors(some: Sequence[Log], period: Period | None) -> list[str]:
            return summarize_errors(
                some,
                self.config.root,
                ready=round(ready, 6),
                since=since,
                healed=self._settled_at,
                any_line=got_errors and bool(self.faults.all),
                accepted=self.oplog.server_errors.accepted([*e.examples for e in failed]),
                unaccepted=self.oplog.server_errors.unaccepted,
                period=period,
            )

        faults, periods = [each.record for each in self.faults.all], []
        details = StoryDetails(
            self.config,
            self.topology,
            self.oplog,
            self.phases,
            self.clients,
            faults,
            logs,
            logged_errors,
        )
        accounts, findings = self.recorder.notes.accounts, self.recorder.run_results.findings
        number_of = {
            id(e): each.number for e, each in zip(summary.expectations, findings, strict=True)
        }
        numbers = [number_of[id(each)] for each in failed]
        firsts = [first for first, *_ in by_statement(failed)]
        worst = {id(e) for e in sorted(firsts, key=lambda each: damage_of(each).rank)[:LISTED]}
        first_ones = [number_of[id(each)] for each in firsts if id(each) in worst]

        def reported(wanted: Sequence[int]) -> list[ExpectationSummary]:
            """Return some failures with the accounts so far, on which the next ones build."""
            self.summarize()
            results = {
                e.number: each for e, each in zip(findings, summary.expectations, strict=True)
            }
            return [results[number] for number in wanted]

        for number, first in zip(first_ones, reported(first_ones), strict=True):
            if onset := details.onset(first):
                accounts.periods[number] = onset
        for number, first in zip(first_ones, reported(first_ones), strict=True):
            story = accounts.stories[number] = details.story(first)
            has_operation = story.witness or story.exchanges
            periods.append(details.period(first, story) if has_operation else (0.0, inf))
        accounts.credentials = details.credentials(reported(numbers))
        failed = reported(numbers)
        self._mention_expected_exits(periods or [(0.0, inf)])
        if failed and all(each.kind is ResultKind.RACE for each in failed):
            return  # The errors in the logs are those of all the other trials.
        accounts.description.logged = logged_errors(logs, None)
        if not failed and errors and (began := errors[0].first) is not None:
            period = 0.0, began + WINDOW_MARGIN
            accounts.description.logged_with_error = logged_errors(logs, period)
        operations = self.oplog.history.operations
        pairs = zip(numbers, failed, strict=True)
        in_logs = [(n, each) for n, each in pairs if each.kind is not ResultKind.UNEXPECTED_EXIT]
        for number, failure in in_logs[:_EXPLAINED]:
            lines = lines_near(failure, operations, logs, faults, self.phases.now())
            accounts.log_lines[number] = lines

    @property
    def _settled_at(self) -> float:
        """The time after which an error has outlasted the faults."""
        ends = (each.record.end or each.record.start for each in self.faults.all)
        return max(ends, default=-inf) + WINDOW_MARGIN

    def _mention_expected_exits(self, periods: Sequence[tuple[float, float]]) -> None:
        """List the exits that the plan caused or allowed, if they are near a failure or final."""
        summary = self.recorder.summary
        down = {each.display_name for each in self.topology.nodes() if not each.running}
        looping = {e.data[NODE] for e in summary.expectations if e.kind is ResultKind.CRASH_LOOP}
        if summary.verdict is ScenarioVerdict.INCONCLUSIVE and self.recorder.notes.explorations:
            periods = ()  # Nodes exit in many trials, which need not be the undecided ones.
        exits = [
            each
            for each in self.exits.all
            # The story of a crash loop has the exits of one node.
            if {each.node} != looping
            if each.node in down or any(start <= each.at <= end for start, end in periods)
        ]
        if summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.INCONCLUSIVE):
            self.recorder.accounts.context.extend(
                describe_expected_exits(exits, failure_text(summary))
            )

    def _mention_idle_faults(self) -> None:
        """Name the faults that the plan allows to be idle."""
        run_results, description = self.recorder.run_results, self.recorder.description
        if self.config.declaration.idle_faults:
            description.idle_faults = [
                StatementSummary(line=each.line, text=each.name)
                for each in ineffective_faults(run_results.record.faults)
            ]
            idle = ", ".join(f"`{each.text}`" for each in description.idle_faults)
            if idle and all(
                e.kind is not ResultKind.FAULT_WITHOUT_EFFECT for e in run_results.reasons
            ):
                run_results.remark(f"no effect, as allowed: {idle}", leads=True)

    def _mention_rejected_load(self) -> None:
        """Name the responses of a workload without any success, unless the verdict does."""
        summary = self.recorder.summary
        if self.recorder.notes.never_worked:
            return
        rejected = rejected_workloads(self.recorder.run_results.record)
        described = [*rejected, *self.proof.descriptions()]
        self.recorder.run_results.remark(
            *(e for e in described if e not in summary.because), leads=True
        )

    def fill_in(self) -> None:
        """Complete the summary with the run's duration, faults, workloads and nodes."""
        run_results, description = self.recorder.run_results, self.recorder.description
        self.recorder.notes.turned_away = count_turned_away(self.oplog, self.phases, self.faults)
        self.recorder.notes.errors = count_errors(self.oplog, self.faults)
        if self.topology.world.real_time and not self.topology.key_suffix:
            self.recorder.notes.began_with_data = began_with_data(self.oplog.history)
        run_results.remark(*self.recorder.notes.remarks)
        description.errors = self.config.errors.ranked(self._settled_at)
        description.duration = self.phases.now()
        description.faults = [error.record for error in self.faults.all]
        description.killed_nodes = [
            e.display_name for e in self.topology.nodes() if e.had_forced_stop
        ]
        description.exits = [each.summary() for each in self.exits.all]
        for workload in dict.fromkeys(self.phases.workloads):
            run_results.remark(*status_remarks(workload, self.oplog.history.operations))
            run_results.remark(*failed_commands(workload, self.oplog.history.operations))
        for answers in self.absent_keys.passed_over():
            self.recorder.run_results.append(answers)
        for sessions in self.second_logins.rejected_sessions():
            self.recorder.run_results.append(sessions)
        self.recorder.run_results.append(self.recorder.notes.comparable())
        run_results.remark(*self.second_logins.remarks(had_faults=bool(description.faults)))
        if isinstance(self.topology.world, HasRemarks):
            run_results.remark(*self.topology.world.remarks)
        world, has_passed = (
            self.topology.world,
            self.recorder.summary.verdict is ScenarioVerdict.PASSED,
        )
        if isinstance(world, InterceptsFileCalls) and _signal_may_explain(self.recorder.summary):
            self.recorder.notes.interruption = world.interruption
        if not has_passed and isinstance(world, HasWeakerModes) and (weakness := world.weakness()):
            run_results.remark(weakness, leads=True)
        description.not_executed = [
            OmissionSummary(
                line=str(self.config.line(entry.location)), text=entry.text, reason=entry.reason
            )
            for entry in self.recorder.pending.omitted()
        ]
        loads = [*block.loads for block in self.phases.blocks]
        description.workloads = [_workload(load) for load in loads]
        description.nodes = [
            NodeSummary(
                name=node.display_name,
                service=node.service.name,
                address=node.placement.address,
                log=f"logs/{node.save_log().name}",
            )
            for node in self.topology.nodes()
        ]
        if isinstance(world := self.topology.world, HasOtherLogs):
            logs = world.other_logs
            description.other_logs = [
                NodeSummary(name=e.name, log=f"logs/{e.path.name}") for e in logs
            ]
        self.summarize()


def _workload(load: LoadStats) -> WorkloadSummary:
    seconds = load.seconds or 1.0
    return WorkloadSummary(
        name=load.name,
        offered=load.offered / seconds if load.open_loop else None,
        reached=load.sent / seconds,
        operations=sum(load.outcomes.values()),
        ok=load.outcomes[Outcome.OK],
        fail=load.outcomes[Outcome.FAIL],
        unknown=load.outcomes[Outcome.UNKNOWN],
        unsent=load.given_up,
        send_lag_p99=lag_p99(load),
    )


def _signal_may_explain(summary: ScenarioSummary) -> bool:
    """A race has recurred at the same statement, which no stray signal explains."""
    results = (Result.FAILED, Result.XFAILED)
    kinds = {each.kind for each in summary.expectations if each.result in results}
    return summary.verdict is not ScenarioVerdict.PASSED and kinds != {ResultKind.RACE}
