"""Detection of the exemptions that apply to a run, and the line that names each of them.

`planc_vocabulary.recovery_exemptions` is their table.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from math import inf
from typing import TYPE_CHECKING

from planc_runtime.engine.clients.answers import depends_on_state
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.record.claims import CLAIMS_ERRORS, CLAIMS_OUTAGE, OUTAGE_OF
from planc_runtime.engine.recovery.healing import Healings, has_exited
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.failed_steps import StepEnding
from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.strategy import Extension
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.entities import Client, Workload
from planc_runtime.plan.flows import Flow
from planc_vocabulary import recovery_exemptions as table
from planc_vocabulary.excuses import Excused
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.recovery_exemptions import Checked, Exemption

if TYPE_CHECKING:
    from planc_runtime.engine.recovery.probes import Outage


@dataclass(frozen=True, slots=True)
class Excuse:
    """An exemption with its cause in one run."""

    exemption: Exemption
    line: str = ""
    node: str = ""

    def used_for(self, subject: str) -> Excused:
        reason = self.exemption.reason.format(line=self.line, node=self.node)
        return Excused(self.exemption.name, 1, f"recovery of {subject} was not checked: {reason}")


def caused_by(exemption: Exemption, fault: ActiveFault) -> Excuse:
    names = (e.display_name if isinstance(e, ClusterNode) else e.name for e in fault.nodes)
    return Excuse(exemption, fault.record.line, ", ".join(names))


@dataclass(frozen=True, slots=True)
class Minority:
    """Fewer than half of a cluster's nodes, which were away when the last load ended."""

    nodes: Sequence[ClusterNode]
    faults: Sequence[ActiveFault]
    is_away: bool = True
    """False if the cluster is judged after their return."""


def is_program(client: Client) -> bool:
    """Return whether a client may use other nodes than the one that it is given."""
    return client.over in ("python", "exec") or client.program is not None


