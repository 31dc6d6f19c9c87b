"""Application of the normal, fault-free network conditions that a cluster declares, such as
latency.
"""

from collections.abc import Sequence

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import NotSupported
from planc_runtime.faults.link_faults import both_ways
from planc_runtime.interfaces.backend import HasLinks, ReportsMissing, World
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.plan.declarations.entities import Cluster, NormalLinks


async def apply_normal_links(
    cluster: Cluster,
    nodes: Sequence[ClusterNode],
    world: World,
    context: EvalContext,
    recorder: Recorder,
) -> None:
    """Apply a cluster's baseline network conditions, and record them in the events.

    A limit on TCP's back-off matters only on backends that can cut links.
    """
    links, scope = cluster.links or NormalLinks(), context.scope()
    if cluster.links is not None and "slow" not in world.capabilities:
        raise NotSupported(world.name, f"give cluster {cluster.name!r} links of its own")
    if not isinstance(world, HasLinks) or "partition" not in world.capabilities:
        return
    if cluster.retransmit is not None and "retransmit" not in world.capabilities:
        reason = world.missing.get("retransmit") if isinstance(world, ReportsMissing) else None
        feature = "limit the pauses of TCP's retransmission"
        raise NotSupported(
            world.name,
            f"{feature} here: {reason}" if reason else feature,
            help=f"without `retransmit` in cluster {cluster.name!r} it runs, and heals later",
        )
    rule = LinkRule(
        delay=number(links.delay, scope),
        jitter=number(links.jitter, scope),
        loss=number(links.loss, scope),
        rate=None if links.rate is None else number(links.rate, scope),
        retransmit=None if cluster.retransmit is None else number(cluster.retransmit, scope),
    )
    if rule == LinkRule():
        return
    hosts = [node.machine for node in nodes]
    handle = await world.impair(both_ways(hosts, hosts), rule)
    recorder.emit("links", cluster=cluster.name, proof=handle.evidence.proof)
    recorder.description.conditions.append(f"{cluster.name}: {handle.evidence.proof}")
