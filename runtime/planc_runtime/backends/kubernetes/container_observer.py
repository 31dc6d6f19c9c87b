"""Observer of the containers that are not nodes: init containers, sidecars and other pods.

It copies their logs and records their exits. A node's own container is left to `ReleaseNode`.
"""

import asyncio
import math
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from planc_host.polling import poll_async
from planc_runtime.backends.kubernetes.image_nodes.holder import HOLDER_LABEL
from planc_runtime.backends.kubernetes.pod_logs import LogCopier, Position
from planc_runtime.backends.kubernetes.pod_state import (
    PodState,
    container_status,
    container_statuses,
    controller_of,
)
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.interfaces.external_nodes import OtherLog, SidecarExits
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.memory_headroom import lasting_containers
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import RunSettings

STABLE = 10.0
"""Seconds for which a restarted sidecar must run at least, to show that it has recovered."""
WATCH_LIMIT = 90.0
"""Seconds after a scenario for which a sidecar that has exited is watched."""
_PUBLISH_DELAY = 3.0
"""Seconds until other pods can surely reach a ready pod through its Service."""
_JOIN_DELAY = 1.0
"""Seconds until a Service usually sends connections to a ready pod."""
_FLUSH_TIMEOUT = 10.0
_TAIL_LINES, _TAIL_BYTES = 15, 1 << 14
_POLL = 0.25


@dataclass(frozen=True, slots=True)
class _Exit:
    at: float
    """The time at which it was seen, on the world's clock."""
    lifetime: float
    code: int
    reason: str
    in_startup: bool
    """True if its pod had never been ready."""

    @property
    def began(self) -> float:
        return self.at - self.lifetime

    def __str__(self) -> str:
        return f"exit code {self.code}" + " (out of memory)" * (self.reason == "OOMKilled")


@dataclass(eq=False, slots=True)
class _Container:
    name: str
    lasting: bool
    """False if it is meant to complete."""
    log: OtherLog
    sizes: list[tuple[int, float]]
    copier: LogCopier
    position: Position
    copying: asyncio.Task[None] | None = None
    seen: set[str] = field(default_factory=set)
    """The ids of its incarnations that have ended."""
    exits: list[_Exit] = field(default_factory=list)
    running_since: tuple[str, float] = ("", 0.0)
    """The id of its latest incarnation that was seen running, and the time."""

    def last_lines(self) -> list[str]:
        with suppress(OSError), self.log.path.open("rb") as file:
            file.seek(max(0, file.seek(0, 2) - _TAIL_BYTES))
            return file.read().decode(errors="replace").splitlines()[-_TAIL_LINES:]
        return []


@dataclass(eq=False, slots=True)
class _Pod:
    state: PodState
    containers: dict[str, _Container] = field(default_factory=dict)
    scheduled_at: float = math.inf
    ready_at: float = math.inf
    """The time at which it was first ready."""
    ready_since: float = math.inf
    gone_at: float = math.inf
    node: str = ""
    node_since: float = math.inf

    @property
    def gone(self) -> bool:
        return self.gone_at < math.inf

    def state_of(self, container: str) -> PodState:
        return PodState() if self.gone else PodState.of(self.state.body, container)


