"""Lifecycle of one cluster node on the `docker` backend: starting, stopping and restarting its
container.
"""

import asyncio
import functools
import signal
import time
from collections.abc import Awaitable, Callable, Hashable, Mapping
from typing import NamedTuple

from planc_runtime.backend_support.file_damage import Volumes
from planc_runtime.backend_support.local_storage import LocalLog
from planc_runtime.backends.docker.container import Container, status_of
from planc_runtime.backends.docker.container_options import CPU_PERIOD, MIN_CPU_QUOTA
from planc_runtime.backends.docker.container_spec_builder import SpecBuilder
from planc_runtime.backends.docker.container_user import user_ids
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.image_process import (
    own_user,
    runs_default_command,
    runs_own_server,
    stop_policy,
)
from planc_runtime.backends.docker.images.image import Image
from planc_runtime.backends.docker.instrumentation import Instrumentation
from planc_runtime.backends.docker.launcher_server import tree_root
from planc_runtime.backends.docker.netns_holder_containers import NetworkHolders
from planc_runtime.backends.docker.node_disk import FileAccess, NodeDisk
from planc_runtime.backends.docker.open_ports import OpenPorts
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.images import Healthcheck
from planc_runtime.interfaces.node import Launch, NodeState, Placement, StopPolicy
from planc_runtime.linux.coverage_snapshot.snapshot import TIMEOUT as SAVE_TIMEOUT
from planc_runtime.linux.host_faults.fault_rule_merging import ActiveRules, State
lazy from planc_runtime.interfaces.stack_dumps import StackDump
lazy from planc_runtime.linux.stack_dumper import discarding_output, dump_stacks

PERIOD = CPU_PERIOD
_LISTEN_TIMEOUT = 15.0
"""Seconds that a server without any probe gets to open a port."""
_EXIT_CHECK_INTERVAL = 0.25
_EXIT_TIMEOUT = 10.0
"""Seconds within which the engine must report the exit of a killed container."""


class Incarnation:
    """One run of a node, from the start of its container to its exit."""

    def __init__(self) -> None:
        self.pid = 0
        """The pid of the container's init process on the engine's host."""
        self.ended: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        self.asked: NodeState | None = None
        """The state that the node enters if it exits at planc's request."""

    @functools.cached_property
    def ports(self) -> OpenPorts:
        """The watcher of its ports. Use it only after the start."""
        return OpenPorts(self.pid)


class HostFaultCalls(NamedTuple):
    """Calls to the netns server that act on a container, identified by the pid of its init
    process.
    """

    send: Callable[[int, State], Awaitable[State]]
    """Applies or removes a fault and returns the values that were read back."""
    forget: Callable[[int], Awaitable[State]]
    """Releases a container that has exited and returns its effect counters."""
    kill: Callable[[int], bool]
    """Sends SIGKILL to a container's first process. Returns False if it could not."""