@dataclass(frozen=True, slots=True)
class Exemptions:
    config: ScenarioConfig
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    healings: Healings
    minority: Minority | None = None
    """The nodes whose absence excuses nothing."""

    @property
    def absent(self) -> Sequence[ClusterNode]:
        return self.minority.nodes if self.minority and self.minority.is_away else ()

    @property
    def unhealed(self) -> list[ActiveFault]:
        return [each for each in self.healings.applied if self._outlasts_load(each)]

    @property
    def extends_loads(self) -> bool:
        """Whether the loads run on until they work, because all faults are healed."""
        match self.config.strategy.extends_loads:
            case Extension.NEVER:
                return False
            case Extension.AFTER_FAULT_AT_STEP:
                return bool(self.healings.faults.at_steps()) and not self.absent
            case Extension.ALWAYS:
                return not self.absent

    @property
    def of_loads(self) -> Checked:
        return Checked.EXTENDED_LOAD if self.extends_loads else Checked.LOAD

    def announce(self, excuse: Excuse, subject: str) -> None:
        """Say that a check is skipped. No exemption may be used without this."""
        self.recorder.excuse(excuse.used_for(subject))

    def of_nodes(
        self, nodes: Sequence[ClusterNode], checked: Checked, *, with_workers: bool = False
    ) -> Excuse | None:
        """Return why some nodes need not serve, because of them or of a node that they use."""
        found = self._of_used(self.healings.used_by(nodes, with_workers=with_workers))
        return next((each for each in found if checked in each.exemption.covers), None)

    def of_load(self, workload: Workload, node: ClusterNode) -> Excuse | None:
        """Return why a node need not serve a workload."""
        client = workload.client
        # A node with a role may leave its requests to another, without ever calling it.
        is_whole = is_program(client) or node.service.roles
        nodes = self.healings.topology.nodes_of(node.cluster) if is_whole else [node]
        awaits_work = is_program(client) or any(
            isinstance(e.action, Flow) for e in client.operations.values()
        )
        return self.of_nodes(nodes, self.of_loads, with_workers=awaits_work)

    def of_changes(self, nodes: Sequence[ClusterNode]) -> Excuse | None:
        """Return why some nodes may stay read-only."""
        if self.of_loads not in table.EXHAUSTED.covers:
            return None
        faults = self._faults_on(self.healings.used_by(nodes))
        return next(_caused(table.EXHAUSTED, faults), None)

    def of_measures(self, workload: Workload, operation: str | None) -> Excuse | None:
        """Return the measure that demands errors of an operation, or with None of all of them."""
        if self.of_loads not in table.EXPECTED_BY_MEASURE.covers:
            return None
        for each in self.recorder.results:
            if each.data.get(CLAIMS_ERRORS if self.minority else CLAIMS_OUTAGE):
                load, name = each.data[OUTAGE_OF]
                if load in (None, workload.name) and name in (None, operation):
                    return Excuse(table.EXPECTED_BY_MEASURE, each.line)
        return None

    def _of_reply(self, node: ClusterNode, reply: Reply) -> Excuse | None:
        """Return the step that expects the refusal which a node still gives, such as 429."""
        if self.of_loads not in table.EXPECTED_BY_STEP.covers:
            return None
        ending = reply.reply_class, reply.fields.get("status")
        steps = self._failed_steps(self.healings.used_by([node]))
        return next(
            (self._expected_by(e) for e in steps if (e.reply_class, e.status) == ending), None
        )

    def of_outage(self, outage: Outage, *, is_after_fault: bool = True) -> Excuse | None:
        """Return why the reply to a probe shows no outage."""
        suspect = outage.suspect
        if outage.may_lack_session:
            return Excuse(table.NO_SESSION)
        if outage.refusal in self.config.usual_refusals:
            return Excuse(table.USED_UP)
        if is_after_fault:
            # A node can exit while it is probed.
            excuse = self.of_load(suspect.workload, outage.node)
            return excuse or self._of_reply(outage.node, outage.reply)
        if outage.is_refusal and depends_on_state(suspect.workload.client, suspect.operation):
            return Excuse(table.DEPENDS_ON_STATE)
        return Excuse(table.THROTTLED) if outage.is_throttled else None

    def _of_used(self, used: set[ClusterNode]) -> Iterator[Excuse]:
        faults = self._faults_on(used)
        lasting = (e for e in faults if self._is_never_healed(e) and not self._is_of_minority(e))
        yield from _caused(table.DAMAGED_FILES, faults)
        yield from _caused(table.NEVER_HEALED, lasting)
        yield from _caused(table.SYNC_IN_DOUBT, syncs_in_doubt(faults, used))
        for node in self.healings.topology.nodes():
            if node in used and has_exited(node) and not self._is_replaced(node):
                yield Excuse(table.EXITED, node=node.display_name)
        for step in self._failed_steps(used):
            if step.shows_outage:
                yield self._expected_by(step)

    def _is_replaced(self, node: ClusterNode) -> bool:
        """Return whether the rest of a node's cluster must take over."""
        if node in self.absent:
            return True
        peers = self.healings.topology.nodes_of(node.cluster)
        is_required = self.config.strategy.requires_takeover
        return is_required and node.killed and any(each.running for each in peers)

    def _is_of_minority(self, fault: ActiveFault) -> bool:
        return self.minority is not None and fault in self.minority.faults

    def _failed_steps(self, used: set[ClusterNode]) -> Iterator[StepEnding]:
        faults = self._faults_on(used)
        ends = (e.record.start if self._is_of_minority(e) else end_of(e) for e in faults)
        healed = max(ends, default=0.0)
        # A URL that names no node may lead to any.
        hosts = {None, *(each.machine for each in used if each not in self.absent)}
        steps = self.oplog.failed_steps.last.values()
        return (each for each in steps if each.invoked >= healed and each.machine in hosts)

    def _expected_by(self, step: StepEnding) -> Excuse:
        return Excuse(table.EXPECTED_BY_STEP, str(self.config.line(step.location)))

    def _faults_on(self, nodes: set[ClusterNode]) -> list[ActiveFault]:
        return [each for each in self.healings.applied if self.healings.targets(each, nodes)]

    def _is_never_healed(self, fault: ActiveFault) -> bool:
        """The end of the scenario also heals a fault `for good`, but only to clean up."""
        kept = self.recorder.notes.faults_for_good
        return fault.record.end is None or any(fault.record is each for each in kept)

    def _outlasts_load(self, fault: ActiveFault) -> bool:
        body_end = self.phases.body_end
        load_end = max((e.end for e in self.phases.blocks if e.driven), default=body_end)
        return any(fault.record.start < each <= end_of(fault) for each in (load_end, body_end))


def _caused(exemption: Exemption, faults: Iterable[ActiveFault]) -> Iterator[Excuse]:
    return (caused_by(exemption, each) for each in faults if each.kind in exemption.faults)


def syncs_in_doubt(
    faults: Sequence[ActiveFault], nodes: Iterable[ClusterNode]
) -> list[ActiveFault]:
    """Return the faults after which one of some nodes has not started again."""
    hosts = {each.machine for each in nodes}
    starts = ((e.machine, end_of(f)) for f in faults if f.kind in HEALED_BY_START for e in f.nodes)
    started = dict(sorted(starts))
    return [
        fault
        for fault in faults
        if fault.kind in table.SYNC_IN_DOUBT.faults
        if any(
            e.machine in hosts and started.get(e.machine, -inf) < end_of(fault) for e in fault.nodes
        )
    ]
