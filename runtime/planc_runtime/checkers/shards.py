"""The owners of keys, as far as a run has learned them.

A cluster that is not sharded, or whose shards planc cannot see, has no entry.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import verb_of
from planc_vocabulary.operation_verbs import VERBS

Shard = tuple[str, ...]
"""The display names of a key's primary and replicas."""
Key = str | int

KEYS_PER_NODE = 10
"""A sample with this many keys for each node misses a shard once in 20,000 times."""


@dataclass(slots=True)
class Shards:
    members: set[str] = field(default_factory=set)
    """The nodes that have owned some key, which the plan need not have used."""
    _owners: dict[str, dict[str, list[Shard]]] = field(default_factory=lambda: defaultdict(dict))
    """For each cluster to which requests go, the successive owners of each key."""

    def __bool__(self) -> bool:
        return bool(self.members)

    @property
    def present(self) -> set[str]:
        """The nodes that own some key now."""
        return {*shards[-1] for keys in self._owners.values() for shards in keys.values()}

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
    verb, keys = verb_of(operation), [operation.key]
    if verb == "txn" and operation.args:
        steps = normalize_operation(operation).args[0]
        keys = [each[1] for each in steps if len(each) > 1] if operation.workload else []
    elif not _has_key(operation, verb):
        return []
    return [each for each in keys if isinstance(each, str | int)]


def _has_key(operation: Operation, verb: str) -> bool:
    if operation.means is not None:
        return operation.means.key is not None
    # An operation on the only collection has just a value.
    return len(operation.args) > (verb in VERBS and "value" in VERBS[verb].roles)
