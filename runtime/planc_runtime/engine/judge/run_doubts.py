"""The reasons why a run is inconclusive although no expectation failed."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain
from math import inf
from operator import attrgetter

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.idle_faults import are_idle_faults_allowed, fault_reasons
from planc_runtime.engine.judge.rejected_load import rejected_workloads, tested_nothing
from planc_runtime.engine.overload.detector import OVERLOAD_SHARE
from planc_runtime.engine.record.entries import Closed, ServedCall
from planc_runtime.engine.record.facts import BlockFacts, FaultFacts
from planc_runtime.engine.record.recovery import Restarted, restart_event
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Concern
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import SERVED, UNANSWERED, ReplyClass
from planc_runtime.results.story import WITHOUT_SERVICE
from planc_runtime.results.summary import Reason
from planc_vocabulary.implied_checks import FAULTS_WORK, LOAD_IS_ON_TIME, LOAD_IS_SERVED, Has
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.engine.judge.overload_correction import OverloadCheck

MAX_LAG = 0.1
"""The tolerated lag of the load generator, in seconds at the 99th percentile."""
MAX_LAG_FOR_SAFETY = 1.0
"""The tolerated lag in a scenario without service-level expectations.

Safety is checked by actual rather than scheduled times, so the load only has to overlap the faults.
"""


@dataclass(frozen=True, slots=True)
class RunDoubts:
    """The rules that concern the run as a whole."""

    record: RunRecord
    findings: Sequence[Finding]

    def reasons(self, closed: Closed) -> list[Reason]:
        """Return each reason why a pass would not be trustworthy."""
        if closed.never_worked:
            return []  # Whatever else is missing follows from that.
        found = list(self._of_run(closed))
        if WITHOUT_SERVICE.isdisjoint(each.kind for each in found):
            found += (Reason(kind=ResultKind.WORKLOAD_REJECTED, text=e) for e in closed.unproven)
        found += (*closed.untested_logins, *_unasked_nodes(closed.restarted), *closed.untested_pods)
        return list({(e.kind, str(e)): e for e in found}.values())

    def _of_run(self, closed: Closed) -> Iterator[Reason]:
        record, rules, faults = self.record, self.record.rules, self.record.faults
        yield from closed.omissions
        if rules.has_expectations and not (closed.is_partial or self.findings or closed.omissions):
            yield Reason(
                kind=ResultKind.NOTHING_EVALUATED,
                text="no expectation was evaluated: each one is in a branch that was not taken; "
                "make the scenario reach one, or add an expectation outside the branches",
            )
        has = Has.LOAD.given(record.loads) | Has.FAULT.given(faults)
        if FAULTS_WORK.applies(has):
            may_be_idle = are_idle_faults_allowed(faults, self.findings, rules)
            yield from fault_reasons(faults, may_be_idle=may_be_idle)
        if LOAD_IS_SERVED.applies(has):
            yield from self._unanswered_workloads(closed.served_calls)
        # A function of the plan that reads the history may expect every request to be refused.
        if not rules.reads_history_itself and tested_nothing(record, self.findings, closed):
            for text in rejected_workloads(record):
                yield Reason(kind=ResultKind.WORKLOAD_REJECTED, text=text)
        yield from self._missing_columns()
        for text in closed.keys_never_found:
            yield Reason(kind=ResultKind.KEY_NEVER_FOUND, text=text)
        yield from self._undecodable_bodies()
        if LOAD_IS_ON_TIME.applies(has):
            yield from self.slow_generators(e for e in record.blocks if not e.lag_checked)
        yield from self._faults_without_load()
        if rules.doubt_of_pass:
            yield Reason(kind=ResultKind.UNCONFIRMED_FINDING, text=rules.doubt_of_pass)

    def _undecodable_bodies(self) -> Iterator[Reason]:
        """Yield a reason if a load got bodies that it could not decode, which may hide corruption.

        A truncated body is ignored, because any crash can cause one.
        """
        loads = {each.name for each in self.record.workloads}
        if not loads or all(each.heading.concern is Concern.SERVICE for each in self.findings):
            return
        undecodable = (o for o in self.record.history if o.error_class is ReplyClass.UNDECODABLE)
        if found := [o for o in undecodable if o.workload in loads]:
            first = found[0]
            text = (
                f"{len(found):,} of the responses to {first.workload} could not be checked "
                f"(`{first.f}`: {first.error}); make the service send valid bodies, or name such "
                "responses with `unknown when` or `absent when`"
            )
            yield Reason(kind=ResultKind.UNDECODABLE, text=text)

    def _unanswered_workloads(self, calls: Sequence[ServedCall]) -> Iterator[Reason]:
        for name in dict.fromkeys(load.name for load in self.record.loads):
            operations = [o for o in self.record.history if o.workload == name]
            if not operations:
                text = f"the workload {name} attempted no operation"
                yield Reason(kind=ResultKind.WORKLOAD_IDLE, text=text)
            elif all(o.reply_class in UNANSWERED and not self._met_trigger(o) for o in operations):
                sent = [o for o in operations if o.outcome is Outcome.UNKNOWN]
                if self._left_early(name, sent, calls):
                    continue
                errors = ", ".join(sorted({o.error or o.outcome.value for o in operations}))
                text = (
                    f"no operation of the workload {name} got a response: {errors}"
                    if sent
                    else f"no operation of the workload {name} ever reached the system: {errors}"
                )
                yield Reason(kind=ResultKind.WORKLOAD_UNANSWERED, text=text)

    def _left_early(
        self, workload: str, sent: list[Operation], calls: Sequence[ServedCall]
    ) -> bool:
        """Return whether a workload gave up on requests that the system can answer.

        The same operation must have got a response from the same node since. Otherwise a wrong port
        or a system that hangs would pass.
        """
        hang_ups = [each for each in self.record.faults if each.kind == "hang_up"]
        given_up = {
            (o.f, o.display_node): o.invoked
            for o in reversed(sent)
            if o.reply_class is ReplyClass.TIMEOUT
            or any(each.met and _overlaps(o, each.start, each.end or inf) for each in hang_ups)
        }
        clients = {each.name: each.client.name for each in self.record.workloads}
        client = clients.get(workload)
        loads = (o for o in self.record.history if clients.get(o.workload) == client)
        served = chain(
            ((o.f, o.display_node, o.invoked) for o in loads if o.reply_class in SERVED),
            ((each.f, each.node, each.invoked) for each in calls if each.client == client),
        )
        return any(invoked >= given_up.get((f, node), inf) for f, node, invoked in served)

    def _triggered(self) -> list[FaultFacts]:
        applied = (each for each in self.record.faults if each.hold is InjectionStatus.INSTALLED)
        return [each for each in applied if each.is_triggered]

    def _met_trigger(self, operation: Operation) -> bool:
        """Return whether a step triggered a fault while an operation was in flight."""
        return any(_overlaps(operation, each.start, each.start) for each in self._triggered())

    def _missing_columns(self) -> Iterator[Reason]:
        """Yield a reason if the plan reads a column that its query does not return."""
        loads = {each.name for each in self.record.workloads if each.client.over == "sql"}
        if not loads:
            return
        for operation in self.record.history:
            if operation.workload in loads and operation.error_class is ReplyClass.MISSING_COLUMN:
                text = f"`{operation.f}` of the workload {operation.workload}: {operation.error}"
                yield Reason(kind=ResultKind.MISSING_COLUMN, text=text)
                return

    def slow_generators(self, blocks: Iterable[BlockFacts]) -> Iterator[Reason]:
        """Yield a reason for each load that planc was too slow to generate."""
        has_service_level = any(each.heading.concern is Concern.SERVICE for each in self.findings)
        for load in (load for block in blocks for load in block.loads):
            lag, shortfall = load.lag_p99 or 0.0, load.shortfall
            details = (
                [f"it was {lag * 1000:.0f} ms late at the 99th percentile"] if lag > MAX_LAG else []
            )
            details += [f"it {shortfall}"] if shortfall else []
            overloaded = bool(shortfall) and self._was_overloaded(load.name)
            if lag > MAX_LAG_FOR_SAFETY or (has_service_level and (lag > MAX_LAG or overloaded)):
                yield Reason(
                    kind=ResultKind.OVERLOAD,
                    text=f"the load generator of {load.name} could not keep up: "
                    f"{', and '.join(details)}; "
                    "lower the workload's `rate` or `clients`, run fewer scenarios at once (`-n`), "
                    "or use a less busy host",
                )

    def _was_overloaded(self, workload: str) -> bool:
        return OverloadCheck(self.record).overloaded_share(workload) > OVERLOAD_SHARE

    def _faults_without_load(self) -> Iterator[Reason]:
        """Yield a reason for each fault under load during which no operation was attempted."""
        # A triggered fault has met its step, even if that came long after the last response.
        triggered = {(each.name, each.start) for each in self._triggered()}
        # An aimed incident may follow its write, and names the writes that it has missed.
        triggered |= {(each.name, each.start) for each in self.record.faults if each.is_aimed}
        for window in self.record.whole_run().faults:
            block = self._block_at(window.start)
            if block is None or (window.name, window.start) in triggered:
                continue
            end = (window.end if window.end is not None else block.end) + SETTLE
            # The history is almost in order of invocation, so this operation usually decides it.
            operations = self.record.history.operations
            likely = bisect_left(operations, window.start, key=attrgetter("invoked"))
            candidates = chain(operations[likely : likely + 1], operations)
            if not any(_overlaps(o, window.start, end) for o in candidates):
                text = f"no operation was attempted during `{window.name}`"
                yield Reason(kind=ResultKind.FAULT_WITHOUT_LOAD, line=window.line, text=text)

    def _block_at(self, moment: float) -> BlockFacts | None:
        return next((b for b in self.record.blocks if b.driven and b.start <= moment < b.end), None)


def _overlaps(operation: Operation, start: float, end: float) -> bool:
    last = end if operation.completed is None else operation.completed
    return operation.invoked <= end and last >= start


def _unasked_nodes(restarted: Sequence[Restarted]) -> Iterator[Reason]:
    """Yield a reason for each restarted node, or each version, that nothing has tested."""
    tested = {each.line for each in restarted if each.has_answered}
    for each in restarted:
        name = each.node
        if each.is_bypassed:
            if not each.is_new_version:
                continue
            text = f"no call reached {name} while it ran this version: write `on {name}`"
        elif each.problem:
            text = (
                f"{name} answered no request of the load after "
                f"{restart_event(each.is_new_version)}, and when planc asked it at the end, "
                f"{each.problem}; see its log, or let the load run longer"
            )
            if not each.served_before:
                text += "; if only a leader answers, give the client `route leader`"
        elif each.is_new_version and each.has_ended and each.line not in tested:
            tested.add(each.line)
            text = (
                f"no request reached {name} while it ran this version: keep the version for "
                "longer under load, with at least one client per node or with `route each`"
            )
        else:
            continue
        yield Reason(kind=ResultKind.NODE_NOT_ASKED, line=each.line, text=text)
