"""A node whose incarnations are ephemeral containers in its holder pod."""

import asyncio
import time
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.local_storage import LocalLog
from planc_runtime.backend_support.pause_handle import PauseHandle
from planc_runtime.backends.kubernetes.image_nodes import container_spec as specs
from planc_runtime.backends.kubernetes.image_nodes.ephemeral_containers import (
    EphemeralContainers,
    start_error,
)
from planc_runtime.backends.kubernetes.image_nodes.holder import (
    DATA_VOLUME,
    VOLUMES,
    Holder,
    volume_path,
)
from planc_runtime.backends.kubernetes.image_nodes.holder_main import pack
from planc_runtime.backends.kubernetes.pod_logs import LogCopier, Position
from planc_runtime.backends.kubernetes.pod_state import exit_status
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.node import Launch, NodeState, Placement, StopPolicy
from planc_runtime.interfaces.node_commands import CommandResult, NotStarted
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import RunSettings

_EXIT_TIMEOUT = 30.0
"""Seconds for kubelet to report the exit of a container whose processes are gone."""
_LOG_TIMEOUT = 5.0


@dataclass(slots=True)
class SharedFacts:
    """What the nodes of one scenario know together."""

    restarts: bool
    """Whether the scenario may restart a node, so that the volumes of images must outlast it."""
    entry_points: dict[str, asyncio.Future[str]] = field(default_factory=dict)
    volumes: dict[str, asyncio.Future[list[str]]] = field(default_factory=dict)
    writers: dict[str, str] = field(default_factory=dict)
    """The node that uses each named volume or writable directory."""
    remarks: dict[str, None] = field(default_factory=dict)


@dataclass(eq=False, slots=True)
class Incarnation:
    container: str
    id: str
    stop: StopPolicy
    exit: asyncio.Future[int]
    ends_as: NodeState = NodeState.CRASHED


