"""The faults that agents inject into the pods of one scenario."""

import asyncio
import contextlib
from collections.abc import Awaitable, Collection, Iterable, Mapping

from planc_runtime.backend_support.pause_handle import PausableNode
from planc_runtime.backends.kubernetes.faults.agent_containers import AgentContainers
from planc_runtime.backends.kubernetes.faults.background_tasks import BackgroundTasks
from planc_runtime.backends.kubernetes.faults.link_faults import LinkFaults
from planc_runtime.backends.kubernetes.faults.network_agents import NetworkAgents
from planc_runtime.backends.kubernetes.faults.observer_sockets import (
    marked_observer_sockets,
)
from planc_runtime.backends.kubernetes.faults.process_faults import ProcessFaults
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.interfaces.node import StopPolicy
from planc_runtime.kubernetes_api.agent_container import FAULT_CAPABILITIES, agent_kinds
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.settings import RunSettings

MISSING = {
    "corrupt": "a pod's interface does not verify checksums, so damaged data would be accepted",
    "retransmit": "the TCP settings of a pod are read-only",
    "multicast": "pod networks do not route multicast",
}


class PodFaults:
    """Create it in the scenario's event loop. Hosts that the tracker lacks are client hosts."""

    capabilities = FAULT_CAPABILITIES["process"] | FAULT_CAPABILITIES["network"]
    missing = MISSING

    def __init__(
        self, client: Client, settings: RunSettings, tracker: PodTracker, seed: int
    ) -> None:
        self._tracker = tracker
        self._containers = containers = AgentContainers(client, settings)
        self._tasks = BackgroundTasks()
        self._processes = ProcessFaults(containers, tracker, self._tasks)
        self._network = NetworkAgents(
            containers, tracker, self._tasks, settings.runner_address, seed
        )
        self._links = LinkFaults(self._network, tracker)
        self._out_of_memory: dict[str, None] = {}
        tracker.subscribe(self._on_change)
        self._patches = contextlib.ExitStack()
        self._patches.enter_context(marked_observer_sockets())

    @property
    def broken(self) -> str | None:
        """See `ReportsBreakage`."""
        return self._processes.broken or self._tasks.failure

    @property
    def remarks(self) -> list[str]:
        """See `HasRemarks`. A cluster's `links` are never healed, so no evidence has their gaps."""
        gaps = dict.fromkeys(gap for fault in self._network.faults for gap in fault.gaps)
        found = [f"the declared link conditions had a gap, because {gap}" for gap in gaps]
        return [*found, *self._out_of_memory]

    def _on_change(self, node: str, old: PodState, new: PodState) -> None:
        killed = new.termination(old.container_id).get("reason") == "OOMKilled"
        if killed and old.running and self._containers.admitted.get(old.uid):
            remark = f"{node} ran out of memory while planc's agents shared the limit of its pod"
            self._out_of_memory[remark] = None

    async def prepare_each(self, needs: Mapping[str, Collection[str]]) -> None:
        """Start the agents for the capabilities of each node, but only if all pods have room."""
        await _all(
            self._containers.admit(self._tracker[node], agent_kinds(capabilities))
            for node, capabilities in needs.items()
        )
        await _all(self.prepare([node], capabilities) for node, capabilities in needs.items())

    async def prepare(self, nodes: Iterable[str], capabilities: Collection[str]) -> None:
        """Start the agents that some kinds of fault need, so that the faults begin on time."""
        prepare = {"process": self._processes.prepare, "network": self._network.prepare}
        await _all(prepare[kind](node) for node in nodes for kind in agent_kinds(capabilities))

    async def impair(self, pairs: Pairs, rule: LinkRule) -> FaultHandle:
        return await self._links.impair(pairs, _supported(rule), None)

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> FaultHandle:
        return await self._links.impair(pairs, _supported(rule), ports)

    async def kill(self, node: str) -> Evidence:
        """Send SIGKILL to all processes of a node's container, and keep it down until `release`."""
        return await self._processes.terminate(node, "SIGKILL")

    async def stop(self, node: str, policy: StopPolicy) -> Evidence:
        """Stop a node's container gracefully, and keep it down until `release`."""
        return await self._processes.terminate(node, policy.signal, policy.kill_after)

    def exit_status(self, node: str) -> int | None:
        """Return the status with which the last `kill` or `stop` ended a node."""
        return self._processes.exit_statuses.get(node)

    async def release(self, node: str) -> None:
        """Let kubelet restart a node that was killed or stopped. Other nodes are not affected."""
        await self._processes.release(node)

    async def pause(self, node: PausableNode) -> FaultHandle:
        return await self._processes.pause(node)

    async def signal(self, node: str, name: str) -> Evidence:
        return await self._processes.signal(node, name)

    async def close(self) -> None:
        """End all faults and agents. Their containers stay for the next scenario."""
        self._patches.close()
        await self._tasks.close()
        await asyncio.gather(self._processes.close(), self._network.close())


async def _all(work: Iterable[Awaitable[None]]) -> None:
    """Wait until all of the work has ended, and raise its first error."""
    for result in await asyncio.gather(*work, return_exceptions=True):
        if result is not None:
            raise result


def _supported(rule: LinkRule) -> LinkRule:
    if rule.corrupt:
        raise NotSupported("kubernetes", f"corrupt here: {MISSING['corrupt']}")
    if rule.retransmit is not None:
        raise NotSupported("kubernetes", f"limit TCP's back-off here: {MISSING['retransmit']}")
    return rule
