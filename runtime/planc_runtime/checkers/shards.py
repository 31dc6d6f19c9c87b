"""The owners of keys, as far as a run has learned them.

A cluster that is not sharded, or whose shards planc cannot see, has no entry.
"""

from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable
from dataclasses import dataclass, field

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation

Shard = tuple[str, ...]
"""The display names of a key's primary and replicas."""
Key = str | int


@dataclass(slots=True)
class Shards:
    members: set[str] = field(default_factory=set)
    """The nodes that have owned some key, which the plan need not have used."""
    _owners: dict[str, dict[str, list[Shard]]] = field(default_factory=lambda: defaultdict(dict))
    """For each cluster to which requests go, the successive owners of each key."""

    def __bool__(self) -> bool:
        return bool(self.members)

    def add(self, cluster: str, shard: Shard, keys: Iterable[str]) -> None:
        """Enter the latest owners of some keys, each of which `name_of` has named."""
        self.members.update(shard)
        for key in keys:
            self._owners[cluster].setdefault(key, []).append(shard)

    def owners(self, cluster: str | None, key: object) -> Shard:
        """Return the latest owners of a key, or none if they are not known."""
        return (self._successive(cluster, key) or [()])[-1]

    def may_hold(self, nodes: Collection[str], operation: Operation) -> bool:
        """Return whether one of some nodes may ever have had the data of an operation."""
        known = [self._successive(operation.cluster, key) for key in keys_of(operation)]
        owners = (node for shards in known for shard in shards for node in shard)
        return not (known and all(known)) or any(node in nodes for node in owners)

    def _successive(self, cluster: str | None, key: object) -> list[Shard]:
        # A stored history names the cluster only if there are several.
        keys = self._owners.get(cluster or next(iter(self._owners), ""), {})
        return keys.get(name_of(key), [])


def name_of(key: object) -> str:
    return str(canonical(key))


def keys_of(operation: Operation) -> list[Key]:
    """Return the key of an operation, or those of a transaction's steps."""
    if not operation.args:
        return []
    normalized = normalize_operation(operation)
    keys: list[Hashable] = [operation.key]
    if normalized.f == "txn" and operation.workload:
        keys = [key for _, key, _ in normalized.args[0]]
    return [each for each in keys if isinstance(each, str | int)]
