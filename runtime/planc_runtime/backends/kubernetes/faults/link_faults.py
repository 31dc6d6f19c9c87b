"""Injection, verification and healing of link faults between pods, and between pods and clients."""

import asyncio
import contextlib
import itertools
from collections import Counter
from dataclasses import replace

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.backends.kubernetes.faults.agent_session import AgentError
from planc_runtime.backends.kubernetes.faults.link_rules import (
    RUNNER,
    Link,
    LinkFault,
    counts_of,
    effective_links,
)
from planc_runtime.backends.kubernetes.faults.network_agents import NetworkAgents
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.linux.netns.fault_verification import (
    PROBE_TIMEOUT,
    describe_links,
)
from planc_runtime.linux.netns.link_fault_handle import LinkFaultHandle, inactive_handle
from planc_runtime.linux.netns.probe_socket import DISCARD_PORT

_PROBE_INTERVAL = 0.05


class LinkFaults:
    def __init__(self, agents: NetworkAgents, tracker: PodTracker) -> None:
        self._agents = agents
        self._tracker = tracker
        self._numbers = itertools.count(1)

    async def impair(self, pairs: Pairs, rule: LinkRule, ports: Ports | None) -> LinkFaultHandle:
        """Apply a rule to links. It is active on return and is verified in the background."""
        agents = self._agents
        fault = LinkFault(next(self._numbers), pairs, rule, ports)
        nodes = sorted(host for host in fault.hosts if host in self._tracker)
        if not nodes:
            return inactive_handle(skipped("there is no link between these hosts"))
        await asyncio.gather(*map(agents.prepare, nodes))
        where = describe_links(pairs)
        if ports is not None:
            where = fault_effect_reports.on_port(where, pairs, ports)
        overrun = self._overrun(nodes)
        agents.faults.append(fault)
        try:
            await agents.update()
            agents.note_missing_agents(fault)
            resets = await self._reset(fault) if rule.reset else 0
        except BaseException:
            agents.faults.remove(fault)
            await agents.update()
            raise

        async def heal(_: None) -> Evidence:
            await agents.settle(fault)
            if fault in agents.faults:
                agents.faults.remove(fault)
            await agents.update()
            handle.until = asyncio.get_running_loop().time()
            await agents.refresh(nodes)
            counts: Counter[str] = Counter()
            for endpoint in agents.endpoints:
                counts += counts_of(fault, endpoint.counts)
            if lost := self._overrun(nodes) - overrun:
                fault.gaps.append(f"the agents lost {lost} packets themselves")
            seen = ", ".join(f"{count} {name}" for name, count in sorted(counts.items()))
            proof = f"{where}: healed; packets during the fault: {seen or 'none'}"
            return replace(
                _unless_gaps(fault, where, installed(proof, links=len(pairs), **counts)),
                effect=fault_effect_reports.link_effect(rule, where, {**counts, "reset": resets}),
            )

        if rule == LinkRule(reset=True):
            done = installed(f"{resets} connection endpoints on {where} reset", ends=resets)
            handle = LinkFaultHandle(_unless_gaps(fault, where, done), lambda: None, heal)
        else:
            done = installed(f"applied to {where}, as confirmed by the kernel", links=len(pairs))
            injected = _unless_gaps(fault, where, done)
            proof = self._verify(fault, where, injected)
            handle = LinkFaultHandle(injected, lambda: None, heal, proof)
        return handle

    def _overrun(self, nodes: list[str]) -> int:
        return sum(each.overrun for each in self._agents.endpoints if each.node in nodes)

    async def _reset(self, fault: LinkFault) -> int:
        """Reset both ends of the connections on the links, and return the number of endpoints."""
        links = effective_links([fault], set(self._tracker))
        ends = sorted({end for a, b in links for end in ((a, b), (b, a)) if end[0] != RUNNER})
        ports = fault.ports
        requests = [
            agent.session.request(
                "reset",
                addresses=self._agents.host(peer).addresses,
                ports=None if ports is None else (ports.get(node), ports.get(peer)),
            )
            for node, peer in ends
            if (agent := self._agents.current(node)) and agent.session and agent.connected
        ]
        return sum(await asyncio.gather(*requests))

    async def _verify(self, fault: LinkFault, where: str, injected: Evidence) -> Evidence:
        """Verify that the agents intercept real packets on each link, at both of its ends."""
        loop = asyncio.get_running_loop()
        deadline, interval = loop.time() + PROBE_TIMEOUT, _PROBE_INTERVAL
        links = missing = self._links_to_probe(fault)
        while missing:
            if loop.time() > deadline:
                return indeterminate(f"{where}: not verified on {describe_links(missing)}")
            await asyncio.gather(*(self._probe(fault, link) for link in missing))
            await asyncio.sleep(interval)
            await self._agents.refresh(fault.hosts)
            missing = [link for link in self._links_to_probe(fault) if not self._saw(fault, link)]
            interval = min(2 * interval, 1.0)
        if not links:
            return injected
        proof = f"{where}: probes were intercepted on {len(links)} links"
        return _unless_gaps(fault, where, installed(proof, links=len(fault.pairs)))

    def _links_to_probe(self, fault: LinkFault) -> list[Link]:
        """Return the links of a fault whose ends exist at present."""
        return [
            link
            for link, faults in effective_links(self._agents.faults, set(self._tracker)).items()
            if fault in faults
            and all(
                host == RUNNER or (self._tracker[host].live and self._agents.host(host).has_agent)
                for host in link
            )
        ]

    async def _probe(self, fault: LinkFault, link: Link) -> None:
        source, target = link[0], self._agents.host(link[1])
        # A NetworkPolicy may admit only some ports.
        own = (fault.ports or {}).get(link[1])
        ports = {*target.service_ports, own or DISCARD_PORT}
        destinations = [(address, port) for address in target.addresses[:1] for port in ports]
        if source == RUNNER:
            self._agents.prober.send(destinations)
        elif (agent := self._agents.current(source)) and agent.session:
            with contextlib.suppress(AgentError):
                await agent.session.request("probe", destinations=destinations)

    def _saw(self, fault: LinkFault, link: Link) -> bool:
        key = f"{fault.number} {link[0]} {link[1]}"
        agents = [self._agents.current(host) for host in link if host != RUNNER]
        return all(agent and agent.counts.get(key, {}).get("probes") for agent in agents)


def _unless_gaps(fault: LinkFault, where: str, evidence: Evidence) -> Evidence:
    if not fault.gaps:
        return evidence
    return indeterminate(f"{where}: packets may have escaped, because {'; '.join(fault.gaps)}")