class ContainerObserver:
    def __init__(
        self,
        client: Client,
        run: RunSettings,
        tracker: PodTracker,
        folder: Path,
        now: Callable[[], float],
    ) -> None:
        self._client = client
        self._run = run
        self._tracker = tracker
        self._folder = folder
        self._now = now
        self._began = datetime.now(UTC)
        self._pods: dict[str, _Pod] = {}
        self._before_nodes: list[_Container] = []
        """The containers that had exited before their pods became nodes, as in a rollout."""
        self._tasks: list[asyncio.Task[None]] = []
        self._flushing = asyncio.Lock()
        self._installing = 0
        self._installed_at = 0.0
        tracker.subscribe_to_all(self._on_pod)
        tracker.subscribe(self._on_node)

    # --- observation

    def _on_pod(self, body: Object, deleted: bool) -> None:
        if HOLDER_LABEL in (body["metadata"].get("labels") or {}):
            return
        state = PodState.of(body)
        if (pod := self._pods.get(state.uid)) is None:
            pod = self._pods[state.uid] = self._new_pod(state)
        # Two watches may report one pod, and one of them may lag behind.
        pod.state, now = state, self._now()
        pod.scheduled_at = min(pod.scheduled_at, now if state.host else math.inf)
        pod.gone_at = min(pod.gone_at, now if deleted else math.inf)
        for status in container_statuses(body):
            if container := pod.containers.get(status["name"]):
                self._record(pod, container, status)
        pod.ready_since = min(pod.ready_since, now) if state.ready or state.finished else math.inf
        pod.ready_at = min(pod.ready_at, pod.ready_since)

    def _new_pod(self, state: PodState) -> _Pod:
        pod, spec = _Pod(state), state.body["spec"]
        restarted = spec.get("restartPolicy", "Always") == "Always"
        lasting = [each["name"] for each in lasting_containers(spec)] if restarted else []
        is_adopted = not self._run.created(state.body)
        # A pod of a StatefulSet has the name of its predecessor, whose log it continues.
        for name in (
            each["name"] for each in (*spec.get("initContainers", ()), *spec["containers"])
        ):
            path = self._folder / f"{state.pod}.{name}.log"
            sizes: list[tuple[int, float]] = []
            copier = LogCopier(self._client, path, partial(self._note_size, sizes))
            position = Position(f"{self._began:%FT%T.%f}000Z".encode() if is_adopted else b"")
            log = OtherLog(f"{state.pod}/{name}", path, sizes)
            container = _Container(name, name in lasting, log, sizes, copier, position)
            if is_adopted:
                container.seen.update(_terminations(container_status(state.body, name)))
            pod.containers[name] = container
            self._copy_log(pod, container)
        return pod

    def _note_size(self, sizes: list[tuple[int, float]], size: int) -> None:
        sizes.append((size, self._now()))

    def _copy_log(self, pod: _Pod, container: _Container) -> None:
        def current() -> PodState:
            return pod.state_of(container.name)

        work = container.copier.follow_pod(self._tracker, current, current(), container.position)
        container.copying = asyncio.create_task(work, name=f"log of {container.log.name}")
        self._tasks.append(container.copying)

    def _record(self, pod: _Pod, container: _Container, status: Object) -> None:
        now, identity = self._now(), status.get("containerID", "")
        if "running" in status.get("state", {}) and identity != container.running_since[0]:
            container.running_since = identity, now
        for identity, ended in _terminations(status).items():
            expected = not pod.state.live or not (container.lasting or ended["exitCode"])
            if identity not in container.seen and not expected:
                reason, starting = ended.get("reason", ""), pod.ready_at == math.inf
                container.exits.append(
                    _Exit(now, _lifetime(ended), ended["exitCode"], reason, starting)
                )
            container.seen.add(identity)

    def _on_node(self, node: str, _: PodState, new: PodState) -> None:
        if (pod := self._pods.get(new.uid)) is None:
            return
        pod.node, pod.node_since = node, min(pod.node_since, self._now())
        if (own := pod.containers.pop(new.container, None)) and own.copying:
            own.copying.cancel()
            if own.exits:
                self._before_nodes.append(own)
            else:
                own.log.path.unlink(missing_ok=True)

    def _all(self) -> Iterator[tuple[_Pod, _Container]]:
        return ((pod, each) for pod in self._pods.values() for each in pod.containers.values())

    # --- the start of pods

    def note_installation(self, *, complete: bool) -> None:
        """Record the beginning or the end of the creation of a release, including its hooks."""
        self._installing += -1 if complete else 1
        self._installed_at = self._now()

    def failed_init(self, state: PodState, attempts: int = 2) -> str:
        """Describe an init container that keeps failing with nothing left to wait for, if any.

        Many fail until a database of the same release is ready, and rely on being restarted.
        """
        pod = self._pods.get(state.uid)
        if pod:
            for container in self._failing_inits(pod):
                last, quiet = container.exits[-1], self._quiet(state)
                if sum(each.began >= quiet for each in container.exits) >= attempts:
                    return (
                        f"the init container {container.name} of pod {state.pod} failed "
                        f"{len(container.exits)} times, last with {last}"
                    )
        return ""

    def _failing_inits(self, pod: _Pod) -> list[_Container]:
        waiting = {
            each["name"]
            for each in (pod.state.body.get("status") or {}).get("initContainerStatuses", ())
            if not each.get("ready") and "running" not in each.get("state", {})
        }
        return [each for each in pod.containers.values() if each.name in waiting and each.exits]

    def _quiet(self, state: PodState) -> float:
        """Return the time since which the pods of all other workloads have been ready."""
        times = [math.inf if self._installing else self._installed_at]
        for other in self._pods.values():
            sibling = controller_of(other.state.body) == controller_of(state.body)
            if sibling or other.gone or other.state.terminating or other.state.hopeless:
                continue
            # A pod whose own init container has failed is not worth waiting for.
            failing = any(each.exits and not each.lasting for each in other.containers.values())
            if other.ready_since < math.inf or not failing:
                times.append(other.ready_since + _PUBLISH_DELAY)
        return max(times)

    def last_output(self, state: PodState) -> str:
        """Return the end of the log of the container of a pod that has exited last, if any has."""
        pod = self._pods.get(state.uid)
        failed = [each for each in pod.containers.values() if each.exits] if pod else []
        if not failed:
            return ""
        last = max(failed, key=lambda each: each.exits[-1].at)
        lines = "".join(f"\n    {line}" for line in last.last_lines()) or " none"
        return f"the last lines of {last.log.name}:{lines}"

    def output_of_hook(self, name: str) -> str:
        """Return the end of the log of the last pod that a hook has run."""
        for pod in reversed(self._pods.values()):
            if name in (pod.state.pod, controller_of(pod.state.body).get("name")):
                lines = [*each.last_lines() for each in pod.containers.values()]
                shown = "".join(f"\n    {line}" for line in lines[-_TAIL_LINES:]) or " none"
                return f"the last lines of pod {pod.state.pod}:{shown}"
        return ""

    # --- results

    def unfinished_replacement(self, node: str, began: float, end: float) -> str:
        """See `PodNode`."""
        own = sorted((e for e in self._pods.values() if e.node == node), key=lambda e: e.node_since)
        old = [each for each in own if each.node_since <= began][-1]
        if old.state.live and not old.gone:
            return ""  # A disruption budget has protected it from a drain.
        if old.gone_at > end:
            return f"before the old pod of {node} had ended"
        # A drain may leave the new pod without a place until it is healed.
        new = next((each for each in own if each.node_since > began), None)
        if new and new.scheduled_at <= end < new.ready_at + _JOIN_DELAY:
            return f"before the new pod of {node} was in its Service"
        return ""

    def sidecar_exits(self, node: str) -> int:
        """Return how often the sidecars of a node's pods have exited after their start-up."""
        own = (each for pod, each in self._all() if pod.node == node and each.lasting)
        return sum(not exit.in_startup for each in own for exit in each.exits)

    async def watch_sidecars(self) -> list[SidecarExits]:
        """Wait until each sidecar that has exited either stays up or exits again."""
        began = self._now()
        await poll_async(
            lambda: all(
                self._outlook(pod, each, began) is not None for pod, each in self._sidecars()
            ),
            deadline=began + WATCH_LIMIT,
            every=_POLL,
            clock=self._now,
        )
        await self.flush()
        return [
            SidecarExits(
                f"the container {each.name} of {pod.node}",
                [exit.at for exit in each.exits if not exit.in_startup],
                f"{_times(each)}, last with {each.exits[-1]}",
                goes_on=self._outlook(pod, each, began) or not _is_up(pod, each),
                last_lines=each.last_lines(),
            )
            for pod, each in self._sidecars()
        ]

    def _sidecars(self) -> list[tuple[_Pod, _Container]]:
        return [(pod, e) for pod, e in self._all() if pod.node and e.lasting and e.exits]

    def _outlook(self, pod: _Pod, container: _Container, healed: float) -> bool | None:
        """Return whether a sidecar goes on exiting after the faults, or None if it is too early."""
        last = container.exits[-1]
        if pod.gone or not pod.state.live:
            return False
        if last.began >= max(healed, self._quiet(pod.state)):
            return True
        uptime = self._now() - container.running_since[1]
        stable = _is_up(pod, container) and uptime >= max(
            STABLE, min(2 * last.lifetime, 3 * STABLE)
        )
        return False if stable else None

    @property
    def remarks(self) -> list[str]:
        """One sentence for each container of another pod that was restarted."""
        others = (each for pod, each in self._all() if each.lasting and not pod.node)
        return [
            f"the container {each.log.name} {_times(each)}, last with {each.exits[-1]}"
            for each in (*self._before_nodes, *others)
            if each.exits
        ]

    @property
    def logs(self) -> list[OtherLog]:
        found: dict[Path, OtherLog] = {}
        containers = (*self._before_nodes, *(each for _, each in self._all()))
        for log in (each.log for each in containers if any(size for size, _ in each.sizes)):
            earlier = found[log.path].sizes if log.path in found else ()
            found[log.path] = OtherLog(log.name, log.path, sorted((*earlier, *log.sizes)))
        return list(found.values())

    async def flush(self) -> None:
        """Wait until the logs of the containers that have failed are complete."""

        async def complete(pod: _Pod, container: _Container) -> None:
            assert container.copying is not None
            container.copying.cancel()
            await asyncio.wait([container.copying])
            try:
                for previous in (True, False):
                    await container.copier.copy(
                        pod.state.pod,
                        container.name,
                        container.position,
                        previous=previous,
                        follow=False,
                    )
            finally:
                if container.name in pod.containers:
                    self._copy_log(pod, container)

        failed = [(p, e) for p, e in self._all() if not p.gone and (e.exits or p.state.finished)]
        async with self._flushing:
            with suppress(TimeoutError):
                async with asyncio.timeout(_FLUSH_TIMEOUT):
                    await asyncio.gather(*(complete(*each) for each in failed))

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)


def _terminations(status: Object) -> dict[str, Object]:
    """Return the ends of a container's incarnations that its status shows, by their ids."""
    records = (status.get(key, {}).get("terminated") for key in ("lastState", "state"))
    return {each.get("containerID", ""): each for each in records if each}


def _lifetime(ended: Object) -> float:
    with suppress(KeyError, TypeError):
        start, end = (datetime.fromisoformat(ended[key]) for key in ("startedAt", "finishedAt"))
        # A container that could not be started has the year 1970 as its start.
        return (end - start).total_seconds() if start.timestamp() else 0.0
    return 0.0


def _is_up(pod: _Pod, container: _Container) -> bool:
    return pod.gone or not pod.state.live or pod.state_of(container.name).running


def _times(container: _Container) -> str:
    count = len(container.exits)
    return "exited once" if count == 1 else f"exited {count} times"
