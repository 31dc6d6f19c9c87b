"""Check that each restarted or upgraded node in the path of a load was asked afterwards."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from math import inf

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.engine.loads.runner import LoadRunner
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_runtime.plan.entities import Workload
from planc_runtime.results.summary import Reached, Reason
from planc_vocabulary.faults import HEALED_BY_START, VERSION_CHANGES
from planc_vocabulary.result_kinds import ResultKind


@dataclass(slots=True)
class _Incarnation:
    """The time from a node's restart until its next one, or for which it ran one version."""

    node: ClusterNode
    fault: ActiveFault
    workload: Workload | None
    """A load that can reach the node. Otherwise only subscribers can."""
    since: float
    until: float
    answers: int = 0
    served_before: bool = False
    late: bool = False
    """True if it was asked only when the scenario had ended."""
    problem: str = ""

    @property
    def is_new_version(self) -> bool:
        return self.fault.kind in VERSION_CHANGES

    @property
    def event(self) -> str:
        return "its change of version" if self.is_new_version else "its restart"


@dataclass(slots=True)
class RestartedNodes:
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    loads: LoadRunner
    _incarnations: list[_Incarnation] = field(default_factory=list)
    _bypassed: list[_Incarnation] = field(default_factory=list)
    """Those that no load can reach, and whose cluster got calls that only other nodes answered."""
    _answers: Counter[str | None] = field(default_factory=Counter)
    """The answers of each node since its first restart."""

    async def examine(self, body_end: float, *, may_ask: bool) -> None:
        """Count the answers of restarted nodes, and ask those that the load has not reached.

        A node may start so slowly that the load ends first, which must not fail a healthy system.
        """
        restarts = list(self._restarts(body_end))
        self._incarnations = self._in_path(restarts)
        self._bypassed = [each for each in restarts if self._is_bypassed(each)]
        problems: dict[ClusterNode, str] = {}
        for each in self._incarnations:
            is_up = each.until == inf and each.node.running
            if may_ask and is_up and not each.answers and each.workload is not None:
                if each.node not in problems:
                    problems[each.node] = await self.loads.ask(each.workload, each.node)
                    each.problem = problems[each.node]
                each.late = not problems[each.node]

    def _restarts(self, body_end: float) -> Iterator[_Incarnation]:
        restarts = [
            each
            for each in self.faults.all
            if each.kind in HEALED_BY_START and each.record.hold is not InjectionStatus.SKIPPED
        ]
        # The end of a block restarts its nodes to clean up, which the plan does not test.
        ends = [*(block.end for block in self.phases.blocks), body_end]
        for position, fault in enumerate(restarts):
            start, end = fault.record.start, fault.record.end
            if end is None or any(start < each <= end for each in ends):
                continue
            for target in fault.nodes:
                later = (
                    each.record.start
                    for each in restarts[position + 1 :]
                    if target in each.nodes
                    and (each.kind in VERSION_CHANGES or fault.kind not in VERSION_CHANGES)
                )
                node = self.topology.node_on(target.machine)
                yield _Incarnation(node, fault, self._load_of(node), end, min(later, default=inf))

    def _load_of(self, node: ClusterNode) -> Workload | None:
        """Return a load that may choose a node. One that follows the leader avoids the others."""
        names = {
            load.name
            for block in self.phases.blocks
            for load in block.loads
            if node.name in load.nodes
        }
        routed = (each for each in self.phases.workloads if each.client.route != "leader")
        return next((each for each in routed if each.name in names), None)

    def _in_path(self, restarts: list[_Incarnation]) -> list[_Incarnation]:
        """Count the answers of each incarnation, and keep those that a load could have used."""
        by_node: dict[str | None, list[_Incarnation]] = {}
        for each in restarts:
            by_node.setdefault(each.node.name, []).append(each)
        for o in self.oplog.history if restarts and self.phases.workloads else ():
            if o.node in by_node and o.completed is not None and o.reply_class not in UNANSWERED:
                self._answers[o.node] += any(each.since <= o.invoked for each in by_node[o.node])
                for each in by_node[o.node]:
                    each.answers += each.since <= o.invoked < each.until
                    if o.invoked < each.fault.record.start and o.workload:
                        each.served_before |= o.served
        return [
            each
            for each in restarts
            if each.answers or (each.workload and (each.served_before or each.is_new_version))
        ]

    def _is_bypassed(self, each: _Incarnation) -> bool:
        if each.workload is not None or each.answers or "leader" in each.node.service.roles:
            return False
        peers = {node.name for node in self.topology.nodes_of(each.node.cluster)}
        answered = {
            o.node
            for calls in self.oplog.calls.values()
            for o in calls
            if each.fault.record.start <= o.invoked < each.until
        }
        together = (f.record for f in self.faults.all if f.record.line == each.fault.record.line)
        restarted = {name for record in together for name in record.targets}
        return bool(answered & peers) and answered.isdisjoint(restarted)

    def remarks(self) -> Iterator[str]:
        """Yield a remark for each restarted node that the plan's calls have missed."""
        for name in dict.fromkeys(e.node.name for e in self._bypassed if not e.is_new_version):
            yield f"no call reached {name} after its restart; to test it, write `on {name}`"

    def reasons(self) -> Iterator[Reason]:
        """Yield a reason for each node, or each version, that nothing has tested."""
        tested = {
            each.fault.record.line for each in self._incarnations if each.answers or each.late
        }
        for each in (each for each in self._bypassed if each.is_new_version):
            name = each.node.name
            text = f"no call reached {name} while it ran this version: write `on {name}`"
            yield Reason(kind=ResultKind.NODE_NOT_ASKED, line=each.fault.record.line, text=text)
        for each in self._incarnations:
            name, line = each.node.name, each.fault.record.line
            if each.problem:
                text = (
                    f"{name} answered no request of the load after {each.event}, and when planc "
                    f"asked it at the end, {each.problem}; see its log, or let the load run longer"
                )
            elif each.is_new_version and each.until < inf and line not in tested:
                tested.add(line)
                text = (
                    f"no request reached {name} while it ran this version: keep the version for "
                    "longer under load, with at least one client per node or with `route each`"
                )
            else:
                continue
            yield Reason(kind=ResultKind.NODE_NOT_ASKED, line=line, text=text)

    def counts(self) -> Iterator[Reached]:
        """Yield the number of answers of each node after its restarts."""
        for node in dict.fromkeys(each.node for each in self._incarnations):
            own = [each for each in self._incarnations if each.node is node]
            answers, event = self._answers[node.name], own[-1].event
            text = f"{plural(answers, 'answer')} from {node.name} after {event}"
            if not answers and own[-1].late:
                text = f"{node.name} was asked only after the scenario"
            yield Reached(condition="restarted", node=node.name, count=answers, text=text)
