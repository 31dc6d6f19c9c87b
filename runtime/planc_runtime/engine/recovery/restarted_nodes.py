"""Check that each restarted or upgraded node in the path of a load was asked afterwards."""

from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from math import inf

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.engine.clients.answers import is_read_only, may_block
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.patience import PATIENCE
from planc_runtime.engine.record.recovery import Restarted, Untestable, restart_event
from planc_runtime.engine.recovery.circumstances import Circumstances
from planc_runtime.engine.recovery.healing import WaitReady
from planc_runtime.engine.recovery.probes import Probes
from planc_runtime.engine.recovery.suspects import Suspect, is_served, requests_by_operation
from planc_runtime.engine.recovery.tolerance import FEWEST, Tolerance
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.retries import Schedule
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.errors import CannotRun
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.results.summary import Reached
from planc_vocabulary.faults import DAMAGING, HEALED_BY_START, VERSION_CHANGES
lazy from planc_runtime.engine.evidence.refusing_followers import was_refused_before_faults

_FIRST_ANSWER = Schedule(PATIENCE, longest_pause=0.25)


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
    is_untested: bool = False
    """True if its load has never happened to ask it, and saw no node refuse a request."""
    late: bool = False
    """True if it was asked only when the scenario had ended."""
    problem: str = ""

    @property
    def is_new_version(self) -> bool:
        return self.fault.kind in VERSION_CHANGES

    def observed(self, *, is_bypassed: bool) -> Restarted:
        return Restarted(
            self.node.display_name,
            self.fault.record.line,
            self.is_new_version,
            is_bypassed,
            has_answered=bool(self.answers or self.late),
            has_ended=self.until < inf,
            served_before=self.served_before,
            problem=self.problem,
        )


