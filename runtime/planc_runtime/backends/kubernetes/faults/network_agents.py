"""Reconciler that keeps the rules of all network agents equal to the active link faults.

A replaced pod has a new address and no agent. Until it has both, its peers hold the new flows of
unknown addresses. Whenever packets may have escaped, the affected faults record a gap.
"""

import asyncio
import contextlib
from collections.abc import Iterable
from typing import Any

from planc_runtime.backends.kubernetes.agent.link_prober import LinkProber
from planc_runtime.backends.kubernetes.faults.agent_containers import AgentContainers
from planc_runtime.backends.kubernetes.faults.agent_session import AgentError, AgentSession
from planc_runtime.backends.kubernetes.faults.background_tasks import BackgroundTasks
from planc_runtime.backends.kubernetes.faults.link_rules import (
    RUNNER,
    Host,
    LinkFault,
    effective_links,
    link_ends,
)
from planc_runtime.backends.kubernetes.faults.network_endpoint import (
    NetworkEndpoint,
    addresses_of,
    declared_ports,
    host_addresses_of,
)
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.errors import CannotRun


class NetworkAgents:
    def __init__(
        self,
        containers: AgentContainers,
        tracker: PodTracker,
        tasks: BackgroundTasks,
        runner_address: str,
        seed: int,
    ) -> None:
        self._containers = containers
        self._tracker = tracker
        self._tasks = tasks
        self._runner_address = runner_address
        self._seed = seed
        self._prepared: set[str] = set()
        self.prober = LinkProber()
        self.faults: list[LinkFault] = []
        self.endpoints: list[NetworkEndpoint] = []
        """The agents of present and former pods. A deleted pod may run for some more seconds."""
        tracker.subscribe(self._on_change)

    async def prepare(self, node: str) -> None:
        """Connect to the agent of a node and of its later pods. Raises CannotRun."""
        self._prepared.add(node)
        pod = self._tracker[node]
        if not pod.live:
            return
        connecting = self._connect(node, pod).connecting
        if pod.address and connecting is not None:
            error = await asyncio.shield(connecting)
            if error is not None and await self._containers.is_current(pod):
                raise error

    def current(self, node: str) -> NetworkEndpoint | None:
        uid = self._tracker[node].uid
        return next((each for each in reversed(self.endpoints) if each.pod.uid == uid), None)

    def host(self, name: str) -> Host:
        if name == RUNNER:
            return Host([self._runner_address], (), self.prober.port)
        pod, agent = self._tracker[name], self.current(name)
        former = [each.pod for each in self.endpoints if each.node == name and each.connected]
        return Host(
            list(dict.fromkeys(a for each in (pod, *former) for a in addresses_of(each))),
            declared_ports(pod),
            agent.session.info["probe_port"] if agent and agent.session else 0,
            agent is not None and agent.ready,
        )

    async def update(self) -> None:
        """Send each agent its rules, if they have changed."""
        await asyncio.gather(*map(self._update, self.endpoints))

    async def refresh(self, nodes: Iterable[str]) -> None:
        """Read the counters of some nodes, and wait until the loss of an agent has been judged."""

        async def read(endpoint: NetworkEndpoint, session: AgentSession) -> None:
            try:
                endpoint.record(await session.request("state"))
            except AgentError:
                await session.close()
                await endpoint.loss_checked.wait()

        wanted = set(nodes)
        await asyncio.gather(
            *(
                read(each, each.session)
                for each in self.endpoints
                if each.session and each.node in wanted
            )
        )

    async def settle(self, fault: LinkFault) -> None:
        """Complete the gaps of a fault that is about to be healed."""
        await self.refresh(fault.hosts)
        for node in sorted(host for host in fault.hosts if host in self._tracker):
            if self._tracker[node].live and not self._is_ready(node):
                self._check_passed(node, fault)

    def note_missing_agents(self, fault: LinkFault) -> None:
        """Record a gap for each pod of a fault that is reachable and has no agent."""
        for node in sorted(fault.hosts):
            if node in self._tracker and self._tracker[node].address and not self._is_ready(node):
                self._check_unguarded(node, [fault])

    async def close(self) -> None:
        self._prepared.clear()
        self.faults.clear()
        for endpoint in self.endpoints:
            endpoint.loss_checked.set()
        await asyncio.gather(*(each.session.close() for each in self.endpoints if each.session))
        self.prober.close()

    def _is_ready(self, node: str) -> bool:
        agent = self.current(node)
        return agent is not None and agent.ready

    def _faults_of(self, node: str) -> list[LinkFault]:
        return [fault for fault in self.faults if node in fault.hosts]

    def _rules_of(self, node: str) -> dict[str, Any]:
        links = effective_links(self.faults, set(self._tracker))
        hosts = {name: self.host(name) for name in (RUNNER, *self._tracker)}
        peers = {peer for link in links if node in link for peer in link} - {node, RUNNER}
        pods = {peer: self._tracker[peer] for peer in peers}
        # A new pod can connect before the API shows its address, but a Service sends it traffic
        # only after that.
        holds = [
            any(not (pod.live and pod.address) for pod in pods.values()),
            any(
                pod.live and pod.address and not self._is_ready(peer) for peer, pod in pods.items()
            ),
        ]
        known = {address for host in hosts.values() for address in host.addresses}
        known.update(a for name in self._tracker for a in host_addresses_of(self._tracker[name]))
        return {
            "ends": list(link_ends(node, links, hosts, self._seed)),
            "holds": holds,
            "known": sorted(known) if any(holds) else [],
        }

    async def _update(self, endpoint: NetworkEndpoint) -> None:
        async with endpoint.updating:
            rules, session = self._rules_of(endpoint.node), endpoint.session
            if session is None or session.ended or rules == endpoint.confirmed:
                return
            try:
                endpoint.record(await session.request("apply", **rules))
            except AgentError as error:
                if not session.ended:
                    self._add_gap(self._faults_of(endpoint.node), error.message)
                    await session.close()
            else:
                endpoint.confirmed = rules

    def _on_change(self, node: str, old: PodState, new: PodState) -> None:
        if node not in self._prepared:
            return
        for endpoint in self.endpoints:
            if endpoint.pod.uid == new.uid:
                endpoint.pod = new
        if new.live and new.uid != old.uid:
            if all(self._is_ready(each) for each in self._prepared - {node}):
                # These records belong to earlier replacements, which have been checked.
                for endpoint in self.endpoints:
                    endpoint.passed.clear()
            self._connect(node, new)
        if new.address and (new.uid, new.address) != (old.uid, old.address):
            if old.uid != new.uid:
                self._add_gap(
                    self._faults_of(node), f"pod {new.pod} of {node} ran before planc saw it"
                )
            self._check_unguarded(node, self._faults_of(node), was_unknown=True)
        if (old.uid, old.address, old.live) != (new.uid, new.address, new.live):
            self._tasks.start(self.update())

    def _check_unguarded(
        self, node: str, faults: Iterable[LinkFault], *, was_unknown: bool = False
    ) -> None:
        """Record a gap unless all peers of a pod without an agent apply its faults themselves."""
        for fault in faults:
            for peer in sorted(fault.peers_of(node)):
                agent = self.current(peer) if peer in self._tracker else None
                if peer not in self._tracker:
                    reason = f"clients could reach the new pod of {node} before its agent started"
                elif not self._tracker[peer].address:
                    continue
                elif agent is None or not agent.ready:
                    reason = f"neither {node} nor {peer} had an agent"
                elif was_unknown and not agent.holds(outbound=False):
                    reason = f"{node} had a new address before {peer} expected one"
                else:
                    continue
                self._add_gap([fault], reason)

    def _connect(self, node: str, pod: PodState) -> NetworkEndpoint:
        endpoint = self.current(node)
        starting = endpoint and endpoint.connecting and not endpoint.connecting.done()
        if endpoint is None or not (starting or endpoint.connected):
            endpoint = NetworkEndpoint(node, pod)
            self.endpoints.append(endpoint)
            endpoint.connecting = self._tasks.start(self._start(endpoint))
        return endpoint

    async def _start(self, endpoint: NetworkEndpoint) -> CannotRun | None:
        node = endpoint.node
        try:
            # A pod that cannot be scheduled must not exhaust the time limit of the start.
            await self._tracker.until(
                lambda: endpoint.pod.host or self.current(node) is not endpoint
            )
            session = endpoint.session = await self._containers.connect(endpoint.pod, "network")
        except CannotRun as error:
            if await self._containers.is_current(endpoint.pod):
                self._add_gap(self._faults_of(node), error.message)
            return error
        self._tasks.start(self._watch(endpoint, session))
        unguarded = self._faults_of(node)
        await self._update(endpoint)
        await self.update()
        await self._check_escapes(endpoint, session, unguarded)
        return None

    async def _check_escapes(
        self, endpoint: NetworkEndpoint, session: AgentSession, faults: list[LinkFault]
    ) -> None:
        """Look for traffic that a new pod exchanged with its peers before its agent started."""
        node = endpoint.node
        for fault in faults:
            self._check_passed(node, fault)
            for peer in sorted(each for each in fault.peers_of(node) if each in self._tracker):
                # No connection can be established across a link that is cut in either direction.
                if fault.rule.cut and fault.ports is None:
                    with contextlib.suppress(AgentError):
                        addresses = self.host(peer).addresses
                        if await session.request("has_connected", addresses=addresses):
                            self._add_gap([fault], f"the new pod of {node} connected with {peer}")

    def _check_passed(self, node: str, fault: LinkFault) -> None:
        """Record a gap if a peer stopped holding the packets of an address that may be the node's.

        An outbound address may be a Service in front of the node.
        """
        own = addresses_of(self._tracker[node])
        for peer in sorted(each for each in fault.peers_of(node) if each in self._tracker):
            agent = self.current(peer)
            if agent:
                for outbound, address in agent.passed:
                    if outbound or address in own or not own:
                        reason = (
                            f"{peer} exchanged packets with {address} while {node} had no agent"
                        )
                        self._add_gap([fault], reason)

    async def _watch(self, endpoint: NetworkEndpoint, session: AgentSession) -> None:
        await session.wait_ended()
        faults = self._faults_of(endpoint.node)
        try:
            unexpected = await self._containers.is_current(endpoint.pod)
            if unexpected:
                self._add_gap(faults, session.end_reason)
        finally:
            endpoint.loss_checked.set()
        await session.close()
        await self.update()

    def _add_gap(self, faults: Iterable[LinkFault], reason: str) -> None:
        for fault in faults:
            if reason not in fault.gaps:
                fault.gaps.append(reason)
