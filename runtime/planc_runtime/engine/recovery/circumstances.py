"""The circumstances that may exempt a recovery, as the record has them. The judge weighs them."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import inf

from planc_runtime.engine.clients.answers import depends_on_state
from planc_runtime.engine.judge.exemptions import exemption
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.recovery import (
    AllowedOutage,
    LaterRestart,
    ProbeReply,
    Situation,
    Unchecked,
    Unserved,
    Upstream,
    UpstreamFault,
)
from planc_runtime.engine.recovery.healing import Healings, has_exited
from planc_runtime.engine.scenario_config import ScenarioConfig, locate_scenario
from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.strategy import Extension
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.history.verdict import Concern
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.declarations.flows import Flow
from planc_vocabulary.allowances import OUTAGE, Allowance
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.implied_checks import WORKS_AGAIN
from planc_vocabulary.recovery_exemptions import SYNC_IN_DOUBT, Checked
lazy from planc_runtime.engine.recovery.probes import Outage


def later_restart(
    fault: ActiveFault, *, is_overdue: bool = False, was_cure: bool = False
) -> LaterRestart:
    return LaterRestart(fault.record.line, _names_of(fault), is_overdue, was_cure)


def _names_of(fault: ActiveFault) -> str:
    return ", ".join(e.display_name if isinstance(e, ClusterNode) else e.name for e in fault.nodes)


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
class Circumstances:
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

    def leave_unchecked(self, situation: Situation, subject: str) -> None:
        """Record that a check is left out. None may be left out without this."""
        run_results, entry = self.recorder.run_results, Unchecked(subject, situation)
        if entry not in run_results.record.all(Unchecked):
            run_results.append(entry)

    def skips(self, situation: Situation, subject: str) -> bool:
        """Return whether the judge has no use for a check, which is then left out."""
        if is_exempt := exemption(situation) is not None:
            self.leave_unchecked(situation, subject)
        return is_exempt

    def record(self, outage: Unserved) -> None:
        recorder, line = self.recorder, str(locate_scenario(self.config.declaration))
        part = recorder.part.title if recorder.part else None
        heading = Heading(line, WORKS_AGAIN.name, Concern.LIVENESS, part=part)
        recorder.publish(recorder.run_results.sight(heading, outage, self.phases.now()), None)

    def of_nodes(
        self, nodes: Sequence[ClusterNode], checked: Checked, *, with_workers: bool = False
    ) -> Upstream:
        used = self.healings.used_by(nodes, with_workers=with_workers)
        faults = self._faults_on(used)
        unsynced = syncs_in_doubt(faults, used)
        seen = (
            UpstreamFault(
                each.kind,
                each.record.line,
                _names_of(each),
                self._is_never_healed(each) and not self._is_of_minority(each),
                each in unsynced,
            )
            for each in faults
        )
        exited = (
            each.display_name
            for each in self.healings.topology.nodes()
            if each in used and has_exited(each) and not self._is_replaced(each)
        )
        return Upstream(checked, (*dict.fromkeys(seen),), (*exited,))

    def of_load(self, workload: Workload, node: ClusterNode) -> Upstream:
        """Return what has happened to the nodes that a workload's requests to one node need."""
        client = workload.client
        # A node with a role may leave its requests to another, without ever calling it.
        is_whole = is_program(client) or node.service.roles
        nodes = self.healings.topology.nodes_of(node.cluster) if is_whole else [node]
        has_flow = any(isinstance(each.action, Flow) for each in workload.sent.values())
        return self.of_nodes(nodes, self.of_loads, with_workers=has_flow or is_program(client))

    def of_allowances(self, workload: Workload, operation: str | None) -> AllowedOutage:
        """Return the line that allows the outage of an operation, or with None of all of them."""
        line = self.config.line_allowing(Allowance(OUTAGE, operation, workload.name))
        return AllowedOutage(self.of_loads, str(line or ""))

    def of_outage(self, outage: Outage, *, is_after_fault: bool = True) -> ProbeReply:
        workload, node = outage.suspect.workload, outage.node
        return ProbeReply(
            outage.reply.reply_class,
            outage.reply.fields.get("status"),
            outage.is_refusal,
            outage.is_throttled,
            outage.may_lack_session,
            outage.refusal in self.config.usual_refusals,
            depends_on_state(workload.client, outage.suspect.operation),
            self.of_load(workload, node) if is_after_fault else None,
        )

    def _is_replaced(self, node: ClusterNode) -> bool:
        """Return whether the rest of a node's cluster must take over."""
        if node in self.absent:
            return True
        peers = self.healings.topology.nodes_of(node.cluster)
        is_required = self.config.strategy.requires_takeover
        return is_required and node.killed and any(each.running for each in peers)

    def _is_of_minority(self, fault: ActiveFault) -> bool:
        return self.minority is not None and fault in self.minority.faults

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
        if fault.kind in SYNC_IN_DOUBT.faults
        if any(
            e.machine in hosts and started.get(e.machine, -inf) < end_of(fault) for e in fault.nodes
        )
    ]
