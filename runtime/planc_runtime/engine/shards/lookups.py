"""The keys whose owners each kind of verdict needs, and the signs that justify asking for them.

A system that shows no sign of shards gets no request, so that its runs stay as they are.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import ceil, inf

from planc_runtime.checkers.measures.sample_filtering_and_reclassification import GRACE
from planc_runtime.checkers.shards import KEYS_PER_NODE, Key, keys_of, name_of
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.shards.ownership import Ownership
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import needed_retry
from planc_vocabulary.additions import Added

_MOST_KEYS = 2000
"""Each key may cost a request at each node. An even sample of more shows the same outages."""


@dataclass(frozen=True, slots=True)
class Lookups:
    ownership: Ownership
    faults: ActiveFaults

    async def for_outages(self, operations: Sequence[Operation]) -> None:
        """Learn the shards of some requests, unless no request has needed them yet."""
        if self.ownership.known or not all(map(_was_prompt, operations)):
            await self._learn_if_sharded(operations)

    async def for_data(self) -> None:
        """Learn the shards of all data, which decide whether a fault could have lost any."""
        await self._learn_if_sharded(self._all_operations())

    async def for_bystanders(self) -> None:
        """Find out whether the nodes of faults, which have served no change, have other keys."""
        targets = dict.fromkeys(node for fault in self.faults.all for node in fault.nodes)
        for cluster, keys in _keys_by_cluster(self._all_operations()).items():
            for node in self.ownership.factory.topology.nodes_of(cluster):
                if node in targets and await self.ownership.redirects(node, keys[0]):
                    await self.ownership.learn(cluster, keys)
                    break

    async def shards_with_leaders(self, cluster: str) -> set[frozenset[ClusterNode]]:
        """Return the shards of a cluster. Several leaders suggest some, except in a fault."""
        nodes = self.ownership.factory.topology.nodes_of(cluster)
        is_calm = all(each.record.end is not None for each in self.faults.all)
        has_several = sum(each.role == "leader" for each in nodes) > 1
        if self.ownership.is_announced(cluster) or (
            has_several and (is_calm or self._looks_sharded(cluster))
        ):
            await self.ownership.survey(cluster)
        return self.ownership.shards(cluster)

    async def numbers_for_each_shard(self, cluster: str, prefix: str, first: int) -> list[int]:
        """Return one number from `first` on for each shard, which has the key `PREFIX-NUMBER`."""
        if not (self.ownership.is_announced(cluster) or self.ownership.shards(cluster)):
            return []
        count = KEYS_PER_NODE * len(self.ownership.factory.topology.nodes())
        numbers = {f"{prefix}-{number}": number for number in range(first, first + count)}
        owners = await self.ownership.learn(cluster, list(numbers))
        return sorted({shard: numbers[key] for key, shard in reversed(owners.items())}.values())

    async def _learn_if_sharded(self, operations: Iterable[Operation]) -> None:
        ownership = self.ownership
        for cluster, keys in _keys_by_cluster(operations).items():
            is_known = ownership.is_announced(cluster) or ownership.shards(cluster)
            if is_known or self._looks_sharded(cluster):
                await ownership.learn(cluster, keys)

    def _looks_sharded(self, cluster: str) -> bool:
        """Return whether requests were redirected, and several nodes served keys of their own."""
        if not self.ownership.factory.config.added[Added.RESENT]:
            return False
        served = [o for o in self._all_operations() if o.served and o.cluster == cluster]
        first_fault = min((each.record.start for each in self.faults.all), default=inf)
        early = [each for each in served if (each.completed or inf) < first_fault]
        # After a failover a key has a second node, so only the time before the faults can refute.
        is_enough = len(early) >= 2 * KEYS_PER_NODE
        nodes: dict[str, dict[str, set[str | None]]] = defaultdict(lambda: defaultdict(set))
        for each in early if is_enough else served:
            nodes[each.f][name_of(each.key)].add(each.node)
        return any(
            len(set().union(*of_keys.values())) > 1
            and not (is_enough and any(len(each) > 1 for each in of_keys.values()))
            for of_keys in nodes.values()
        )

    def _all_operations(self) -> list[Operation]:
        oplog = self.ownership.oplog
        return [*oplog.history, *(*each.history for each in oplog.call_histories.values())]


def _was_prompt(operation: Operation) -> bool:
    return operation.served and not needed_retry(operation) and (operation.latency or 0) <= GRACE


def _keys_by_cluster(operations: Iterable[Operation]) -> dict[str, list[Key]]:
    found: dict[str, dict[Key, None]] = defaultdict(dict)
    for each in operations:
        if each.cluster is not None and (keys := keys_of(each)):
            found[each.cluster] |= dict.fromkeys(keys)
    return {name: list(keys)[:: ceil(len(keys) / _MOST_KEYS)] for name, keys in found.items()}
