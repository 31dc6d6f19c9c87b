"""The one place that knows which nodes own a key. It notes in the record all that it learns."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from string import ascii_lowercase, digits

from planc_runtime.checkers.shards import KEYS_PER_NODE, Key, Shard, Shards, name_of
from planc_runtime.engine.clients.factory import ClientFactory, enables_redis_cluster
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.record.facts import KeyOwners
from planc_runtime.engine.shards.declared_owners import DeclaredOwners
from planc_runtime.engine.shards.questions import Owners, Source
from planc_runtime.engine.shards.redirect_owners import RedirectOwners
from planc_runtime.engine.shards.sources import source_of
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.history.operation_kinds import PROBE_KEY
from planc_runtime.plan.values.evaluation_errors import Missing, NotNodes
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.value_formatting import show
from planc_vocabulary.operation_verbs import OWNERS

_DECLARE = f"give the client an operation `{OWNERS}(k)` that returns the names of the key's nodes"


@dataclass(frozen=True, slots=True)
class Ownership:
    factory: ClientFactory
    oplog: OperationLog
    recorder: Recorder
    _sources: dict[str, Source | None] = field(default_factory=dict)
    _layouts: dict[str, set[frozenset[ClusterNode]]] = field(default_factory=dict)
    """The shards of each cluster that has been surveyed. An unsharded one has none."""

    @property
    def known(self) -> Shards:
        return self.recorder.run_results.record.shards

    async def owners_among(self, target: NodeSet, key: object) -> NodeSet:
        """Evaluate `owners(C, KEY)`."""
        if not isinstance(key, str | int) or len(list(target.clusters)) != 1:
            message = f"`{OWNERS}` needs the nodes of one cluster, and a string or a whole number"
            raise NotNodes(message, help=f'write it as in `{OWNERS}(store, "a")`')
        [own] = target.clusters
        # The client may reach the shards through the routers of another cluster.
        others = (e for e in self.factory.topology.clusters if e != own and self._is_declared(e))
        cluster = own if self.is_announced(own) else next(others, own)
        if (source := self._source(cluster)) is None:
            raise NotNodes(f"no client can find the owners of a key in {own}", help=_DECLARE)
        await self.survey(cluster, [key])
        if self.shards(cluster):
            found = await source.owners([key])
            self._note(cluster, found)
            if key in found:
                return NodeSet(tuple(each for each in target if each in found[key]))
        elif cluster in self._layouts:
            if isinstance(source, RedirectOwners) and not source.has_seen_redirect:
                message = f"no node of {own} redirects a read, so the owners of a key are unknown"
                raise NotNodes(message, help=_DECLARE)
            return NodeSet(target.nodes)
        raise Missing(f"no node of {own} has reported the owners of {show(key)}")

    def is_announced(self, cluster: str) -> bool:
        """Return whether the plan says that a cluster may be sharded, by its client or service."""
        nodes = self.factory.topology.nodes_of(cluster)
        return self._is_declared(cluster) or any(enables_redis_cluster(e.service) for e in nodes)

    async def redirects(self, node: ClusterNode, key: Key) -> bool:
        """Return whether a node sends the read of a key elsewhere, which costs one request."""
        source = self._source(node.cluster)
        return isinstance(source, RedirectOwners) and await source.redirects(node, key)

    async def learn(self, cluster: str, keys: Sequence[Key]) -> dict[str, Shard]:
        """Look up some keys if a cluster is sharded, and return their owners by `name_of`."""
        try:
            await self.survey(cluster, keys)
            if (source := self._source(cluster)) is None or not self.shards(cluster):
                return {}
            self._note(cluster, await source.owners(keys))
        except NotNodes as mistake:
            self.recorder.remark(f"planc knows no owners of keys, because {mistake.message}")
            return {}
        found = {name_of(key): self.known.owners(cluster, key) for key in keys}
        return {name: shard for name, shard in found.items() if shard}

    async def keys_at(
        self, cluster: str, names: Mapping[str, str], keys: Sequence[Key]
    ) -> dict[str, list[Key]] | None:
        """Return the keys that each of some nodes must have, or None if they form no shards.

        `names` has the display name of each node.
        """
        owners = await self.learn(cluster, keys)
        if not owners or self.known.members.isdisjoint(names.values()):
            return None
        # A node that redirects every key may be a replica that has lost them all.
        is_complete = not isinstance(self._source(cluster), RedirectOwners)
        return {
            node: [key for key in keys if name in owners.get(name_of(key), (name,))]
            if is_complete or name in self.known.members
            else list(keys)
            for node, name in names.items()
        }

    async def clusters_behind(self, cluster: str, keys: Sequence[Key]) -> list[str]:
        """Return the other clusters whose nodes own the keys that a cluster of routers serves."""
        if not self._is_declared(cluster):
            return []
        await self.learn(cluster, keys)
        owners = {node.cluster for shard in self.shards(cluster) for node in shard}
        return sorted(owners - {cluster})

    def shards(self, cluster: str) -> set[frozenset[ClusterNode]]:
        """Return the nodes of each shard that a survey has found."""
        return self._layouts.get(cluster, set())

    async def survey(self, cluster: str, keys: Sequence[Key] = ()) -> None:
        """Find the shards of a cluster once, by a sample that begins with some keys."""
        if cluster in self._layouts or (source := self._source(cluster)) is None:
            return
        size = KEYS_PER_NODE * len(self.factory.topology.nodes())
        sample = [*keys[:size], *_made_up(keys, size)]
        found = await source.owners(sample)
        shards = set(found.values())
        if len(shards) > 1 and isinstance(source, RedirectOwners):
            # A leader that is replaced during the survey looks like two shards, but only once.
            found = await source.owners(sample)
            shards = set(found.values())
        if len(shards) > 1 or (shards and self.is_announced(cluster)):
            self._layouts[cluster] = shards
            self._note(cluster, found)
        elif not self.is_announced(cluster) and any(
            each.running for each in self.factory.topology.nodes_of(cluster)
        ):
            self._layouts[cluster] = set()

    def _note(self, cluster: str, found: Owners) -> None:
        record, nodes = self.recorder.run_results.record, self.factory.topology.nodes()
        names = {
            owners: tuple(each.display_name for each in nodes if each in owners)
            for owners in set(found.values())
        }
        moved: dict[Shard, list[str]] = defaultdict(list)
        for key, owners in found.items():
            if self.known.owners(cluster, key) != names[owners]:
                moved[names[owners]].append(name_of(key))
        for shard, keys in moved.items():
            record.append(KeyOwners(len(record.entries), cluster, shard, tuple(keys)))

    def _is_declared(self, cluster: str) -> bool:
        return isinstance(self._source(cluster), DeclaredOwners)

    def _source(self, cluster: str) -> Source | None:
        if self._sources.get(cluster) is None:
            self._sources[cluster] = source_of(cluster, self.factory, self.oplog)
        return self._sources[cluster]


def _made_up(examples: Sequence[Key], count: int) -> list[Key]:
    """Return keys of the type of some others, which differ in their start and in their end."""
    if examples and isinstance(first := examples[0], int):
        return [first + 1 + number for number in range(count)]
    initials = ascii_lowercase + digits
    return [f"{initials[n * 7 % len(initials)]}-{PROBE_KEY}-{n}" for n in range(count)]
