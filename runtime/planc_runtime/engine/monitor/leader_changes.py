"""The takeovers among the leaders of a cluster, which has one leader for each of its shards."""

from collections.abc import Collection, Mapping, Sequence

from planc_runtime.engine.nodes.node import ClusterNode

_Shards = Collection[frozenset[ClusterNode]]


def without_first_claims(
    leaders: Sequence[ClusterNode],
    shards: _Shards,
    first_terms: Mapping[ClusterNode, tuple[float, float]],
    ready_at: float,
) -> list[ClusterNode]:
    """Leave out the nodes that led only until their shard was formed, as those of Redis do."""
    found = list(leaders)
    claims = [node for node in dict.fromkeys(leaders) if first_terms[node][0] <= ready_at]
    claims.sort(key=lambda node: first_terms[node][1])
    for place, node in enumerate(claims):
        if any(node in shard and not shard.isdisjoint(claims[place + 1 :]) for shard in shards):
            found.remove(node)
    return found


def takeovers(leaders: Sequence[ClusterNode], shards: _Shards) -> list[ClusterNode]:
    """Return the nodes that have replaced a leader, given all that have become one, in order."""
    latest: dict[frozenset[ClusterNode], ClusterNode] = {}
    changes, shards = [], shards or [frozenset(leaders)]
    for node in leaders:
        own = [shard for shard in shards if node in shard]
        if not own:
            latest.clear()  # It may have replaced the leader of any shard.
        if not any(latest.get(shard) is node for shard in own):
            changes.append(node)
        latest |= dict.fromkeys(own, node)
    # The first leader of each shard has replaced nobody.
    return changes[len(shards) :]
