"""Injection of network faults, such as partitions, delay and loss, on the links between hosts."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import permutations
from random import Random
from typing import Any

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.faults.capability_checks import require
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.faults.target_resolver import Targets
from planc_runtime.interfaces.backend import FaultHandle, HasLinks, HasPortFaults
from planc_runtime.interfaces.external_nodes import SharesClientAddress
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    InjectionStatus,
    installed,
    sum_effects,
)
from planc_runtime.interfaces.fault_rules import LinkRule, LinkSet, Pairs
from planc_runtime.plan.statements.actions import Fault
from planc_vocabulary.faults import ERROR_STATUSES, ON_PORT
from planc_vocabulary.port_selection import port_number
lazy from planc_runtime.faults.link_faults_for_new_clients import Cut, ExtendableHandle

CUT = LinkRule(cut=True)
_ANY_CLIENT = "a client"
"""Stands for the hosts of clients, of which a fault before the first load finds none."""
Impair = Callable[[Pairs, LinkRule], Awaitable[FaultHandle]]


def one_way(sources: Iterable[str], targets: Iterable[str]) -> LinkSet:
    """Return the links from some hosts to others, excluding those from a host to itself."""
    return LinkSet([(sources, targets)])


def both_ways(a: Iterable[str], b: Iterable[str]) -> LinkSet:
    return LinkSet(permutations([frozenset(a), frozenset(b)], 2))


def hosts_of(nodes: Iterable[FaultTarget]) -> list[str]:
    return [node.machine for node in nodes]


def pairs_for(fault: Fault, targets: Targets, topology: FaultTopology, rng: Random) -> LinkSet:
    """Return the links that a fault affects.

    `links of T` includes the links to every other node and every client, like a faulty cable. A
    partition separates only the sides that it names.
    """
    if fault.kind == "bridge":
        return both_ways(*_halves(targets.sides[0], topology, rng))
    hosts, mocks = topology.client_hosts(), topology.mock_hosts()
    clients = [host for host in hosts if host not in mocks]
    return _links(fault, targets, [*hosts_of(topology.nodes()), *hosts], clients)


def pairs_to(fault: Fault, targets: Targets, hosts: Collection[str]) -> LinkSet:
    """Return the links of a fault that end at the given client hosts."""
    if fault.kind == "bridge":
        return LinkSet()
    return _links(fault, targets, hosts, hosts).touching(hosts)


def _links(
    fault: Fault, targets: Targets, outside: Collection[str], clients: Collection[str]
) -> LinkSet:
    sides = [hosts_of(side) or clients for side in targets.sides]
    match fault.kind:
        case "partition":
            return LinkSet(permutations(map(frozenset, sides), 2))
        case "partition_one_way":
            return one_way(sides[0], sides[1])
        case "isolate":
            return both_ways(sides[0], outside)
        case "cut":
            return both_ways(sides[0], sides[1] if len(sides) > 1 else outside)
        case "refuse":
            return one_way(sides[1] if len(sides) > 1 else outside, sides[0])
        case "refuse_requests":
            return one_way({*outside}.difference(sides[0]), sides[0])
        case "cut_silently" | "cut_mid_reply":
            return one_way(sides[0], outside)
    assert fault.links is not None, fault.kind
    match fault.links.kind:
        case "to":
            return one_way(sides[0], sides[1])
        case "between":
            return both_ways(sides[0], sides[1])
        case _:
            return both_ways(sides[0], outside)


def _halves(
    bridge_nodes: Sequence[FaultTarget], topology: FaultTopology, rng: Random
) -> tuple[list[str], list[str]]:
    """Split the other nodes of the bridge's clusters into two random halves.

    The clusters that they depend on join the second half, which is never the smaller one.
    """
    clusters = {node.cluster for node in bridge_nodes}
    rest = [p for p in topology.nodes() if p.cluster in clusters and p not in bridge_nodes]
    # A half that has only an idle spare node would cut no link.
    chosen = hosts_of([each for each in rest if each.running or not each.spare])
    rng.shuffle(chosen)
    needed = (each for name in sorted(clusters) for each in topology.dependencies_of(name))
    stores = hosts_of(each for each in needed if each.cluster not in clusters)
    return chosen[: len(chosen) // 2], [*chosen[len(chosen) // 2 :], *stores]


def rule_for(kind: str, amounts: dict[str, float]) -> LinkRule:
    """Return the link rule for a kind of fault and its parameters."""
    match kind:
        case "slow":
            return LinkRule(delay=amounts["delay"], jitter=amounts.get("jitter") or 0.0)
        case "drop":
            return LinkRule(loss=amounts["share"])
        case "duplicate":
            return LinkRule(duplicate=amounts["share"])
        case "reorder":
            return LinkRule(reorder=amounts["share"])
        case "corrupt":
            return LinkRule(corrupt=amounts["share"])
        case "limit":
            return LinkRule(rate=amounts["rate"])
        case "refuse":
            return LinkRule(refuse=True)
        case "refuse_requests":
            return LinkRule(refuse_requests=(amounts["share"], _error_status(amounts["status"])))
        case "cut":
            return LinkRule(reset=True)
        case "cut_silently":
            return LinkRule(forget=True)
        case "cut_mid_reply":
            return LinkRule(cut_replies=True)
        case _:
            return CUT


def _error_status(status: float) -> int:
    if status not in ERROR_STATUSES:
        message = f"{status} is not the status of an HTTP error"
        raise CannotRun(message, help="refuse requests with a status from 400 to 599")
    return int(status)


async def impair(
    fault: Fault, targets: Targets, topology: FaultTopology, rng: Random
) -> list[FaultHandle]:
    """Apply a link fault."""
    world = topology.world
    if not isinstance(world, HasLinks):
        raise NotSupported(world.name, "impair links")
    if isinstance(world, SharesClientAddress) and world.shares_client_address:
        _require_no_mock(targets, topology)
    known = topology.client_hosts()
    pairs = pairs_for(fault, targets, topology, rng)
    links_to: Callable[[Collection[str]], Pairs] = partial(pairs_to, fault, targets)
    impair_links: Impair = world.impair
    ports: dict[str, int] = {}
    if fault.port is not None:
        # A separate method and capability ensure that no backend applies this to all ports.
        require(ON_PORT, world)
        if not isinstance(world, HasPortFaults):
            raise NotSupported(world.name, "limit a fault to one port")
        ports = port_numbers(fault.port, [*topology.nodes(), *targets.all])
        impair_links = partial(world.impair_port, ports=ports)
        pairs = _with_port(fault, pairs, ports)

        def links_to(hosts: Collection[str]) -> Pairs:
            return _with_port(fault, pairs_to(fault, targets, hosts), ports)

    rule = rule_for(fault.kind, targets.amounts)
    if fault.kind == "partition_one_way" and not targets.sides[1]:
        # Such a partition is meant to lose answers, which a request that is never sent cannot get.
        rule = replace(rule, lets_connect=True)

    async def apply(pairs: Pairs) -> FaultHandle:
        if fault.kind == "flap":
            return await flap(impair_links, pairs, float(targets.amounts["period"]))
        return await impair_links(pairs, rule)

    cutting = targets.all if fault.kind == "cut_mid_reply" else ()
    end_cuts = begin_cuts(topology, cutting, ports)
    try:
        handle = await apply(pairs)
    except BaseException:
        end_cuts()
        raise
    if fault.kind == "cut":
        # Connections are reset once, so the fault does not stay active.
        healed = await handle.heal()
        return [CallbackHandle(replace(handle.evidence, effect=healed.effect))]
    if fault.kind == "cut_silently":
        return [handle]  # Later clients have only new connections.
    cut = Cut()
    if rule.cut or rule.refuse or rule.loss >= 1:
        hidden = frozenset(host for link in links_to([_ANY_CLIENT]) for host in link)
        cut = Cut(pairs, hidden, fault.port)
    return [
        ExtendableHandle(
            handle, known, links_to, apply, linkless=not pairs, on_healed=end_cuts, cut=cut
        )
    ]


def _require_no_mock(targets: Targets, topology: FaultTopology) -> None:
    """Raise NotSupported if a fault must tell the clients from a mock with the same address."""
    if mocks := [node.display_name for node in targets.all if node.is_mock]:
        raise NotSupported(
            topology.world.name,
            f"impair only the links of the mock {mocks[0]}: it shares its address with all clients",
            help="inject the fault into the node's links, or make the mock slow or fail instead",
        )
    if not all(targets.sides) and topology.mock_hosts():
        raise NotSupported(
            topology.world.name,
            "impair only the links of the clients: they share their address with the mocks",
            help="write `links of NODE`, or use no mock in this scenario",
        )


def port_numbers(port: str, nodes: Sequence[FaultTarget]) -> dict[str, int]:
    """Return the number of a port on each host that has it."""
    by_host = {node.machine: _ports_of(node) for node in nodes}
    # A node may listen on a number that only another service declares.
    if owners := [host for host, ports in by_host.items() if port_number(ports, port)]:
        return {host: port_number(by_host[host], port) or 0 for host in owners}
    known = dict.fromkeys(name for ports in by_host.values() for name in ports)
    raise CannotRun(f"no node has the port `{port}`", help=f"available: {', '.join(known)}")


def _ports_of(node: Any) -> Mapping[str, int]:
    return {"http": node.port} if node.is_mock else dict(node.placement.ports)


def _with_port(fault: Fault, pairs: LinkSet, ports: Collection[str]) -> LinkSet:
    """Keep the links that can carry traffic of a port. Only its owner can refuse connections."""
    is_refusal = fault.kind in ("refuse", "refuse_requests")
    return pairs.to(ports) if is_refusal else pairs.touching(ports)


async def flap(impair_links: Impair, pairs: Pairs, period: float) -> FaultHandle:
    """Alternately cut and heal links, each for half of a period, until the fault is healed."""
    clock = asyncio.get_running_loop().time
    began, first = clock(), await impair_links(pairs, CUT)
    cuts = 1
    healed: list[Evidence] = []

    async def go_on() -> None:
        nonlocal cuts
        handle = first
        try:
            while True:
                # Absolute deadlines avoid drift, because verifying a cut and a heal takes time.
                await asyncio.sleep(began + (cuts - 0.5) * period - clock())
                healed.append(await handle.heal())
                await asyncio.sleep(began + cuts * period - clock())
                handle = await impair_links(pairs, CUT)
                cuts += 1
        finally:
            if len(healed) < cuts:
                healed.append(await handle.heal())

    task = asyncio.create_task(go_on(), name="flap")

    async def heal() -> Evidence:
        task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await task
        effect = sum_effects([evidence.effect for evidence in healed])
        if first.evidence.hold is not InjectionStatus.INSTALLED:
            return replace(first.evidence, effect=effect)
        times = f"{cuts} time{'s' if cuts > 1 else ''}"
        summary = installed(f"{len(pairs)} links were cut {times}, and are healed")
        return replace(summary, effect=effect)

    return CallbackHandle(first.evidence, heal)


def begin_cuts(
    topology: FaultTopology, nodes: Sequence[Any], ports: Mapping[str, int] | None = None
) -> Callable[[], None]:
    """Record a fault of some nodes or mocks, with the port of each if it is limited to one."""
    if not nodes:
        return lambda: None
    hit = (node for node in nodes if not node.is_mock and (not ports or node.machine in ports))
    return topology.reply_cuts.begin((node.host, (ports or {}).get(node.machine)) for node in hit)
