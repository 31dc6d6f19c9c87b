"""A node whose pod belongs to a deployed or adopted release, so that kubelet runs its program."""

import asyncio
import os
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.local_storage import LocalLog
from planc_runtime.backends.kubernetes.api_thread import ApiThread
from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.faults import PodFaults
from planc_runtime.backends.kubernetes.pod_files import PodFiles
from planc_runtime.backends.kubernetes.pod_logs import LogCopier, Position
from planc_runtime.backends.kubernetes.pod_state import PodState, exit_status
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.external_nodes import ExitCause
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, installed, skipped
from planc_runtime.interfaces.node import Launch, NodeState, Placement, StopPolicy
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.memory_headroom import lasting_containers

START_TIMEOUT = 330.0
"""Seconds to wait for a container. kubelet's back-off grows to five minutes."""
NO_ADDRESS = "127.255.255.254"
"""Where clients connect while a node has no pod. Its old address may belong to a stranger."""
_LAG = 5.0
"""Seconds for kubelet to report the result of a probe."""
_GRACEFUL_OR_KILLED = (0, -9, -15)


@dataclass(slots=True)
class Removals:
    """The record of who removed the pods of nodes."""

    requested: set[str] = field(default_factory=set)
    """The UIDs of the pods that the scenario has deleted, evicted or made outdated."""
    foreign: dict[str, str] = field(default_factory=dict)
    """A sentence for each other pod that was removed, by its UID."""


