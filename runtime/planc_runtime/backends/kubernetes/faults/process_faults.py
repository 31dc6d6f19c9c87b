"""Process faults in pods: crash, stop, pause and signals, through the process agents."""

import asyncio
import contextlib
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from planc_runtime.backend_support.pause_handle import PausableNode, PauseHandle
from planc_runtime.backends.kubernetes.faults.agent_containers import AgentContainers
from planc_runtime.backends.kubernetes.faults.agent_session import AgentError, AgentSession
from planc_runtime.backends.kubernetes.faults.background_tasks import BackgroundTasks
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.kubernetes_api.agent_container import LEASE
from planc_runtime.linux.netns.link_fault_handle import inactive_handle


@dataclass(eq=False, slots=True)
class _Agent:
    """The agent of one incarnation. It exits with the container that it controls."""

    pod: PodState
    session: AgentSession
    holds_down: bool = False


class ProcessFaults:
    def __init__(
        self, containers: AgentContainers, tracker: PodTracker, tasks: BackgroundTasks
    ) -> None:
        self._containers = containers
        self._tracker = tracker
        self._tasks = tasks
        self._agents: dict[str, _Agent] = {}
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._prepared: set[str] = set()
        self._ended: set[str] = set()
        """The ids of the containers that were killed or stopped, which the API shows as running."""
        self.exit_statuses: dict[str, int] = {}
        """The status of each node's last incarnation that was killed or stopped."""
        self.broken: str | None = None
        tracker.subscribe(self._on_change)

    async def prepare(self, node: str) -> None:
        """Keep an agent ready, because starting one takes seconds."""
        self._prepared.add(node)
        await self._agent(node)

    def is_down(self, node: str) -> bool:
        return node in self._agents and self._agents[node].holds_down

    async def terminate(self, node: str, signal: str, grace: float = 0.0) -> Evidence:
        """End the node's container, and keep it down until `release`."""
        if (agent := await self._agent(node)) is None:
            return skipped(f"the container of {node} was not running")
        # A cancelled caller must still be able to release it.
        agent.holds_down = True
        self._ended.add(agent.pod.container_id)
        try:
            result = await agent.session.request(
                "terminate", seconds=grace + 2 * LEASE, name=signal, grace=grace
            )
        except AgentError as error:
            self._ended.discard(agent.pod.container_id)
            await self.release(node)
            raise CannotRun(f"could not send {signal} to {node}: {error.message}") from None
        self._tasks.start(self._watch_hold(node, agent))
        status = self.exit_statuses[node] = result["status"]
        if not result["done"]:
            return indeterminate(f"{_pids(result)} of {node} received SIGKILL, but some still run")
        outcome = "killed by SIGKILL" if status == -9 else f"ended with status {status}"
        after = "" if signal == "SIGKILL" else f" after {signal}"
        return installed(
            f"{_pids(result)} in pod {agent.pod.pod} {outcome}{after}",
            pids=result["pids"],
            forced=status == -9 and signal != "SIGKILL",
        )

    async def release(self, node: str) -> None:
        """Let the container of a node that is held down exit, so that kubelet restarts it."""
        if self.is_down(node):
            agent = self._agents.pop(node)
            agent.holds_down = False
            await agent.session.close()

    async def pause(self, node: PausableNode) -> FaultHandle:
        name = node.placement.name
        agent = await self._agent(name)
        result = None if agent is None else await agent.session.request("pause")
        if agent is None or result is None or node.incarnation is None:
            return inactive_handle(skipped(f"the container of {name} was not running"))
        node.pauses += 1
        evidence = installed(f"{_pids(result)} in pod {agent.pod.pod} in state t")
        if not result["done"]:
            evidence = indeterminate(f"{name} was paused but not seen stopped")
        return PauseHandle(node, evidence, lambda: self._resume(name, agent))

    async def signal(self, node: str, name: str) -> Evidence:
        if (agent := await self._agent(node)) is None:
            return skipped(f"the container of {node} was not running")
        pid = await agent.session.request("signal", name=f"SIG{name}")
        return installed(f"SIG{name} sent to pid {pid} in pod {agent.pod.pod}", pid=pid)

    async def close(self) -> None:
        self._prepared.clear()
        agents, self._agents = self._agents, {}
        await asyncio.gather(*(agent.session.close() for agent in agents.values()))

    async def _resume(self, name: str, agent: _Agent) -> Evidence | None:
        if agent.pod.container_id in self._ended:
            return None
        try:
            result = await agent.session.request("resume")
        except AgentError as error:
            if not await self._containers.is_current(agent.pod, same_container=True):
                return None
            # Another pause may have started a new agent.
            if not self.is_down(name) and (latest := self._agents.pop(name, None)):
                await latest.session.close()
            return indeterminate(f"the pause of {name} may have ended early: {error.message}")
        if not result["done"]:
            return indeterminate(f"{name} was resumed but is still stopped")
        return installed(f"{_pids(result)} seen running again")

    async def _agent(self, node: str) -> _Agent | None:
        """Return the agent of the running incarnation, if there is one."""
        async with self._locks[node]:
            pod, known = self._tracker[node], self._agents.get(node)
            if not pod.running or pod.container_id in self._ended:
                return None
            if known and known.pod.container_id == pod.container_id and not known.session.ended:
                return known
            if known:
                await self._agents.pop(node).session.close()
            container_id = pod.container_id.rpartition("/")[2]
            try:
                session = await self._containers.connect(pod, "process", container_id)
            except AgentError:
                if await self._containers.is_current(pod, same_container=True):
                    raise
                return None
            self._agents[node] = _Agent(pod, session)
            return self._agents[node]

    async def _watch_hold(self, node: str, agent: _Agent) -> None:
        """Report a node that kubelet restarts before the scenario allows it."""
        await agent.session.wait_ended()
        # The agent of the restarted container may already have taken this one's place.
        if agent.holds_down and await self._containers.is_current(agent.pod):
            self.broken = self.broken or f"{node} did not stay down: {agent.session.end_reason}"

    def _on_change(self, node: str, old: PodState, new: PodState) -> None:
        is_new = new.container_id != old.container_id or not old.running
        if node in self._prepared and new.live and new.running and is_new:
            self._tasks.start(self._prepare_again(node))

    async def _prepare_again(self, node: str) -> None:
        # The next fault tries again, and reports the error.
        with contextlib.suppress(CannotRun):
            await self._agent(node)


def _pids(result: dict[str, Any]) -> str:
    pids = result["pids"]
    return f"{len(pids)} processes" if len(pids) != 1 else f"pid {pids[0]}"
