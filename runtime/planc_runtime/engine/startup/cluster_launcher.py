"""Cluster launcher, which places all nodes so that they know each other, then starts them.

Clusters start concurrently, except that a cluster waits for the clusters that its settings name.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.import_path import project_path
from planc_runtime.engine.nodes.certificates import SECRET
from planc_runtime.engine.nodes.dependencies import check_needs, program_folders, program_of
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.templates import (
    number,
    plain,
    render_argv,
    render_template,
    render_templates,
)
from planc_runtime.engine.probes.node_commands import run_on_node
from planc_runtime.engine.probes.readiness import log_tail, wait_ready
from planc_runtime.engine.startup.copied_files import copies_of
from planc_runtime.engine.startup.planted_bugs import planted
from planc_runtime.engine.startup.run_as_user import as_user
from planc_runtime.engine.startup.start_order import clusters_in, prerequisites
from planc_runtime.engine.usercode.dispatcher import OBSERVER, TESTER
from planc_runtime.errors import CannotRun, NotSupported, PlancError, StepFailed
from planc_runtime.faults.link_faults import both_ways
from planc_runtime.interfaces.backend import HasImages, HasLinks, ReportsMissing, World
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.interfaces.node import Launch, NodeInfo, Peer, Placement, StopPolicy
from planc_runtime.plan.entities import Cluster, Nodes, NormalLinks, PlantedBug, Service
from planc_runtime.plan.expr import ErrorExpr
from planc_runtime.plan.limit_checks import check_limit
from planc_runtime.plan.scope import Scope
from planc_vocabulary import limits

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


def place_cluster(cluster: Cluster, stage: Stage) -> list[ClusterNode]:
    """Reserve an address and directories for every node of a cluster, including spare nodes."""
    placed: list[ClusterNode] = []
    for name, members in _named(cluster, stage.scope()):
        taken = name in stage.machines or name in stage.hosts or name in (OBSERVER, TESTER)
        machine = f"{cluster.name}-{name}" if taken else name
        stage.machines.add(machine)
        placement = stage.world.place(machine, dict(members.service.ports))
        node = ClusterNode(
            name,
            cluster.name,
            len(placed) + 1,
            members.service,
            stage.world.node(placement),
            zone=members.zone,
            spare=members.spare,
        )
        node.ip6 = _ip6(placement, stage.world)
        node.papers = stage.papers.of_observer
        node.told = stage.tell
        node.started = stage.observer.watch
        node.doubted = stage.observer.sights.doubt
        node.leaving = stage.observer.deaths.look
        node.told_of = clusters_in(cluster.settings)
        placed.append(node)
    return placed


def _ip6(placement: Placement, world: World) -> Any:
    """Return a node's IPv6 address, or an expression that raises the reason why it has none."""
    if placement.address6 is not None:
        return placement.address6
    reason = world.missing.get("ipv6") if isinstance(world, ReportsMissing) else None
    lack = "give nodes an IPv6 address"
    return ErrorExpr("ip6", NotSupported(world.name, f"{lack} here: {reason}" if reason else lack))


def _named(cluster: Cluster, scope: Scope) -> Iterator[tuple[str, Nodes]]:
    """Yield names in order: n1, n2, ... without `as`; gw, or gw1, gw2, ... with `as gw`."""
    numbered = 0
    for members in cluster.members:
        count = int(check_limit(limits.NODES, number(members.count, scope)))
        for position in range(1, count + 1):
            if members.name is None:
                numbered += 1
                yield f"n{numbered}", members
            else:
                yield members.name if count == 1 else f"{members.name}{position}", members


def prepare_launches(cluster: Cluster, nodes: Sequence[ClusterNode], stage: Stage) -> None:
    """Compute the launch settings of a cluster's nodes. Raises NotInstalled for missing
    programs.
    """
    peers = tuple(_peer(node) for node in nodes)
    check_needs(dict.fromkeys(node.service for node in nodes), stage)
    for node in nodes:
        node.tls_files = stage.papers.paths(node)
        node.launch = _launch(cluster, node, peers, stage)
        node.host = _host(node.placement, node.launch)


def _host(placement: Placement, launch: Launch) -> str:
    """Return the address to connect to: IPv6 if the node is configured with only that, else
    IPv4.
    """
    told = "\n".join([*(launch.argv or ()), *launch.env.values(), *launch.files.values()])
    six = placement.address6
    if six is None or not _is_named(six, told) or _is_named(placement.address, told):
        return placement.address
    return six