class ReleaseNode:
    """See `ExternalNode` and `PodNode`."""

    def __init__(
        self,
        placement: Placement,
        client: Client,
        thread: ApiThread,
        tracker: PodTracker,
        faults: PodFaults,
        removals: Removals,
        containers: ContainerObserver,
    ) -> None:
        assert placement.log is not None
        self.placement = placement
        self.log = LocalLog(placement)
        self.files = PodFiles(thread, lambda: self.pod, placement.data)
        self.copier = LogCopier(client, placement.log)
        self.exit_status: int | None = None
        self.exit_cause = ExitCause.UNKNOWN
        self.was_ended = False
        """True if planc has killed or stopped its container."""
        self.pauses = 0
        self.starting = 0
        """The number of callers that wait in `start`."""
        self._name = placement.name
        self._tracker = tracker
        self._faults = faults
        self._removals = removals
        self._containers = containers
        self._state = NodeState.CREATED
        self._incarnation = PodState()
        self._ending: NodeState | None = None
        """The state that the node enters when a kill or stop that is under way succeeds."""
        self._exited = asyncio.Event()
        self._tasks: list[asyncio.Task[None]] = []

    @property
    def pod(self) -> PodState:
        return self._tracker[self._name]

    @property
    def state(self) -> NodeState:
        paused = self._state is NodeState.RUNNING and self.pauses
        return NodeState.PAUSED if paused else self._state

    @property
    def incarnation(self) -> PodState | None:
        return self._incarnation if self._state is NodeState.RUNNING else None

    @property
    def healthy(self) -> bool:
        """True if its pod is ready, and that is not the stale status of an ended container."""
        ended = self._state in (NodeState.STOPPED, NodeState.CRASHED)
        stale = ended and self.pod.container_id == self._incarnation.container_id
        return self.pod.ready and not stale

    @property
    def sidecar_restarts(self) -> int:
        return self._containers.sidecar_exits(self._name)

    def unfinished_replacement(self, began: float, end: float) -> str:
        return self._containers.unfinished_replacement(self._name, began, end)

    async def obstacle(self) -> str:
        """See `PodNode`. kubelet probes less often than planc, so it gets time to agree."""
        if self.placement.balancers and not self._has_stopped_sidecar():
            probe = self.pod.container_spec.get("readinessProbe") or {}
            periods = probe.get("periodSeconds", 10) * probe.get("successThreshold", 1)
            with suppress(TimeoutError):
                async with asyncio.timeout(probe.get("initialDelaySeconds", 0) + periods + _LAG):
                    await self._tracker.until(lambda: self.pod.ready or not self.pod.live)
        unused = self.placement.balancers and not self.pod.ready
        return self.pod.obstacle() if unused or self._has_stopped_sidecar() else ""

    def _has_stopped_sidecar(self) -> bool:
        pod = self.pod
        names = {each["name"] for each in lasting_containers(pod.body.get("spec", {}))}
        return any(not PodState.of(pod.body, name).running for name in names - {pod.container})

    async def open(self, *, adopted: bool) -> None:
        """Start following the pod. The earlier log of an adopted pod is not the scenario's."""
        pod = self.pod
        position = await self.copier.end_of(pod) if adopted and pod.running else Position()
        self._follow_log(pod, position)
        self._publish_address(pod.address)
        self._tracker.subscribe(self._on_change)

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def start(self, launch: Launch) -> Evidence:
        self.starting += 1
        try:
            await self._faults.release(self._name)
            async with asyncio.timeout(START_TIMEOUT):
                await self._tracker.until(self._can_begin)
        except TimeoutError:
            raise CannotRun(
                f"node {self._name} did not start within {START_TIMEOUT:g} s: {self.pod.obstacle()}"
            ) from None
        finally:
            self.starting -= 1
        if self._state is NodeState.RUNNING:
            return skipped(f"{self._name} is already running")
        pod = self._incarnation = self.pod
        self._state, self.exit_status, self._exited = NodeState.RUNNING, None, asyncio.Event()
        return installed(
            f"container {short_id(pod)} of pod {pod.pod} runs on {pod.host}, at {pod.address}"
        )

    def _can_begin(self) -> bool:
        pod = self.pod
        if self._state is NodeState.CREATED:
            if pod.hopeless:
                raise CannotRun(
                    f"node {self._name} does not start: {pod.obstacle()}",
                    help=self._containers.last_output(pod),
                )
            return pod.ready
        is_new = pod.container_id != self._incarnation.container_id
        return self._state is NodeState.RUNNING or (is_new and pod.running and bool(pod.address))

    async def stop(self) -> Evidence:
        grace = self.pod.body.get("spec", {}).get("terminationGracePeriodSeconds", 30)
        policy = StopPolicy(kill_after=grace)
        return await self._end(NodeState.STOPPED, self._faults.stop(self._name, policy))

    async def kill(self) -> Evidence:
        return await self._end(NodeState.CRASHED, self._faults.kill(self._name))

    async def _end(self, state: NodeState, ending: Coroutine[Any, Any, Evidence]) -> Evidence:
        if self._state is not NodeState.RUNNING:
            ending.close()
            return skipped(f"{self._name} was already {self.state.value}")
        self._ending, self.was_ended = state, True
        try:
            evidence = await ending
        finally:
            self._ending = None
        if evidence.hold is not InjectionStatus.SKIPPED and self._state is NodeState.RUNNING:
            self._record_exit(state, self._faults.exit_status(self._name))
        return evidence

    async def pause(self) -> FaultHandle:
        return await self._faults.pause(self)

    async def send_signal(self, name: str) -> Evidence:
        return await self._faults.signal(self._name, name)

    async def wait_exit(self) -> int:
        await self._exited.wait()
        return self.exit_status or 0

    def _on_change(self, node: str, old: PodState, new: PodState) -> None:
        if node != self._name:
            return
        if new.address != old.address:
            self._publish_address(new.address)
        if new.uid and new.uid != old.uid:
            self._follow_log(new, Position())
        was = self._incarnation
        removed = new.uid != was.uid or new.terminating
        if was.uid and removed and was.uid not in self._removals.requested:
            self._removals.foreign[was.uid] = (
                f"pod {was.pod} of {node} was deleted or evicted, but not by the scenario"
            )
        same = new.running and new.container_id == was.container_id
        if self._state is not NodeState.RUNNING or same:
            return
        ended = new.termination(was.container_id)
        status = exit_status(ended["exitCode"]) if ended else None
        by_probe = (
            {"livenessProbe", "startupProbe"} & was.container_spec.keys()
            and status in _GRACEFUL_OR_KILLED
            and ended.get("reason") != "OOMKilled"
        )
        self.exit_cause = ExitCause.PROBE if by_probe else ExitCause.UNKNOWN
        self._record_exit(
            self._ending or (NodeState.STOPPED if removed else NodeState.CRASHED), status
        )

    def _record_exit(self, state: NodeState, status: int | None) -> None:
        self._state, self.exit_status, self.pauses = state, status, 0
        self._exited.set()

    def _follow_log(self, pod: PodState, position: Position) -> None:
        work = self.copier.follow_pod(self._tracker, lambda: self.pod, pod, position)
        self._tasks.append(asyncio.create_task(work, name=f"log of {self._name}"))

    def _publish_address(self, address: str) -> None:
        link = self.placement.address_link
        assert link is not None
        staged = Path(f"{link}.new")
        staged.symlink_to(address or NO_ADDRESS)
        os.replace(staged, link)
        self.placement = replace(self.placement, address=address or self.placement.address)


def short_id(pod: PodState) -> str:
    return pod.container_id.rpartition("/")[2][:12]
