"""Injection, verification and healing of a network fault that affects only one port.

Partitions and refusals are firewall entries (`port_filter`), and other impairments are rules of the
switch. A probe is a TCP segment of the port with a wrong checksum. It takes the path of the port's
traffic, but no program ever receives it.
"""

import asyncio
import itertools
from collections import Counter
from collections.abc import Callable
from dataclasses import replace

from planc_host.polling import poll_async
from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.linux.netns import ethernet_frames
from planc_runtime.linux.netns.fault_verification import PROBE_TIMEOUT, describe_links
from planc_runtime.linux.netns.link_fault_handle import LinkFaultHandle, inactive_handle
from planc_runtime.linux.netns.link_rule_merging import shape_of
from planc_runtime.linux.netns.port_filter import (
    ANSWERS_FROM,
    CUT_FROM,
    CUT_TO,
    REFUSED_TO,
    FilterEntry,
)
from planc_runtime.linux.netns.probe_socket import DISCARD_PORT
from planc_runtime.linux.netns.rpc_client import NetnsError
lazy from planc_runtime.linux.netns.link_control import LinkControl

FAULT_NUMBERS = itertools.count(1)


def impair_port(
    network: LinkControl, pairs: Pairs, rule: LinkRule, ports: Ports
) -> LinkFaultHandle:
    """Apply a rule to a port. It is active on return and is verified in the background."""
    if not pairs:
        return inactive_handle(skipped("no link between these hosts leads to the port"))
    fault = _PortFault(network, pairs, rule, ports)
    try:
        injected = fault.inject()
    except NetnsError as error:
        return inactive_handle(indeterminate(f"the kernel refused it: {error.strerror}"))
    return LinkFaultHandle(injected, fault.remove, fault.healed, fault.verify(injected))


class _PortFault:
    def __init__(self, network: LinkControl, pairs: Pairs, rule: LinkRule, ports: Ports) -> None:
        self._network = network
        self._rpc = network.rpc
        self._rule = rule
        self._shape = shape_of(rule)
        self._number = next(FAULT_NUMBERS)
        self._links = [(a, b, ports.get(a), ports.get(b)) for a, b in sorted(pairs)]
        self._where = fault_effect_reports.on_port(describe_links(pairs), pairs, ports)
        cut_from = ANSWERS_FROM if rule.lets_connect else CUT_FROM
        self._cuts: list[FilterEntry] = [
            (name, a, b, port)
            for a, b, source_port, target_port in self._links
            for name, port in ((cut_from, source_port), (CUT_TO, target_port))
            if port and rule.cut
        ]
        self._refusals: list[FilterEntry] = [
            (REFUSED_TO, a, b, port) for a, b, _, port in self._links if port and rule.refuse
        ]
        self._entries = [*self._cuts, *self._refusals]
        self._before: Counter[FilterEntry] = Counter()
        self._reset = 0

    def inject(self) -> Evidence:
        if self._shape:
            self._set_shape(self._shape)
        self._rpc.request("filter_ports", add=self._entries, remove=[])
        self._network.port_cuts.update(self._cuts)
        self._before = self._traffic()
        if not self._rule.reset:
            proof = f"applied to {self._where}, as confirmed by the kernel"
            return installed(proof, links=len(self._links))
        self._reset = self._rpc.request("reset_ports", links=self._links)
        proof = f"{self._reset} connection endpoints on {self._where} reset"
        return installed(proof, ends=self._reset)

    def remove(self) -> Counter[str]:
        """Remove the fault, and return its packet counters."""
        traffic = self._traffic()
        affected: Counter[str] = Counter()
        for label, entries in (("cut off", self._cuts), ("refused", self._refusals)):
            affected[label] = sum(max(0, traffic[each] - self._before[each]) for each in entries)
        self._rpc.request("filter_ports", add=[], remove=self._entries)
        self._network.port_cuts.subtract(self._cuts)
        if self._shape:
            affected.update(self._switch_counts())
            self._set_shape(None)
        return +affected

    async def healed(self, affected: Counter[str]) -> Evidence:
        counts = {**affected, "reset": self._reset}
        effect = fault_effect_reports.link_effect(self._rule, self._where, counts)
        if lost := affected["overrun"]:
            evidence = indeterminate(f"{lost} packets were lost by the switch itself", **affected)
        else:
            packets = ", ".join(f"{count} {name}" for name, count in sorted(affected.items()))
            evidence = installed(
                f"{self._where}: healed, as confirmed by the kernel (packets during the fault: "
                f"{packets or 'none'})",
                **affected,
            )
        return replace(evidence, effect=effect)

    async def verify(self, injected: Evidence) -> Evidence:
        """Send probes, except where another fault would swallow them, and wait for the counters."""
        before = self._counts()
        probed = [each for each in self._entries if self._reachable(each)]
        shaped = [
            (CUT_TO, a, b, target_port) if target_port else (CUT_FROM, a, b, source_port or 0)
            for a, b, source_port, target_port in self._links
            if self._shape and not self._network.rules.of((a, b)).cut
        ]
        if not probed and not shaped:
            return injected
        for entry in (*probed, *shaped):
            self._send_probe(entry)

        def counted() -> bool:
            now = self._counts()
            # A partition that began after the probe was sent may have swallowed it.
            if any(now[each] == before[each] and self._reachable(each) for each in probed):
                return False
            open_links = sum(not self._network.rules.of((a, b)).cut for _, a, b, _ in shaped)
            return not shaped or self._switch_counts()["probes"] >= open_links

        rules = [self._network.rules.of((a, b)) for a, b, _, _ in self._links]
        if not await _eventually(counted, PROBE_TIMEOUT + max(r.delay + r.jitter for r in rules)):
            return indeterminate(f"{self._where}: the probes of the port were not affected")
        what = "routed through the switch" if shaped else "dropped" if self._cuts else "refused"
        proof = f"{self._where}: {len(probed) + len(shaped)} probes of the port were {what}"
        return installed(proof, links=len(self._links))

    def _reachable(self, entry: FilterEntry) -> bool:
        name, source, target, port = entry
        dropped = name == REFUSED_TO and self._network.port_cuts[CUT_TO, source, target, port]
        return not dropped and not self._network.rules.of((source, target)).cut

    def _send_probe(self, entry: FilterEntry) -> None:
        name, source, target, port = entry
        network, is_from = self._network, name in (CUT_FROM, ANSWERS_FROM)
        packet = ethernet_frames.port_probe(
            (network.address(source), port if is_from else DISCARD_PORT),
            (network.address(target), DISCARD_PORT if is_from else port),
            syn=name == REFUSED_TO,
        )
        network.port_probes[entry] += 1
        network.prober.send_packet(source, target, packet)

    def _counts(self) -> Counter[FilterEntry]:
        counts = self._rpc.request("filtered_ports", entries=self._entries)
        return Counter(dict(zip(self._entries, counts, strict=True)))

    def _traffic(self) -> Counter[FilterEntry]:
        """Return the counters of the firewall without the probes."""
        counts = self._counts()
        counts.subtract(self._network.port_probes)
        return counts

    def _switch_counts(self) -> Counter[str]:
        return Counter(self._rpc.request("shaped_port", fault=self._number))

    def _set_shape(self, shape: object) -> None:
        seed = self._network.seed
        self._rpc.request(
            "shape_port", fault=self._number, links=self._links, rule=shape, seed=seed
        )


async def _eventually(holds: Callable[[], bool], seconds: float) -> bool:
    clock = asyncio.get_running_loop().time
    return await poll_async(holds, deadline=clock() + seconds, every=0.002, clock=clock)