@dataclass(slots=True)
class RestartedNodes:
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    probes: Probes
    wait_ready: WaitReady
    circumstances: Circumstances
    _incarnations: list[_Incarnation] = field(default_factory=list)
    _bypassed: list[_Incarnation] = field(default_factory=list)
    """Those that no load can reach, and whose cluster got calls that only other nodes answered."""
    _answers: Counter[ClusterNode] = field(default_factory=Counter)
    """The answers of each node since its first restart."""

    async def examine(self, *, may_ask: bool, given_up: Collection[str]) -> None:
        """Count the answers of restarted nodes, and ask those that the load has not reached.

        A node may start so slowly that the load ends first, which must not fail a healthy system.
        There is no further wait for the workloads that are `given_up`.
        """
        restarts = list(self._restarts())
        self._incarnations = self._in_path(restarts)
        self._bypassed = [each for each in restarts if self._is_bypassed(each)]
        problems: dict[ClusterNode, str] = {}
        for each in self._incarnations:
            is_up = each.until == inf and each.node.running
            if may_ask and is_up and not each.answers and each.workload is not None:
                if each.node not in problems:
                    problems[each.node] = await self._ask(
                        each.workload, each, may_wait=each.workload.name not in given_up
                    )
                    each.problem = problems[each.node]
                each.late = not problems[each.node]

    async def _ask(self, workload: Workload, restart: _Incarnation, *, may_wait: bool) -> str:
        """Send some operations of a load to one node. Return what is wrong if it serves none."""
        node = restart.node
        try:
            if may_wait:
                await self.wait_ready(node)
        except CannotRun as error:
            return error.message
        sent, client = requests_by_operation(self.oplog.history, workload), workload.client
        # A follower may refuse every change, and also reads if the load has seen that.
        is_follower = "leader" in node.service.roles and node.role != "leader"
        must_read = restart.is_untested and any(is_read_only(client, e) for e in sent)
        if not sent or (is_follower and not must_read):
            return ""

        def merit(name: str) -> tuple[bool, bool, bool]:
            has_worked = any(is_served(workload, each) for each in sent[name])
            return has_worked, is_read_only(client, name), not may_block(client, name)

        name = max(sent, key=merit)
        suspect = Suspect(
            workload,
            name,
            [node],
            sent[name],
            Tolerance(FEWEST, FEWEST - 1),
            is_of_node=len(self.probes.sender.nodes(workload)) > 1,
        )
        outages = await self.probes.outages([suspect], _FIRST_ANSWER if may_wait else Schedule(0.0))
        return "".join(f"`{name}` ended with {each.reply.error}" for each in outages)

    def _restarts(self) -> Iterator[_Incarnation]:
        restarts = [
            each
            for each in self.faults.all
            if each.kind in HEALED_BY_START and each.record.hold is not InjectionStatus.SKIPPED
        ]
        # The end of a block restarts its nodes to clean up, which the plan does not test.
        ends = [*(block.end for block in self.phases.blocks), self.phases.body_end]
        for position, fault in enumerate(restarts):
            start, end = fault.record.start, fault.record.end
            if end is None or any(start < each <= end for each in ends):
                continue
            for target in fault.nodes:
                if target.is_mock:
                    continue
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
        own = (each for each in self.phases.workloads if each.on.name == node.cluster)
        routed = (each for each in own if each.client.route != "leader")
        return next((each for each in routed if each.name in names), None)

    def _in_path(self, restarts: list[_Incarnation]) -> list[_Incarnation]:
        """Count the answers of each incarnation, and keep those that a load could have used."""
        by_node: dict[tuple[str | None, str | None], list[_Incarnation]] = {}
        for each in restarts:
            by_node.setdefault((each.node.cluster, each.node.name), []).append(each)
        if restarts and self.phases.workloads:
            for o in self.oplog.history.without_probes():
                own = by_node.get((o.cluster, o.node))
                if own and o.completed is not None and o.reply_class not in UNANSWERED:
                    self._answers[own[0].node] += any(each.since <= o.invoked for each in own)
                    for each in own:
                        each.answers += each.since <= o.invoked < each.until
                        if o.invoked < each.fault.record.start and o.workload:
                            each.served_before |= o.served
        for each in restarts:
            each.is_untested = self._is_untested(each) and not self._excuses_follower(each)
        return [
            each
            for each in restarts
            if each.answers
            or (each.workload and (each.served_before or each.is_new_version))
            or each.is_untested
        ]

    def _excuses_follower(self, each: _Incarnation) -> bool:
        """A load that leaves followers cannot show whether they refuse requests by design."""
        node = each.node
        if "leader" not in node.service.roles or node.role == "leader":
            return False
        loads = (load for block in self.phases.blocks for load in block.loads)
        assert each.workload is not None
        if not all(load.leaves_followers for load in loads if load.name == each.workload.name):
            return False
        avoided = Untestable("avoided follower", node.display_name)
        return self.circumstances.skips(avoided, node.display_name)

    def _is_untested(self, each: _Incarnation) -> bool:
        if each.workload is None or each.answers or each.until < inf or each.node.spare:
            return False
        faults = [fault.record for fault in self.faults.all]
        if any(e.kind in DAMAGING and each.node.display_name in e.targets for e in faults):
            return False  # It may refuse to start.
        sent = [o for o in self.oplog.history if o.workload == each.workload.name]
        return not (any(map(each.node.received, sent)) or was_refused_before_faults(sent, faults))

    def _is_bypassed(self, each: _Incarnation) -> bool:
        if each.workload is not None or each.answers or "leader" in each.node.service.roles:
            return False
        calls = [
            o
            for calls in self.oplog.calls.values()
            for o in calls
            if each.fault.record.start <= o.invoked < each.until
        ]
        asked = [node for node in self.topology.nodes() if any(map(node.received, calls))]
        together = (f for f in self.faults.all if f.record.line == each.fault.record.line)
        restarted = {node.machine for fault in together for node in fault.nodes}
        has_peer = any(node.cluster == each.node.cluster for node in asked)
        return has_peer and restarted.isdisjoint(node.machine for node in asked)

    def remarks(self) -> Iterator[str]:
        """Yield a remark for each restarted node that the plan's calls have missed."""
        for name in dict.fromkeys(
            e.node.display_name for e in self._bypassed if not e.is_new_version
        ):
            yield f"no call reached {name} after its restart; to test it, write `on {name}`"

    def observed(self) -> Iterator[Restarted]:
        yield from (each.observed(is_bypassed=True) for each in self._bypassed)
        yield from (each.observed(is_bypassed=False) for each in self._incarnations)

    def counts(self) -> Iterator[Reached]:
        """Yield the number of answers of each node after its restarts."""
        for node in dict.fromkeys(each.node for each in self._incarnations):
            own = [each for each in self._incarnations if each.node is node]
            answers, event = self._answers[node], restart_event(own[-1].is_new_version)
            text = f"{plural(answers, 'answer')} from {node.display_name} after {event}"
            if not answers and own[-1].late:
                text = f"{node.display_name} was asked only after the scenario"
            yield Reached(condition="restarted", node=node.display_name, count=answers, text=text)
