"""The check that a minority of a cluster which stays away does not stop the rest.

Shards without replicas lose some keys with a node, and a store without failover stops with its
primary. So only a total outage of an operation counts, and only a cluster that was seen to choose
its leader among the other nodes must serve without the minority. Any other must serve once it is
back.
"""

from collections import defaultdict
from collections.abc import AsyncIterator, Hashable, Iterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import Answer
from planc_runtime.engine.judge.exemptions import exemption
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.recovery.circumstances import Minority, is_program
from planc_runtime.engine.recovery.healing import has_exited
from planc_runtime.engine.recovery.lasting_errors import LastingErrors
from planc_runtime.engine.recovery.suspects import answers_to, is_served, requests_by_operation
from planc_runtime.engine.recovery.tolerance import FEWEST
from planc_runtime.history.operation import Operation
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.recovery_exemptions import REMOVING

_OF_ELECTIONS = frozenset({"leader", "follower", "candidate"})


@dataclass(frozen=True, slots=True)
class Minorities:
    errors: LastingErrors

    async def check_before_heal(self) -> None:
        """Judge the clusters whose minority is still away. Its return may end their outage."""
        for minority, workloads in self._found():
            if all(each.record.end is None for each in minority.faults):
                await self._check_without(minority, workloads)

    async def check_after_heal(self) -> None:
        for minority, workloads in self._found():
            if self._can_remove_again(minority):
                await self._check_without(minority, workloads)
            errors = self._errors(replace(minority, is_away=False))
            exempt = [each for each in self._unjudged(workloads) if self._is_exempt(each)]
            await errors.probe(errors.total_outages(exempt))

    def _is_exempt(self, workload: Workload) -> bool:
        """Return whether the stricter check of lasting errors leaves out all of its nodes."""
        nodes = self.errors.probes.sender.nodes(workload)
        return all(exemption(self.errors.circumstances.of_load(workload, each)) for each in nodes)

    async def _check_without(self, minority: Minority, workloads: Sequence[Workload]) -> None:
        errors = self._errors(minority)
        required = [each for each in self._unjudged(workloads) if self._can_spare(minority, each)]
        found = errors.total_outages(required)
        errors.recorder.notes.judged_by_majority |= {each.workload.name for each in found}
        if any(found.values()) and not errors.recorder.is_decided:
            async with _removed(minority):
                await errors.probe(found)

    def _errors(self, minority: Minority) -> LastingErrors:
        return replace(
            self.errors, circumstances=replace(self.errors.circumstances, minority=minority)
        )

    def _unjudged(self, workloads: Sequence[Workload]) -> list[Workload]:
        judged = self.errors.recorder.notes.judged_by_majority
        return [each for each in workloads if each.name not in judged]

    def _found(self) -> Iterator[tuple[Minority, list[Workload]]]:
        """Yield each minority that was away when the last load ended, with its cluster's loads."""
        circumstances = self.errors.circumstances
        workloads = list(dict.fromkeys(circumstances.phases.workloads))
        removals = [each for each in circumstances.unhealed if each.kind in REMOVING]
        for cluster in dict.fromkeys(each.on.name for each in workloads):
            nodes = [e for e in circumstances.healings.topology.nodes_of(cluster) if e.starts]
            faults = [f for f in removals if f.nodes and all(e in nodes for e in f.nodes)]
            away = [e for e in nodes if has_exited(e) or any(e in f.nodes for f in faults)]
            if away and all(2 * len(_peers(e, away)) < len(_peers(e, nodes)) for e in away):
                yield Minority(away, faults), [e for e in workloads if e.on.name == cluster]

    def _can_remove_again(self, minority: Minority) -> bool:
        """planc repeats only what the plan has done, and never on a system that others use."""
        is_own = not self.errors.recorder.notes.is_running_system
        were_down = all(each.kind in HEALED_BY_START for each in minority.faults)
        return is_own and were_down and not any(each.external for each in minority.nodes)

    def _can_spare(self, minority: Minority, workload: Workload) -> bool:
        """Return whether the other nodes were seen to act as replicas that need no minority."""
        # A driver may keep its data on one node of its choice, as with a queue without mirrors.
        if is_program(workload.client) and workload.client.route != "leader":
            return False
        if not all("leader" in each.service.roles for each in minority.nodes):
            return False
        circumstances = self.errors.circumstances
        nodes = _peers(
            minority.nodes[0], circumstances.healings.topology.nodes_of(workload.on.name)
        )
        rest = [each for each in nodes if each.starts and each not in minority.nodes]
        leaders = [each for each in rest if each.last_role == "leader"]
        since = max(
            (e.record.start for e in minority.faults), default=circumstances.phases.ready_at
        )
        # Each shard may have a leader of its own.
        is_led = len(leaders) == 1 if leaders else any(_has_voted(e, since) for e in rest)
        is_reachable = {*(leaders or rest)} <= {*self.errors.probes.sender.nodes(workload)}
        return is_led and is_reachable and not self._is_sharded(workload, rest, since)

    def _is_sharded(self, workload: Workload, rest: Sequence[ClusterNode], since: float) -> bool:
        """Return whether an operation has kept failing for one key while it worked for another."""
        for requests in requests_by_operation(self.errors.oplog.history, workload).values():
            sent = [o for o in requests if o.invoked > since and any(e.received(o) for e in rest)]
            last_served = max((o.invoked for o in sent if is_served(workload, o)), default=since)
            by_key: dict[Hashable, list[Operation]] = defaultdict(list)
            for each in (o for o in sent if o.invoked <= last_served):
                by_key[canonical(each.key)].append(each)
            answers = (answers_to(workload, each) for each in by_key.values())
            if any(len(each) >= FEWEST and Answer.SERVED not in each for each in answers):
                return True
        return False


def _peers(node: ClusterNode, nodes: Sequence[ClusterNode]) -> list[ClusterNode]:
    """Return the nodes that could replace one. A sentinel or a proxy replaces no server."""
    if "leader" in node.service.roles:
        return [each for each in nodes if "leader" in each.service.roles]
    return [each for each in nodes if each.service.name == node.service.name]


def _has_voted(node: ClusterNode, since: float) -> bool:
    """Return whether a node has stepped down or stood for election. A mere standby does neither."""
    has_plain_roles = node.last_role is not None and _OF_ELECTIONS.issuperset(node.service.roles)
    return has_plain_roles and node.changes.get("role", 0.0) > since


@asynccontextmanager
async def _removed(minority: Minority) -> AsyncIterator[None]:
    """Take down again the nodes that only the end of a block has restarted."""
    healed = [each for each in minority.faults if each.record.end is not None]
    kinds = {e: f.kind for f in healed for e in minority.nodes if e in f.nodes and e.running}
    for node, kind in kinds.items():
        await (node.stop() if kind == "stop" else node.kill())
    yield
    for node in kinds:
        await node.start()