def _is_named(address: str, text: str) -> bool:
    """Return whether a string contains this address, not merely as the prefix of a longer one."""
    longer = r"\w:" if ":" in address else r"\w."
    return re.search(rf"(?<![{longer}]){re.escape(address)}(?![{longer}])", text) is not None


def _peer(node: ClusterNode) -> Peer:
    place = node.placement
    return Peer(node.name, place.address, dict(place.ports), node.zone, place.address6)


def _launch(cluster: Cluster, node: ClusterNode, peers: tuple[Peer, ...], stage: Stage) -> Launch:
    service = node.service
    plant = planted(service, stage.options.plants)
    params = _parameters(cluster, service, plant, stage.scope())
    info = NodeInfo(
        name=node.name,
        address=node.placement.address,
        ports=dict(node.placement.ports),
        data=node.placement.data,
        cluster=cluster.name,
        index=node.index,
        peers=peers,
        params=params,
        planted=frozenset(stage.options.plants).intersection(service.plants),
        seed=stage.rng("node", node.machine).getrandbits(32),
        address6=node.placement.address6,
        tls=node.tls_files if isinstance(node.tls_files, dict) else {},
    )
    papers = stage.papers.files(node)
    scope = stage.scope().with_names(**_names(node, info))
    folder = stage.root / service.folder
    argv = _argv(service, plant, scope, stage)
    return Launch(
        info=info,
        argv=_with_user(service, argv, node, scope, stage),
        entry=service.python if argv is None else None,
        path=tuple(dict.fromkeys([folder, stage.plan_folder, *project_path(stage.root)])),
        env={
            **render_templates(service.env, scope),
            **(render_templates(plant.env, scope) if plant else {}),
        },
        files={
            **render_templates(service.files, scope),
            **copies_of(service, stage.root),
            **papers,
        },
        modes={
            **{name: int(mode, 8) for name, mode in service.modes.items()},
            **dict.fromkeys(papers, SECRET),
        },
        stop=StopPolicy(service.stop.signal, number(service.stop.kill_after, scope)),
        coverage=stage.options.coverage,
        service=service.name,
        cwd=None
        if service.cwd is None
        else _cwd(render_template(service.cwd, scope), folder, stage.root),
        programs=() if stage.world.name == "sim" else program_folders(service, stage.root),
    )


def _cwd(path: str, folder: Path, root: Path) -> Path:
    """Resolve a directory like other paths: from the service's file, then from the root."""
    from_root = not (folder / path).exists() and (root / path).is_dir()
    return (root if from_root else folder) / path


def _parameters(
    cluster: Cluster, service: Service, plant: PlantedBug | None, scope: Scope
) -> dict[str, Any]:
    """Return a service's parameters. A planted bug overrides the cluster, which overrides the
    service.
    """
    chosen: dict[str, Any] = dict(service.params)
    chosen.update({name: v for name, v in cluster.settings.items() if name in service.params})
    chosen.update(plant.params if plant else {})
    return {name: plain(value, scope) for name, value in chosen.items()}


def _names(node: ClusterNode, info: NodeInfo) -> dict[str, Any]:
    peers = [
        {
            "name": p.name,
            "ip": p.address,
            "ip6": p.address6 or node.ip6,
            "port": dict(p.ports),
            "zone": p.zone,
            "index": index,
        }
        for index, p in enumerate(info.peers, start=1)
    ]
    return {
        "node": node,
        "port": dict(info.ports),
        "param": dict(info.params),
        "peers": peers,
        "tls": node.tls_files,
    }


def _argv(
    service: Service, plant: PlantedBug | None, scope: Scope, stage: Stage
) -> tuple[str, ...] | None:
    if service.command is None:
        return None
    if stage.world.name == "sim":
        if service.python is None:
            raise NotSupported(
                "sim",
                f"run the program of service {service.name!r}",
                help='give it a `python "module:main"` form, or run it --on local',
            )
        return None
    argv = render_argv(service.command, scope)
    argv += render_argv(plant.args, scope) if plant is not None and plant.args is not None else ()
    if isinstance(stage.world, HasImages) and stage.world.uses_image(service.name):
        return argv
    return (program_of(service, argv[0], stage.root), *argv[1:])


def _with_user(
    service: Service,
    argv: tuple[str, ...] | None,
    node: ClusterNode,
    scope: Scope,
    stage: Stage,
) -> tuple[str, ...] | None:
    """Return a command that runs as the service's user. Containers manage their own users."""
    if argv is None or service.user is None or stage.world.name != "local":
        return argv
    return as_user(render_template(service.user, scope), argv, node.placement.data)


