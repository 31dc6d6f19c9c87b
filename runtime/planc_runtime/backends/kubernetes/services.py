"""Selection of the Services through which clients reach the pods of a Deployment.

A Service that is wrong must be used all the same, because users would use it. It is therefore not
enough to look for one that leads to the plan's port.
"""

import asyncio
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from planc_runtime.backends.kubernetes.workloads import workload_of
from planc_runtime.interfaces.node import Balancer
from planc_runtime.kubernetes_api.memory_headroom import lasting_containers
from planc_runtime.kubernetes_api.resources import Object
from planc_vocabulary.result_kinds import Routine

PUBLISH_TIMEOUT = 40.0
"""Seconds for a ready pod to appear in a Service. DNS may cache an empty headless one for 30 s."""
_CONNECT_TIMEOUT = 3.0
_RETRY = 0.2


@dataclass(frozen=True, slots=True)
class ServicePort:
    service: str
    name: str
    port: int
    target: int | str
    """The port of the pod, or the name of one that the pod lacks."""
    balancer: Balancer
    headless: bool
    selects: bool
    """False if the Service has the Deployment's name, but its selector misses the pods."""

    def __str__(self) -> str:
        return f"port {self.port} of the Service {self.service}"

    @property
    def is_for_monitoring(self) -> bool:
        return any(_names_metrics(each) for each in (self.name, self.service.rpartition("-")[2]))


def _names_metrics(name: str) -> bool:
    return "metrics" in name or "prometheus" in name


def service_ports(services: Sequence[Object], pod: Object, namespace: str) -> list[ServicePort]:
    """Return the TCP ports of the Services that are meant for a pod, its namesake's first."""
    workload, labels = workload_of(pod), pod["metadata"].get("labels") or {}
    namesake = workload and workload.name
    found: list[ServicePort] = []
    for service in services:
        name, spec = service["metadata"]["name"], service["spec"]
        selector = spec.get("selector") or {}
        selects = selector.items() <= labels.items()
        # Such a Service ignores readiness, because peers use it to find each other.
        for_peers = spec.get("publishNotReadyAddresses")
        if selector and spec.get("clusterIP") and not for_peers and (selects or name == namesake):
            found += _ports_of(service, pod, namespace, selects=selects)
    if any(each.selects and not each.headless and not each.is_for_monitoring for each in found):
        # The namesake may be switched to another Deployment, as in a blue-green release.
        found = [each for each in found if each.selects]
    return sorted(found, key=lambda each: (each.service != namesake, each.service))


def _ports_of(
    service: Object, pod: Object, namespace: str, *, selects: bool
) -> Iterator[ServicePort]:
    name, spec = service["metadata"]["name"], service["spec"]
    declared = (
        port for each in lasting_containers(pod["spec"]) for port in each.get("ports") or ()
    )
    numbers = {each.get("name"): each["containerPort"] for each in declared}
    headless = spec["clusterIP"] == "None"
    for each in spec.get("ports") or ():
        written = each.get("targetPort") or each["port"]
        target = numbers.get(written, written)
        # The name of a headless Service resolves to the pods, so nothing translates the port.
        balancer = (
            Balancer(f"{name}.{namespace}.svc", target if isinstance(target, int) else each["port"])
            if headless
            else Balancer(spec["clusterIP"], each["port"])
        )
        if each.get("protocol", "TCP") == "TCP":
            label = each.get("name", "")
            yield ServicePort(name, label, each["port"], target, balancer, headless, selects)


def choose(
    offered: Sequence[ServicePort], ports: Mapping[str, int], closed: Collection[int | str]
) -> dict[str, list[ServicePort]]:
    """Return the ports of Services that stand for each port of the plan, the broken ones first.

    `closed` has the targets at which the pod accepts no connection.
    """
    chosen = _choose([each for each in offered if not each.headless], ports, closed)
    for name, found in _choose([each for each in offered if each.headless], ports, closed).items():
        if not chosen[name] and not any(each.is_for_monitoring for each in found):
            chosen[name] = found
    return {name: found for name, found in chosen.items() if found}


