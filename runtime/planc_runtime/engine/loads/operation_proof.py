"""The check that each operation of a load has worked before the first fault.

A wrong path or password would otherwise be blamed on that fault. The check decides from the load's
own requests. On real servers it also holds the first fault back and ends the run early. A
simulation waits for free and must keep its schedule, so it is only judged at its end.

A fault that is over before the first load, such as a restart that applies a setting, belongs to the
set-up and does not count as the first fault.
"""

import asyncio
from collections.abc import Iterator, Sequence
from math import inf

from planc_runtime.engine.clients.answers import may_block
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.loads.unproven_operations import OperationSearch, Unproven
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.probes.readiness import Readiness
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.reply_class import LATE, REFUSED, ReplyClass
from planc_runtime.plan.statements.actions import Action, Fault
from planc_runtime.plan.statements.upgrades import Upgrade
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.faults import DAMAGING, HEALING_FAULTS
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.engine.loads.broken_operations import as_error, in_one_line

_FEWEST_FAILURES = 3
"""An operation that has failed less often is not judged, because a healthy start has errors too."""
_PATIENCE, _PATIENCE_IF_REFUSED = 15.0, 5.0
"""Seconds for which an operation may fail. An election explains errors, but no refusal."""
_REFUSALS = REFUSED | {ReplyClass.OK, ReplyClass.MISSING_COLUMN, ReplyClass.NOT_SENT}
_BRIEF = 0.5
"""A fault that comes within so many seconds of the first error is meant to meet the start."""
_SILENCE = 2.0
"""Seconds without any answer after which a fault waits for the requests to time out."""
_FIRST_POLL, _LONGEST_POLL, _HOLD_POLL = 0.05, 1.0, 0.1
_WATCHED = 30.0
"""Seconds after which a load is no longer polled for an operation that it hardly sends."""


def proves_operations(config: ScenarioConfig) -> bool:
    """Return whether the check applies. It does not if the plan demands that everything fails.

    Without a fault there is nothing to blame wrongly, and a load may be meant to be refused.
    """
    facts, options = config.declaration.facts, config.options
    if not facts.faults:
        return False
    if options.plant or options.stays_up or not config.strategy.proves_operations:
        return False
    return Feature.EXPECTS_ERRORS not in facts.features


def needs_proof(action: Action) -> bool:
    """A `start` or an upgrade may be what makes an operation work."""
    is_fault = isinstance(action, Fault) and action.kind not in HEALING_FAULTS
    return is_fault and not isinstance(action, Upgrade)