async def start_nodes(nodes: Sequence[ClusterNode], stage: Stage, *, usable: bool = True) -> None:
    """Start a cluster's nodes concurrently and wait until all are ready.

    Raises CannotRun for the first node that fails. With `usable`, dependent clusters may start
    next.
    """
    for node in _prerequisites(nodes, stage):
        await node.usable.wait()
    await run_concurrently(_start_one(node, stage, usable) for node in nodes if not node.spare)


def _prerequisites(nodes: Sequence[ClusterNode], stage: Stage) -> Iterator[ClusterNode]:
    """Yield the nodes that must be ready before a cluster starts."""
    told = {name: others[0].told_of for name, others in stage.clusters.items() if others}
    for name in {node.cluster for node in nodes}:
        for other in prerequisites(name, told):
            yield from (node for node in stage.nodes_of(other) if not node.spare)


async def _start_one(node: ClusterNode, stage: Stage, usable: bool) -> None:
    await _set_up(node, stage)
    try:
        await node.start()
    except NotSupported:
        raise
    except PlancError as trouble:
        lines = log_tail(node)
        raise CannotRun(trouble.message, help=trouble.help or lines) from None
    await wait_ready(node, stage)
    if usable:
        node.usable.set()


async def _set_up(node: ClusterNode, stage: Stage) -> None:
    """Run the service's set-up command, once, before the node's first start."""
    if node.service.setup is None or node.launch is None or node.starts:
        return
    if stage.world.name == "sim":
        if node.service.command is not None:
            return  # It prepares the program, which the Python form replaces on `sim`.
        raise NotSupported("sim", f"run the setup command of service {node.service.name!r}")
    scope = stage.scope().with_names(**_names(node, node.launch.info))
    try:
        program, *rest = render_argv(node.service.setup, scope)
        argv = (program_of(node.service, program, stage.root), *rest)
        argv = _with_user(node.service, argv, node, scope, stage) or argv
        done = await run_on_node(node, argv, stage)
    except StepFailed as trouble:
        raise CannotRun(f"the setup command of node {node.name}: {trouble.message}") from None
    if done["exit"] != 0:
        said = (done["errors"] or done["output"]).strip()
        early = next((name for name in node.launch.files if name in said), "")
        raise CannotRun(
            f"the setup command of node {node.name} ended with {done['exit']}: {said}",
            help=early
            and f"{stage.line(node.service.location)}: {early} is written after `setup`; "
            "work on it in `command`: sh -c 'PREPARE && exec SERVER'",
        )


async def apply_normal_links(cluster: Cluster, nodes: Sequence[ClusterNode], stage: Stage) -> None:
    """Apply a cluster's baseline network conditions, and record them in the events.

    A limit on TCP's back-off matters only on backends that can cut links.
    """
    world, links, scope = stage.world, cluster.links or NormalLinks(), stage.scope()
    if cluster.links is not None and "slow" not in world.capabilities:
        raise NotSupported(world.name, f"give cluster {cluster.name!r} links of its own")
    if not isinstance(world, HasLinks) or "partition" not in world.capabilities:
        return
    if cluster.retransmit is not None and "retransmit" not in world.capabilities:
        reason = world.missing.get("retransmit") if isinstance(world, ReportsMissing) else None
        lack = "limit the pauses of TCP's retransmission"
        raise NotSupported(
            world.name,
            f"{lack} here: {reason}" if reason else lack,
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
    machines = [node.machine for node in nodes]
    lease = await world.impair(frozenset(both_ways(machines, machines)), rule)
    stage.tell("links", cluster=cluster.name, proof=lease.evidence.proof)
    stage.summary.conditions.append(f"{cluster.name}: {lease.evidence.proof}")


async def run_concurrently(work: Any) -> None:
    """Run coroutines concurrently. Raises the first error rather than an exception group."""
    try:
        async with asyncio.TaskGroup() as group:
            for part in work:
                group.create_task(part)
    except BaseExceptionGroup as troubles:
        raise first_error(troubles) from None


def first_error(troubles: BaseExceptionGroup[BaseException]) -> BaseException:
    """Return the first exception of a group that is not itself a group."""
    for trouble in troubles.exceptions:
        if isinstance(trouble, BaseExceptionGroup):
            return first_error(trouble)
        return trouble
    return troubles
