"""Collector of the reasons why a run is inconclusive although no expectation failed."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import chain
from math import inf
from operator import attrgetter

from planc_runtime.engine.clients.not_found_tracker import AbsentKeys
from planc_runtime.engine.evidence.lost_answers import discount_unsent_requests
from planc_runtime.engine.explain.http_warnings import undecodable_bodies
from planc_runtime.engine.judge.overload_correction import OverloadCheck, rate_shortfall
from planc_runtime.engine.judge.rejected_load import RejectedLoad
from planc_runtime.engine.overload.detector import OVERLOAD_SHARE
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import BlockRecord, RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Concern
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import SERVED, UNANSWERED, ReplyClass
from planc_runtime.plan.actions import Fault
from planc_runtime.results.summary import FaultSummary, Reason
from planc_runtime.workloads import LoadStats
from planc_vocabulary.excuses import UNREAD_CLOCK, Excused
from planc_vocabulary.faults import CLOCK_SHIFTS
from planc_vocabulary.implied_checks import FAULTS_WORK, LOAD_IS_ON_TIME, LOAD_IS_SERVED, Has
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_facts import Feature

MAX_LAG = 0.1
"""The tolerated lag of the load generator, in seconds at the 99th percentile."""
MAX_LAG_FOR_SAFETY = 1.0
"""The tolerated lag in a scenario without service-level expectations.