class ImageNode:
    """See `Node`."""

    def __init__(
        self,
        placement: Placement,
        client: Client,
        run: RunSettings,
        tracker: PodTracker,
        holder: Holder,
        shared: SharedFacts,
    ) -> None:
        assert placement.log is not None
        self.placement = placement
        self.log = LocalLog(placement)
        self.files = holder
        self.copier = LogCopier(client, placement.log)
        self.exit_status: int | None = None
        self.incarnation: Incarnation | None = None
        self.pauses = 0
        self._name = placement.name
        self._run = run
        self._tracker = tracker
        self._shared = shared
        self._containers = EphemeralContainers(client, tracker, placement.name)
        self._down = NodeState.CREATED
        self._volumes: dict[str, str] = {}
        """The spare volume at each mount path."""
        self._starting = asyncio.Lock()
        self._tasks: list[asyncio.Task[None]] = []

    @property
    def state(self) -> NodeState:
        if self.incarnation is None:
            return self._down
        return NodeState.PAUSED if self.pauses else NodeState.RUNNING

    async def spec_of(self, launch: Launch, command: Object | None = None) -> Object:
        """Return the container of a launch, and prepare its volumes. Raises NotSupported."""
        image, shared = specs.image_of(launch, self._run), self._shared
        name, entry_point, implied = image["image"], "", []
        if specs.needs_entry_point(launch) and name not in shared.entry_points:
            shared.entry_points[name] = asyncio.ensure_future(self._containers.entry_point(image))
        if launch.container and shared.restarts:
            if name not in shared.volumes:
                shared.volumes[name] = asyncio.ensure_future(self._containers.volumes(image))
            implied = await asyncio.shield(shared.volumes[name])
        if specs.needs_entry_point(launch):
            entry_point = await asyncio.shield(shared.entry_points[name])
        if ignored := specs.ignored_settings(launch):
            shared.remarks[f"Kubernetes runs service {launch.service} without {ignored}"] = None
        mounts = await self._mounts(launch, implied)
        command = command or specs.command_line(launch, entry_point)
        return specs.container_spec(launch, image, command, mounts, self.placement.data)

    async def _mounts(self, launch: Launch, implied: list[str]) -> dict[str, Object]:
        mounts: dict[str, Object] = {str(self.placement.data): {"name": DATA_VOLUME}}
        folders = [*launch.path, *filter(None, [launch.cwd])]
        if launch.container is not None:
            # The image is complete, and a directory of the project would hide its files.
            ours = launch.cwd and any(map(launch.cwd.is_relative_to, launch.path))
            folders = [launch.cwd] if launch.cwd and ours else []
        for folder in dict.fromkeys(each for each in folders if each.is_dir()):
            if not any(other in folder.parents for other in folders):
                mounts[str(folder)] = {"name": await self._volume(str(folder), folder)}
        for path in implied:
            mounts[path] = {"name": await self._volume(path)}
        if launch.container:
            for mount in launch.container.mounts:
                source = Path(mount.source) if mount.kind == "bind" and mount.source else None
                is_file = mount.kind == "file" or (source is not None and source.is_file())
                first_user = self._name
                if mount.source and not (source and mount.read_only):
                    first_user = self._shared.writers.setdefault(mount.source, self._name)
                if is_file or mount.external or mount.subpath or first_user != self._name:
                    what = "a single file" if is_file else "a shared volume"
                    raise NotSupported(
                        "kubernetes",
                        f"mount {what} at {mount.target} in service {launch.service!r}",
                        help="deploy the service from `manifests` or a `chart`",
                    )
                volume = await self._volume(mount.target, source)
                if mount.kind == "tmpfs" and self.incarnation is None:
                    await self.files.call("clear", volume_path(volume))
                mounts[mount.target] = {"name": volume, "readOnly": mount.read_only}
        return mounts

    async def _volume(self, path: str, content: Path | None = None) -> str:
        if path not in self._volumes:
            if len(self._volumes) == len(VOLUMES):
                raise NotSupported("kubernetes", f"give a node more than {len(VOLUMES)} volumes")
            volume = self._volumes[path] = VOLUMES[len(self._volumes)]
            if content is not None:
                archive = await asyncio.to_thread(pack, content)
                await self.files.call("upload", volume_path(volume), archive)
        return self._volumes[path]

    async def start(self, launch: Launch) -> Evidence:
        async with self._starting:
            if self.incarnation is not None:
                return skipped(f"{self._name} is already running")
            spec = await self.spec_of(launch)
            for path, text in launch.files.items():
                await self.files.call("write", path, text, launch.modes.get(path))
            container = await self._containers.start("node", spec)
            if reason := start_error(self._containers.ending(container)):
                raise CannotRun(f"the program of node {self._name!r} cannot be started: {reason}")
            self._remark_on_lost_files(launch, spec)
            identifier = self._containers.status(container)["containerID"].rpartition("/")[2]
            stop = launch.stop
            if not stop.declared and launch.container and launch.container.stop_signal:
                name = launch.container.stop_signal.upper().removeprefix("SIG")
                stop = StopPolicy(name if name.isdigit() else f"SIG{name}", stop.kill_after)
            future = asyncio.get_running_loop().create_future()
            self.incarnation = Incarnation(container, identifier, stop, future)
            self.exit_status = None
            self._tasks.append(asyncio.create_task(self._follow(self.incarnation)))
            await self.files.call("watch", identifier)
            pod = self._tracker[self._name]
            return installed(f"container {identifier[:12]} of pod {pod.pod} runs on {pod.host}")

    def _remark_on_lost_files(self, launch: Launch, spec: Object) -> None:
        settings = (*(launch.argv or ()), *launch.env.values(), *launch.files.values())
        keeps_data = len(spec["volumeMounts"]) > 1 or any(
            str(self.placement.data) in text for text in (*settings, spec["workingDir"])
        )
        if self._down is not NodeState.CREATED and not keeps_data:
            remark = (
                f"service {launch.service} was restarted in a new container, which keeps only "
                "{node.data} and volumes"
            )
            self._shared.remarks[remark] = None

    async def _follow(self, incarnation: Incarnation) -> None:
        """Copy the log of an incarnation, and record its exit."""
        container, pod = incarnation.container, self._tracker[self._name].pod

        def ended() -> object:
            return self._containers.ending(container) or not self._tracker[self._name].live

        async def copy_log() -> None:
            position = Position()
            while True:
                complete = bool(ended())
                await self.copier.copy(pod, container, position)
                if complete:
                    return
                with suppress(TimeoutError, CannotRun):
                    async with asyncio.timeout(1):
                        await self._tracker.until(ended)

        copying = asyncio.create_task(copy_log())
        try:
            with suppress(CannotRun):
                await self._tracker.until(ended)
            await asyncio.wait([copying], timeout=_LOG_TIMEOUT)
        finally:
            copying.cancel()
            status = exit_status(self._containers.ending(container).get("exitCode", 137))
            self.incarnation, self.pauses = None, 0
            self._down, self.exit_status = incarnation.ends_as, status
            incarnation.exit.set_result(status)

    async def _signal(self, name: str, *, everyone: bool = True) -> int:
        if self.incarnation is None:
            return 0
        return int(await self.files.call("signal", self.incarnation.id, name, everyone))

    async def kill(self) -> Evidence:
        if (incarnation := self.incarnation) is None:
            return skipped(f"{self._name} was already {self.state.value}")
        count = await self._signal("SIGKILL")
        if not await self._exits(incarnation, _EXIT_TIMEOUT):
            return indeterminate(f"container {incarnation.id[:12]} did not end after SIGKILL")
        if not count:
            return skipped(f"{self._name} had already exited")
        return installed(f"SIGKILL ended all processes of container {incarnation.id[:12]}")

    async def stop(self) -> Evidence:
        if (incarnation := self.incarnation) is None:
            return skipped(f"{self._name} was already {self.state.value}")
        incarnation.ends_as, policy, began = NodeState.STOPPED, incarnation.stop, time.monotonic()
        await self._signal(policy.signal, everyone=False)
        if self.pauses:
            await self._signal("SIGCONT")
        killed = not await self._exits(incarnation, policy.kill_after) and await self._signal("9")
        if not await self._exits(incarnation, _EXIT_TIMEOUT):
            return indeterminate(f"container {incarnation.id[:12]} did not end after SIGKILL")
        return installed(
            f"container {incarnation.id[:12]} ended {time.monotonic() - began:.1f} s after "
            + (f"{policy.signal}, by SIGKILL" if killed else policy.signal),
            forced=bool(killed),
        )

    async def _exits(self, incarnation: Incarnation, seconds: float) -> bool:
        done, _ = await asyncio.wait([incarnation.exit], timeout=seconds)
        return bool(done)

    async def wait_exit(self) -> int:
        if self.incarnation is None:
            return self.exit_status or 0
        return await asyncio.shield(self.incarnation.exit)

    async def pause(self) -> PauseHandle:
        async def resume() -> Evidence | None:
            count = await self._signal("SIGCONT")
            return installed(f"the processes of {self._name} run again") if count else None

        evidence = skipped(f"{self._name} was already {self.state.value}")
        if self.incarnation is not None:
            self.pauses += 1
            count = await self._signal("SIGSTOP")
            if count or self.pauses > 1:
                evidence = installed(f"all processes of {self._name} are in the state T")
        return PauseHandle(self, evidence, resume)

    async def send_signal(self, name: str) -> Evidence:
        if await self._signal(f"SIG{name}", everyone=False):
            return installed(f"SIG{name} was sent to the first process of {self._name}")
        return skipped(f"{self._name} has no process")

    async def run_beside(self, launch: Launch, argv: tuple[str, ...]) -> CommandResult:
        """Run a command in a container of its own. Its log merges the two output streams."""
        spec = await self.spec_of(launch, {"command": argv})
        ending, output = await self._containers.run("command", spec)
        if reason := start_error(ending):
            raise NotStarted(reason)
        code = exit_status(ending["exitCode"])
        return {"exit": code, "output": output, "errors": output if code else ""}

    async def close(self) -> None:
        shared = self._shared
        probes: list[asyncio.Future[Any]] = [*shared.entry_points.values()]
        probes += shared.volumes.values()
        for task in (*self._tasks, *probes):
            task.cancel()
        await asyncio.gather(*self._tasks, *probes, return_exceptions=True)
        await self.files.close()