class DockerNode:
    def __init__(
        self,
        placement: Placement,
        engine: EngineClient,
        specs: SpecBuilder,
        holders: NetworkHolders,
        fault_calls: HostFaultCalls,
        instrumentation: Instrumentation,
        access: FileAccess,
        route_localhost: Callable[[Mapping[int, str]], None],
    ) -> None:
        self._placement = placement
        self.log = LocalLog(placement)
        self.files = NodeDisk(placement, self.volumes, access)
        self._instrumentation = instrumentation
        self.coverage = instrumentation.new_coverage()
        self._engine = engine
        self._access = access
        self._specs = specs
        self._route_localhost = route_localhost
        self._holders = holders
        self._fault_calls = fault_calls
        self._shares_data = False
        self._has_listened = False
        self._starting = asyncio.Lock()
        self._policy = StopPolicy()
        self._incarnation: Incarnation | None = None
        self._launch: Launch | None = None
        self._image: Image | None = None
        self.container: Container | None = None
        self.pauses = 0
        """The number of active pauses."""
        self.final_counters: dict[Hashable, State] = {}
        """The final effect counters of past incarnations."""
        self.host_rules = ActiveRules(self.final_counters.values)
        """The active faults of the node's host, which persist across incarnations."""

    @property
    def placement(self) -> Placement:
        return self._placement

    def volumes(self) -> Volumes:
        """Return the host's path for each volume of the node's container."""
        volumes = {} if self.container is None else self.container.spec.volumes
        data = self._placement.data
        return {point: path.resolve() if path == data else path for point, path in volumes.items()}

    @property
    def incarnation(self) -> Incarnation | None:
        """The running incarnation, if any."""
        return (
            None
            if self._incarnation is None or self._incarnation.ended.done()
            else self._incarnation
        )

    @property
    def pid(self) -> int | None:
        """See `HasPid`."""
        return (self.incarnation.pid or None) if self.incarnation else None

    @property
    def state(self) -> NodeState:
        if self._incarnation is None:
            return NodeState.CREATED
        if self._incarnation.ended.done():
            return self._incarnation.asked or NodeState.CRASHED
        return NodeState.PAUSED if self.pauses else NodeState.RUNNING

    @property
    def exit_status(self) -> int | None:
        if self._incarnation is None or not self._incarnation.ended.done():
            return None
        return self._incarnation.ended.result()

    async def start(self, launch: Launch) -> Evidence:
        """Start a new incarnation; see `Node.start`."""
        async with self._starting:
            if self.incarnation is not None:
                return skipped(f"{self._placement.name} is already running")
            if launch.stop.signal not in signal.Signals.__members__:
                raise CannotRun(f"the stop signal {launch.stop.signal!r} does not exist")
            started = time.monotonic()
            incarnation = await self._begin(launch)
            self._policy, self.pauses = stop_policy(launch, self._image), 0
        await self._apply_faults(incarnation)
        assert self.container is not None
        return installed(
            f"container {self.container.id[:12]} runs after "
            f"{(time.monotonic() - started) * 1000:.0f} ms, its init process is {incarnation.pid}",
            pid=incarnation.pid,
            container=self.container.id,
            image=self._image.name if self._image else self.container.spec.image,
        )

    async def _begin(self, launch: Launch) -> Incarnation:
        holder = await self._holders.of(self._placement.name, launch.container)
        spec = await self._specs.make(launch, self._placement, holder)
        if launch.sandbox is not None:
            self._route_localhost(launch.sandbox.routes)
        self._launch, self._image = launch, await self._specs.images.of(launch)
        if launch.coverage and self._image is None:
            self.coverage.on_host_files(spec, launch)
        elif launch.coverage:
            spec = self.coverage.on_image(
                spec, launch, await self._instrumentation.environment(spec)
            )
        spec = await self._instrumentation.prepare(spec, self._placement, self.host_rules.states())
        if self.container is None or self.container.spec != spec:
            if self.container is not None:
                await self.coverage.collect(self.container)
                await self.container.remove()
                self.container = None
            self.container = await Container.make(self._engine, spec)
        await self.share_data(self.container)
        self.files.write_launch_files(launch)
        before, self._incarnation = self._incarnation, Incarnation()
        try:
            self._incarnation.pid = await self.container.start(self.log.path)
        except BaseException:
            self._incarnation = before
            raise
        return self._incarnation

    async def share_data(self, container: Container) -> None:
        """Let the user of a container write to the data directory and own the plan's files."""
        user = container.spec.user
        if self._shares_data or user == own_user():
            return
        self._shares_data = True
        # An image that starts as root may run its server as any user.
        self._placement.data.chmod(0o777)
        if user and (ids := await self._engine.request(user_ids, self._engine, container.id, user)):
            self.files.set_owner(*ids)

    async def _apply_faults(self, incarnation: Incarnation) -> None:
        """Apply the active host faults to a new incarnation."""
        for state in self.host_rules.states():
            if state["what"] == "cpu":
                await self.update_cpu_quota()
            else:
                await self._fault_calls.send(incarnation.pid, state)

    async def update_cpu_quota(self) -> int:
        """Set the CPU share that the active rules allow, and return the quota in microseconds."""
        share = self.host_rules.cpu()["share"]
        assert self.container is not None
        limits = [self.container.spec.host_config.get("CpuQuota")]
        limits.append(None if share is None else max(MIN_CPU_QUOTA, round(share * PERIOD)))
        # A quota of 0 would change nothing, and -1 removes the limit.
        quota: int = min(filter(None, limits), default=-1)
        await self.container.update(cpu_quota=quota, cpu_period=PERIOD)
        return quota

    def healthcheck(self) -> Healthcheck | None:
        """See `HasImageReadiness`."""
        if self._image is None or self._launch is None:
            return None
        container = self._launch.container
        # A check of the image's own server says nothing about a command that replaces it.
        applies = container.healthcheck if container else runs_default_command(self._launch)
        return self._image.healthcheck if applies else None

    async def wait_until_listening(self, seconds: float | None = None) -> None:
        """Wait for a server that is expected to open a port; see `HasImageReadiness`."""
        image, launch = self._image, self._launch
        if image is None or launch is None:
            return
        if seconds is None:
            seconds = _LISTEN_TIMEOUT if image.tcp_ports and runs_own_server(launch, image) else 0
        for _ in range(round(seconds / _EXIT_CHECK_INTERVAL)):
            running = self.incarnation
            if not running or self._is_listening():
                return
            await running.ports.wait_for_new(_EXIT_CHECK_INTERVAL)

    def has_stopped_listening(self) -> bool:
        """See `HasImageReadiness`."""
        if self._holders.is_shared(self._placement.name):
            return False  # The port may have been that of another node.
        return not self._is_listening() and self._has_listened

    def _is_listening(self) -> bool:
        running = self.incarnation
        is_listening = running is not None and bool(running.pid) and running.ports.is_any_open()
        self._has_listened |= is_listening
        return is_listening

    async def wait_for_new_port(self, seconds: float) -> bool:
        """See `HasImageReadiness`."""
        running = self.incarnation
        return await (running.ports if running else OpenPorts(0)).wait_for_new(seconds)

    async def stop(self) -> Evidence:
        """Stop the node according to its StopPolicy; see `Node.stop`."""
        return await self._end(NodeState.STOPPED, self._policy.signal, self._policy.kill_after)

    async def kill(self) -> Evidence:
        """Send SIGKILL to the container's init process, which terminates all other processes."""
        return await self._end(NodeState.CRASHED, "SIGKILL", _EXIT_TIMEOUT)

    async def kill_with_stack_traces(self) -> list[StackDump]:
        """See `DumpsStacks`."""
        incarnation, container, log = self.incarnation, self.container, self.log.path.resolve()
        if incarnation is None or container is None or not incarnation.pid:
            return []
        await self.coverage.save(incarnation.pid, "SIGKILL", is_paused=False)
        with discarding_output(log):
            try:
                return await self._access.in_thread(dump_stacks, tree_root(incarnation.pid), log)
            finally:
                await container.signal("SIGKILL")
                await _exits_within(incarnation, _EXIT_TIMEOUT)

    @property
    def shutdown_seconds(self) -> float:
        """The time that `shut_down` may take, in addition to that of a kill."""
        return self._policy.kill_after + 2 * SAVE_TIMEOUT if self.coverage.is_measured else 0.0

    async def shut_down(self) -> None:
        """End the node after its scenario. Many programs save their coverage only at an exit."""
        running = None if self.pauses else self.incarnation
        needs_exit = running is not None and await self.coverage.saves_at_exit(running.pid)
        await (self.stop() if needs_exit else self.kill())

    async def signal(self, name: str) -> Evidence:
        """Send a signal to the init process, which forwards it to the node's program."""
        incarnation, container = self.incarnation, self.container
        if incarnation is None or container is None or not await container.signal(f"SIG{name}"):
            return skipped(f"{self._placement.name} was already {self.state.value}")
        return installed(f"container {container.id[:12]} was sent SIG{name}")

    async def wait_exit(self) -> int:
        """Wait until the current incarnation exits for any reason."""
        if self._incarnation is None:
            raise StepFailed(f"node {self._placement.name!r} was never started")
        return await asyncio.shield(self._incarnation.ended)

    async def on_exit(self, code: int) -> None:
        """Handle the engine's report that the container exited."""
        incarnation = self.incarnation
        if incarnation is not None:
            assert self.container is not None
            await self.container.wait_for_output()
            self.final_counters[incarnation] = await self._fault_calls.forget(incarnation.pid)
            if not incarnation.ended.done():
                self.coverage.ended(status_of(code))
                incarnation.ended.set_result(status_of(code))

    async def _end(self, end_state: NodeState, name: str, grace: float) -> Evidence:
        incarnation, container = self.incarnation, self.container
        if incarnation is None or container is None:
            return skipped(f"{self._placement.name} was already {self.state.value}")
        if not self._has_listened:
            self._is_listening()  # The next incarnation is ready only when it listens too.
        await self.coverage.save(incarnation.pid, name, is_paused=bool(self.pauses))
        started = time.monotonic()
        incarnation.asked = end_state
        # The engine takes many milliseconds, in which a service saves what it has just answered.
        is_killed = end_state is NodeState.CRASHED and self._fault_calls.kill(incarnation.pid)
        if not await container.signal(name) and not is_killed:
            incarnation.asked = None
            status = await asyncio.shield(incarnation.ended)
            return skipped(f"{self._placement.name} had already exited with status {status}")
        forced = not await _exits_within(incarnation, grace)
        if forced:
            await container.signal("SIGKILL")
            if not await _exits_within(incarnation, _EXIT_TIMEOUT):
                return indeterminate(f"{self._placement.name} was not seen to exit after SIGKILL")
        elapsed_ms = (time.monotonic() - started) * 1000
        return installed(
            f"container {container.id[:12]} exited with status {incarnation.ended.result()}, "
            f"{elapsed_ms:.0f} ms after {name}" + (" and SIGKILL" if forced else ""),
            container=container.id,
            milliseconds=elapsed_ms,
            signal="SIGKILL" if forced else name,
            forced=forced,
            status=incarnation.ended.result(),
        )


async def _exits_within(incarnation: Incarnation, seconds: float) -> bool:
    done, _ = await asyncio.wait([asyncio.shield(incarnation.ended)], timeout=seconds)
    return bool(done)