class OperationProof:
    def __init__(
        self,
        config: ScenarioConfig,
        notes: RunNotes,
        oplog: OperationLog,
        faults: ActiveFaults,
        extender: WaitExtender,
        clients: ClientFactory,
        exits: UnexpectedExits,
        readiness: Readiness,
        *,
        is_real: bool,
    ) -> None:
        self._config, self._notes, self._oplog, self._faults = config, notes, oplog, faults
        self._extender, self._phases, self._clients = extender, extender.phases, clients
        self._exits, self._readiness = exits, readiness
        self._applies = proves_operations(config)
        self._ends_early = self._applies and is_real
        self._is_holding = False
        facts = config.declaration.facts
        self._search = OperationSearch(compares_reads="linearizable" in facts.properties)

    def watches(self, planned: Sequence[tuple[float, Sequence[Action]]]) -> bool:
        """Return whether a block needs `watch`. One that begins with a step may still set up."""
        _, first = min(planned, key=lambda each: each[0], default=(0.0, ()))
        if self._faults.all and not first:
            return False  # No further fault can be blamed, so the expectations judge the errors.
        return self._is_undecided and all(map(needs_proof, first[:1]))

    async def watch(self) -> None:
        """Raise NeverWorked as soon as an operation of the running load has failed long enough."""
        pause, end = _FIRST_POLL, self._phases.now() + _WATCHED
        while self._is_undecided and self._phases.now() < end:
            await asyncio.sleep(pause)
            pause = min(2 * pause, _LONGEST_POLL)
            if self._is_undecided:
                await self._end_if_any(list(filter(self._is_overdue, self._broken())))

    async def before_fault(self, fault: Fault) -> None:
        """Hold the first fault back while an operation only fails. Raises NeverWorked."""
        while needs_proof(fault) and self._is_undecided:
            if self._phases.load_since is None:
                await self.require()
                break
            unproven = self._unproven()
            broken = [each for each in unproven if _is_broken(each)]
            await self._end_if_any(list(filter(self._is_overdue, broken)))
            lasting = [e for e in broken if self._phases.now() - e.failures[0].invoked >= _BRIEF]
            if not (lasting or any(map(self._is_silent, unproven))):
                break
            self._is_holding = True
            await asyncio.sleep(_HOLD_POLL)
        self._is_holding = False

    async def after_block(self) -> None:
        """Raise NeverWorked if a block has ended while its first fault was held back."""
        if self._is_holding:
            self._is_holding = False
            await self.require()

    async def require(self) -> None:
        """Raise NeverWorked before a wait that cannot succeed, such as the final reads."""
        if self._is_undecided and self._phases.load_since is None:
            await self._end_if_any(self._broken())

    def reasons(self) -> Iterator[str]:
        """Describe the operations that failed before the first fault, and never worked later."""
        if self._applies:
            yield from self._described([e for e in self._broken() if not e.failures[-1].succeeded])

    def descriptions(self) -> Iterator[str]:
        """The same for a remark, which also explains a failed measure or a wrong value."""
        if self._applies or self._extender.recorder.summary.verdict is ScenarioVerdict.FAILED:
            yield from self._described(self._broken())

    def _described(self, broken: Sequence[Unproven]) -> Iterator[str]:
        if broken:
            yield in_one_line(broken, self._config, self._clients, self._set_up())

    @property
    def _is_undecided(self) -> bool:
        is_early = self._ends_early and all(map(self._is_of_set_up, self._faults.all))
        return is_early and not self._search.is_settled(self._phases.workloads)

    def _is_of_set_up(self, fault: ActiveFault) -> bool:
        """Return whether a fault was over before the first load, and has left its nodes up."""
        phases, record = self._phases, fault.record
        loads = [each.start for each in phases.blocks if each.driven]
        first_load = min(loads, default=inf if phases.load_since is None else phases.load_since)
        if record.start > first_load or fault.kind in DAMAGING:
            return False
        is_over = not fault.is_disturbance or (record.end is not None and record.end <= first_load)
        return is_over and all(e.running and not e.is_stuck_in_restart for e in _nodes_of(fault))

    def _set_up(self) -> list[FaultSummary]:
        return [e.record for e in self._faults.all if e.is_disturbance and self._is_of_set_up(e)]

    def _unproven(self) -> list[Unproven]:
        faults = (each for each in self._faults.all if not self._is_of_set_up(each))
        first_fault = min((each.record.start for each in faults), default=inf)
        if any(each.at < first_fault and not each.cause for each in self._exits.all):
            return []  # The system has failed by itself, which explains its errors.
        found = self._search.unproven(self._phases.workloads, self._oplog.history, first_fault)
        facts = self._config.declaration.facts
        needed = (each for each in found if not facts.demands_errors(each.workload.name, each.name))
        return [each for each in needed if not self._has_worked_in_a_call(each)]

    def _has_worked_in_a_call(self, unproven: Unproven) -> bool:
        """A later call counts, because `after ready` may succeed where the load cannot.

        So does a call before a fault of the set-up, which may have broken the operation.
        """
        since = unproven.failures[0].invoked if unproven.failures else inf
        calls = self._oplog.calls.get((unproven.workload.client, unproven.name), ())
        until = max((each.start for each in self._set_up()), default=-inf)
        return any(each.served and not until < each.invoked < since for each in calls)

    def _broken(self) -> list[Unproven]:
        return list(filter(_is_broken, self._unproven()))

    def _is_overdue(self, broken: Unproven) -> bool:
        is_refused = all(each.reply_class in _REFUSALS for each in broken.failures)
        # A step between two loads may have set up what the first one lacked.
        since = max(broken.failures[0].invoked, self._phases.load_since or 0.0)
        now = self._phases.now()
        bound = _PATIENCE_IF_REFUSED if is_refused else _PATIENCE
        if now < since + bound:
            return False
        # A busy host explains silence, and no prompt error.
        is_prompt = broken.failures[-1].reply_class not in LATE
        return is_prompt or self._extender.patience(since, bound).is_over(now)

    def _is_silent(self, unproven: Unproven) -> bool:
        """A fault may be meant to interrupt a slow request, unless that only reads or writes."""
        workload = unproven.workload
        is_scripted = workload.operations is not None or workload.timeout is not None
        if self._search.working or self._config.is_aimed or is_scripted:
            return False
        client, name = workload.client, unproven.name
        if client.operations[name].meaning.verb not in VERBS or may_block(client, name):
            return False
        sent = [each.invoked for each in (*unproven.failures, *unproven.in_flight)]
        return bool(sent) and _SILENCE <= self._phases.now() - min(sent) < _PATIENCE

    async def _has_unready_node(self) -> bool:
        """A load does not wait for a node that a fault of the set-up has started again."""
        nodes = {e: None for fault in self._faults.all for e in _nodes_of(fault) if e.is_starting}
        return not all([await self._readiness.passes_probe(each) for each in nodes])

    async def _end_if_any(self, broken: Sequence[Unproven]) -> None:
        if broken and await self._has_unready_node():
            self._ends_early = False  # That explains the errors, and the recovery check judges it.
        elif broken:
            error = await as_error(broken, self._config, self._clients, self._set_up())
            self._notes.never_worked = broken[0].workload.name, error.summary
            raise error


def _nodes_of(fault: ActiveFault) -> list[ClusterNode]:
    return [each for each in fault.nodes if isinstance(each, ClusterNode)]


def _is_broken(unproven: Unproven) -> bool:
    return len(unproven.failures) >= _FEWEST_FAILURES