Safety is checked by actual rather than scheduled times, so the load only has to overlap the faults.
"""


@dataclass(frozen=True, slots=True)
class InconclusiveReasons:
    """Collector of the reasons that concern the run as a whole."""

    config: ScenarioConfig
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    absent_keys: AbsentKeys
    overload_check: OverloadCheck

    @property
    def rejected_load(self) -> RejectedLoad:
        return RejectedLoad(self.oplog, self.phases, self.faults)

    def reasons(self) -> Iterator[Reason]:
        """Yield each reason why a pass would not be trustworthy."""
        yield from self._omissions()
        if not self.recorder.notes.is_partial:
            yield from self._nothing_evaluated()
        has_load = any(block.loads for block in self.phases.blocks)
        has = Has.LOAD.given(has_load) | Has.FAULT.given(self.faults.all)
        if FAULTS_WORK.applies(has):
            yield from self.fault_reasons()
        if LOAD_IS_SERVED.applies(has):
            yield from self._unanswered_workloads()
        # A function of the plan that reads the history may expect every request to be refused.
        is_judged = {Feature.HISTORY, Feature.PYTHON} <= self.config.declaration.facts.features
        if not is_judged and self.rejected_load.tested_nothing(self.recorder.summary.expectations):
            for text in self.rejected_load.descriptions():
                yield Reason(kind=ResultKind.WORKLOAD_REJECTED, text=text)
        yield from self._missing_columns()
        for text in self.absent_keys.inconclusive_reasons():
            yield Reason(kind=ResultKind.KEY_NEVER_FOUND, text=text)
        for text in undecodable_bodies(self.recorder, self.oplog, self.phases):
            yield Reason(kind=ResultKind.UNDECODABLE, text=text)
        if LOAD_IS_ON_TIME.applies(has):
            yield from self.slow_generators(
                [block for block in self.phases.blocks if not block.lag_checked]
            )
        yield from self._idle_faults()
        if doubt := self.config.strategy.doubt_of_pass:
            yield Reason(kind=ResultKind.UNCONFIRMED_FINDING, text=doubt)

    def fault_reasons(self) -> Iterator[Reason]:
        """Yield a reason for each statement whose faults were not applied, or had no effect."""
        for record in self.missed_faults():
            text = f"`{record.name}` was {record.hold.value}: {record.proof}"
            yield Reason(kind=ResultKind.FAULT_NOT_APPLIED, line=record.line, text=text)
        discount_unsent_requests(self.faults, self.oplog, self.phases)
        if not self._allows_idle_faults():
            for record in self.ineffective_faults():
                text = f"`{record.name}` had no effect: {record.effect}"
                yield Reason(kind=ResultKind.FAULT_WITHOUT_EFFECT, line=record.line, text=text)

    def _omissions(self) -> Iterator[Reason]:
        """Yield a reason for each statement that was not executed, or only in part."""
        for entry in self.recorder.pending.omitted():
            line = str(self.config.line(entry.location))
            yield Reason(kind=ResultKind.NOT_EXECUTED, line=line, text=entry.reason)

    def _nothing_evaluated(self) -> Iterator[Reason]:
        """Yield a reason if the scenario has expectations but branched around all of them."""
        explained = self.recorder.summary.expectations or self.recorder.pending.omitted()
        if not explained and Feature.EXPECTATION in self.config.declaration.facts.features:
            yield Reason(
                kind=ResultKind.NOTHING_EVALUATED,
                text="no expectation was evaluated: each one is in a branch that was not taken; "
                "make the scenario reach one, or add an expectation outside the branches",
            )

    def missed_faults(self) -> Iterator[FaultSummary]:
        """Yield the first fault of each statement none of whose faults is known to be applied."""
        for faults in self._by_statement():
            if all(fault.record.hold is not InjectionStatus.INSTALLED for fault in faults):
                yield faults[0].record

    def _allows_idle_faults(self) -> bool:
        """Return whether the plan's `allow idle-faults` applies.

        If all faults were idle and the scenario expects nothing, a pass would rest on nothing.
        """
        if not self.config.declaration.idle_faults:
            return False
        expects = any(e.concern is not Concern.STEP for e in self.recorder.summary.expectations)
        return expects or len(list(self.ineffective_faults())) < len(list(self._by_statement()))

    def ineffective_faults(self) -> Iterator[FaultSummary]:
        """Yield the first fault of each statement whose faults were applied but had no effect.

        One fault of the statement that had an effect, or whose effect is unknown, is enough.
        """
        return (each for each in self._without_effect() if each.kind not in CLOCK_SHIFTS)

    def unread_clocks(self) -> Iterator[Excused]:
        for each in self._without_effect():
            if each.kind in CLOCK_SHIFTS:
                yield UNREAD_CLOCK.used(1, line=each.line, fault=each.name)

    def _without_effect(self) -> Iterator[FaultSummary]:
        for faults in self._by_statement():
            applied = [
                each.record for each in faults if each.record.hold is InjectionStatus.INSTALLED
            ]
            if applied and all(record.met == 0 for record in applied):
                yield applied[0]

    def _by_statement(self) -> Iterable[list[ActiveFault]]:
        statements: dict[object, list[ActiveFault]] = {}
        for fault in self.faults.all:
            key = (fault.record.line, fault.kind)
            statements.setdefault(key, []).append(fault)
        return statements.values()

    def _unanswered_workloads(self) -> Iterator[Reason]:
        for name in dict.fromkeys(
            load.name for block in self.phases.blocks for load in block.loads
        ):
            operations = [o for o in self.oplog.history if o.workload == name]
            if not operations:
                text = f"the workload {name} attempted no operation"
                yield Reason(kind=ResultKind.WORKLOAD_IDLE, text=text)
            elif all(o.reply_class in UNANSWERED and not self._met_trigger(o) for o in operations):
                sent = [o for o in operations if o.outcome is Outcome.UNKNOWN]
                if self._left_early(name, sent):
                    continue
                errors = ", ".join(sorted({o.error or o.outcome.value for o in operations}))
                text = (
                    f"no operation of the workload {name} got a response: {errors}"
                    if sent
                    else f"no operation of the workload {name} ever reached the system: {errors}"
                )
                yield Reason(kind=ResultKind.WORKLOAD_UNANSWERED, text=text)

    def _left_early(self, workload: str, sent: list[Operation]) -> bool:
        """Return whether a workload gave up on requests that the system can answer.

        The same operation must have got a response from the same node since. Otherwise a wrong port
        or a system that hangs would pass.
        """
        hang_ups = [each.record for each in self.faults.all if each.kind == "hang_up"]
        given_up = {
            (o.f, o.cluster, o.node): o.invoked
            for o in reversed(sent)
            if o.reply_class is ReplyClass.TIMEOUT
            or any(each.met and _overlaps(o, each.start, each.end or inf) for each in hang_ups)
        }
        clients = {each.name: each.client for each in self.phases.workloads}
        client = clients.get(workload)
        calls = (each for (owner, _), each in self.oplog.calls.items() if owner is client)
        loads = (o for o in self.oplog.history if clients.get(o.workload) is client)
        return any(
            o.reply_class in SERVED and o.invoked >= given_up.get((o.f, o.cluster, o.node), inf)
            for o in chain(loads, *calls)
        )

    def _triggered(self) -> list[FaultSummary]:
        return [
            each.record
            for each in self.faults.all
            if isinstance(each.statement, Fault) and each.statement.trigger is not None
            if each.record.hold is InjectionStatus.INSTALLED
        ]

    def _met_trigger(self, operation: Operation) -> bool:
        """Return whether a step triggered a fault while an operation was in flight."""
        return any(_overlaps(operation, each.start, each.start) for each in self._triggered())

    def _missing_columns(self) -> Iterator[Reason]:
        """Yield a reason if the plan reads a column that its query does not return."""
        loads = {each.name for each in self.phases.workloads if each.client.over == "sql"}
        if not loads:
            return
        for operation in self.oplog.history:
            if operation.workload in loads and operation.error_class is ReplyClass.MISSING_COLUMN:
                text = f"`{operation.f}` of the workload {operation.workload}: {operation.error}"
                yield Reason(kind=ResultKind.MISSING_COLUMN, text=text)
                return

    def slow_generators(self, blocks: Iterable[BlockRecord]) -> Iterator[Reason]:
        """Yield a reason for each load that planc was too slow to generate."""
        has_service_level = any(
            e.concern is Concern.SERVICE for e in self.recorder.summary.expectations
        )
        for load in (load for block in blocks for load in block.loads):
            lag, shortfall = lag_p99(load) or 0.0, rate_shortfall(load)
            details = (
                [f"it was {lag * 1000:.0f} ms late at the 99th percentile"] if lag > MAX_LAG else []
            )
            details += [f"it {shortfall}"] if shortfall else []
            overloaded = (
                bool(shortfall) and self.overload_check.overloaded_share(load.name) > OVERLOAD_SHARE
            )
            if lag > MAX_LAG_FOR_SAFETY or (has_service_level and (lag > MAX_LAG or overloaded)):
                yield Reason(
                    kind=ResultKind.OVERLOAD,
                    text=f"the load generator of {load.name} could not keep up: "
                    f"{', and '.join(details)}; "
                    "lower the workload's `rate` or `clients`, run fewer scenarios at once (`-n`), "
                    "or use a less busy host",
                )

    def _idle_faults(self) -> Iterator[Reason]:
        """Yield a reason for each fault under load during which no operation was attempted."""
        # A triggered fault has met its step, even if that came long after the last response.
        triggered = {(each.name, each.start) for each in self._triggered()}
        if self.config.is_aimed:
            # An aimed incident may follow its write, and names the writes that it has missed.
            triggered |= {(e.record.name, e.record.start) for e in self.faults.all if e.part_of}
        for window in self.faults.windows():
            block = self._block_at(window.start)
            if block is None or (window.name, window.start) in triggered:
                continue
            end = (window.end if window.end is not None else block.end) + SETTLE
            # The history is almost in order of invocation, so this operation usually decides it.
            operations = self.oplog.history.operations
            likely = bisect_left(operations, window.start, key=attrgetter("invoked"))
            candidates = chain(operations[likely : likely + 1], operations)
            if not any(_overlaps(o, window.start, end) for o in candidates):
                text = f"no operation was attempted during `{window.name}`"
                yield Reason(kind=ResultKind.FAULT_WITHOUT_LOAD, line=window.line, text=text)

    def _block_at(self, moment: float) -> BlockRecord | None:
        return next((b for b in self.phases.blocks if b.driven and b.start <= moment < b.end), None)


def lag_p99(load: LoadStats) -> float | None:
    """Return the 99th percentile of the generator's lag."""
    if not load.lags:
        return None
    return sorted(load.lags)[min(len(load.lags) - 1, int(len(load.lags) * 0.99))]


def _overlaps(operation: Operation, start: float, end: float) -> bool:
    last = end if operation.completed is None else operation.completed
    return operation.invoked <= end and last >= start