def _choose(
    offered: Sequence[ServicePort], ports: Mapping[str, int], closed: Collection[int | str]
) -> dict[str, list[ServicePort]]:
    chosen: dict[str, list[ServicePort]] = {}
    stray = [each for each in offered if each.target not in ports.values()]
    for name, number in ports.items():
        exact = [each for each in offered if each.target == number]
        if any(not each.is_for_monitoring for each in offered) and not _names_metrics(name):
            # Users do not reach the program through a Service that exists for its metrics.
            exact = [each for each in exact if not each.is_for_monitoring]
        twins = {(each.name, each.port) for each in exact}
        alike = [
            each
            for each in (stray if exact else offered)
            if each.name == name or each.port == number or (each.name, each.port) in twins
        ]
        chosen[name] = [e for e in alike if e.target in closed] + exact if exact else alike[:1]
    # The first port of a Service that has none of the plan's stands for the plan's main port. It
    # leads to a proxy in front of the program, or it is wrong.
    used = {e.service for found in chosen.values() for e in found if not e.is_for_monitoring}
    unused = [e for e in offered if e.service not in used and not e.is_for_monitoring]
    main = next((name for name in ports if not _names_metrics(name)), None)
    if main is not None and not chosen[main] and not used:
        chosen[main] = unused[:1]
    return chosen


@dataclass(frozen=True, slots=True)
class Entrances:
    """The Services of one cluster."""

    balancers: Mapping[int, tuple[Balancer, ...]]
    """See `Placement.balancers`."""
    remarks: Sequence[str]


async def find_entrances(
    cluster: str, offered: Sequence[ServicePort], address: str, ports: Mapping[str, int]
) -> Entrances:
    """Choose a cluster's Services, and wait until they lead to the ready pod at an address."""
    # A program may log a connection without a request, so only candidates get one.
    candidates = choose(offered, ports, {each.target for each in offered}).values()
    targets = list({each.target for found in candidates for each in found})
    accepted = await asyncio.gather(*(_accepts(address, each) for each in targets))
    closed = {target for target, is_open in zip(targets, accepted, strict=True) if not is_open}
    chosen = choose(offered, ports, closed)
    remarks = []
    for name, found in chosen.items():
        for each in found:
            problem = await _problem(each, closed)
            route = f"clients reach the port `{name}` of {cluster} at {each}"
            remarks.append(route + problem if problem else Routine(route))
    if ports and not chosen:
        remarks.append(
            f"no Service leads to {cluster}, so clients address its pods, whether or not they are "
            "ready"
        )
    balancers = {ports[name]: tuple(e.balancer for e in found) for name, found in chosen.items()}
    return Entrances(balancers, remarks)


async def _problem(port: ServicePort, closed: Collection[int | str]) -> str:
    """Wait until a Service works. Return a clause that says why it does not, or nothing."""
    if not port.selects:
        return ", whose `selector` does not match the labels of the pods"
    if isinstance(port.target, str):
        return f", whose `targetPort` is {port.target!r}, but no port of the pods has that name"
    if port.target in closed:
        return f", whose `targetPort` is {port.target}, where the pods accept no connection"
    deadline = time.monotonic() + PUBLISH_TIMEOUT
    while not await _accepts(port.balancer.address, port.balancer.port):
        if time.monotonic() > deadline:
            return f", which accepted no connection within {PUBLISH_TIMEOUT:g} s"
        await asyncio.sleep(_RETRY)
    return ""


async def _accepts(address: str, port: int | str) -> bool:
    if isinstance(port, str):
        return False
    with suppress(OSError, TimeoutError):
        async with asyncio.timeout(_CONNECT_TIMEOUT):
            _, writer = await asyncio.open_connection(address, port)
        writer.close()
        return True
    return False
