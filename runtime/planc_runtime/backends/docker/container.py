"""Wrapper of one Docker container that creates it, captures its output and terminates it."""

import contextlib
import threading
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

lazy from docker.errors import APIError, DockerException, ImageNotFound

from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.errors import CannotRun
from planc_runtime.linux.process.log_limit import BoundedLog

_SIGNALS = range(129, 129 + 64)
_FREEZE_ATTEMPTS = 5
_LOG_TIMEOUT = 10.0
"""Seconds after a container exits within which its remaining output must arrive."""


@dataclass(frozen=True, slots=True)
class ContainerSpec:
    """The settings of a container. A container is reused as long as they do not change."""

    name: str
    image: str
    argv: tuple[str, ...]
    env: Mapping[str, str]
    folder: Path
    mounts: tuple[Any, ...]
    labels: Mapping[str, str]
    network: str
    """The container whose network namespace this one shares."""
    user: str = ""
    """The user, as the engine accepts it. The empty text is the user of the image."""
    volumes: Mapping[str, Path] = field(default_factory=dict)
    """The volumes and private copies that it may write to: paths of this host by mount point."""
    init: bool = True
    """Few programs expect to be pid 1, so an init process reaps orphans and forwards signals."""
    config: Mapping[str, Any] = field(default_factory=dict)
    """Further fields of the container's configuration in the engine's API."""
    host_config: Mapping[str, Any] = field(default_factory=dict)
    """Further fields of its `HostConfig`."""
    host_folders: tuple[str, ...] = ()
    """The places of this host's programs in it. In a runner, they are not among the mounts."""

    @property
    def provided(self) -> tuple[str, ...]:
        """The paths below which the files come from outside the container."""
        return (*self.host_folders, *(mount["Target"] for mount in self.mounts))


class Container:
    """A container that is created with `make()`. It can be restarted, and keeps its files if so."""

    def __init__(self, engine: EngineClient, spec: ContainerSpec, made: Any) -> None:
        self._engine = engine
        self.spec = spec
        self._made = made
        self._listener: threading.Thread | None = None

    @classmethod
    async def make(cls, engine: EngineClient, spec: ContainerSpec) -> Container:
        """Create the container. Raises CannotRun with the engine's reason."""
        try:
            async with contextlib.AsyncExitStack() as stack:
                # The engine fills a fresh volume when it creates a container, without a lock.
                for name in sorted({m["Source"] for m in spec.mounts if m["Type"] == "volume"}):
                    await stack.enter_async_context(engine.volume_locks[name])
                made = await engine.request(_create, engine, spec)
        except ImageNotFound:
            raise CannotRun(
                f"node {spec.name!r}: the image {spec.image} was removed during the run",
                help="run it again",
            ) from None
        except DockerException as error:
            raise CannotRun(
                f"node {spec.name!r}: cannot create its container: {explain(error)}"
            ) from None
        return cls(engine, spec, made)

    @property
    def id(self) -> str:
        found: str = self._made.id
        return found

    async def start(self, log: Path) -> int:
        """Start the program, append its output to the log, and return the pid of the init
        process.
        """
        try:
            return await self._engine.request(self._start, log)
        except (DockerException, OSError) as error:
            raise CannotRun(f"node {self.spec.name!r} does not start: {explain(error)}") from None

    def _start(self, log: Path) -> int:
        # Attach before the start, or the first output would be lost.
        output = self._made.attach(stdout=True, stderr=True, stream=True, logs=False)
        self._listener = threading.Thread(target=_write, args=(output, log), daemon=True)
        self._listener.start()
        self._made.start()
        self._engine.on_start(self.id)
        pid: int = self._inspect()["State"]["Pid"]
        return pid

    def _inspect(self) -> dict[str, Any]:
        found: dict[str, Any] = self._engine.client.api.inspect_container(self.id)
        return found

    async def inspect(self) -> dict[str, Any]:
        """Return the engine's full description of the container."""
        return await self._engine.request(self._inspect)

    async def state(self) -> dict[str, Any]:
        found: dict[str, Any] = (await self.inspect())["State"]
        return found

    async def signal(self, name: str) -> bool:
        """Send a signal to the init process. Return False if the container is no longer running."""
        return await self._call_if_running(self._made.kill, name)

    async def pause(self) -> bool:
        """Try to freeze it, which only `state` confirms. Return False if it is no longer running.

        The kernel gives up while processes are being created, mostly on a busy host.
        """
        for _ in range(_FREEZE_ATTEMPTS):
            with contextlib.suppress(APIError):
                return await self._call_if_running(self._made.pause)
        return True

    async def unpause(self) -> bool:
        state = await self.state()
        return await self._call_if_running(self._made.unpause) if state["Paused"] else False

    async def update(self, **limits: int) -> bool:
        return await self._call_if_running(self._made.update, **limits)

    async def stats(self) -> dict[str, Any]:
        api = self._engine.client.api
        found: dict[str, Any] = await self._engine.request(
            api.stats, self.id, stream=False, one_shot=True
        )
        return found

    async def remove(self) -> None:
        with contextlib.suppress(Exception):
            await self._engine.request(self._made.remove, force=True, v=True)

    async def wait_for_output(self) -> None:
        """Wait until all output is in the log."""
        if self._listener is not None:
            await self._engine.request(self._listener.join, _LOG_TIMEOUT)

    async def _call_if_running(self, request: Any, *arguments: Any, **named: Any) -> bool:
        try:
            await self._engine.request(request, *arguments, **named)
        except APIError:
            if (await self.state())["Running"]:
                raise
            return False
        return True


def status_of(code: int) -> int:
    """Convert a shell-style status of 128 + n to the negated signal number."""
    return -(code - 128) if code in _SIGNALS else code


def _create(engine: EngineClient, spec: ContainerSpec) -> Any:
    settings = {
        "Image": spec.image,
        "Entrypoint": spec.argv[:1],
        "Cmd": spec.argv[1:],
        "Env": [f"{name}={value}" for name, value in spec.env.items()],
        # planc runs the probes itself.
        "Healthcheck": {"Test": ["NONE"]},
        "Labels": dict(spec.labels),
        "User": spec.user,
        "WorkingDir": str(spec.folder),
        **spec.config,
        "HostConfig": {
            "Init": spec.init,
            "LogConfig": {"Type": "none"},
            "Mounts": spec.mounts,
            "NetworkMode": f"container:{spec.network}",
            **spec.host_config,
        },
    }
    created = engine.client.api.create_container_from_config(settings)
    return engine.client.containers.prepare_model(created)


def _write(output: Any, log: Path) -> None:
    """Append the output of a container to its log, within the size limit."""
    bounded, next_check = BoundedLog(str(log)), 0.0
    with contextlib.suppress(Exception), log.open("ab", buffering=0) as file:
        for chunk in output:
            file.write(chunk)
            if time.monotonic() >= next_check:
                bounded.enforce()
                next_check = time.monotonic() + bounded.timeout()
    bounded.end()
