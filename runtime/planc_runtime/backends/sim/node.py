"""Lifecycle of one cluster node in the simulator: starting, stopping, killing and restarting its
program.
"""

import asyncio
import signal
import traceback
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from planc_host.platform_support import ON_LOCAL
from planc_host.program_lookup import import_advice
from planc_runtime.backend_support.launch.config_files import write_files
from planc_runtime.backend_support.local_storage import LocalFiles, LocalLog
from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.processes.module_isolation import resolve
from planc_runtime.backends.sim.processes.node_process_lifecycle import Incarnation, Main
from planc_runtime.errors import CannotRun, NotSupported, StepFailed
from planc_runtime.interfaces.fault_evidence import Evidence, installed, skipped
from planc_runtime.interfaces.node import Launch, NodeState, Placement, StopPolicy

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

_RUNNING = NodeState.RUNNING


class _SimLog(LocalLog):
    """A log whose size is known without a system call while its only writer is alive."""

    writer: Incarnation | None = None

    def size(self) -> int:
        return super().size() if self.writer is None or self.writer.dead else self.writer.log_size


class NodeWorld(Protocol):
    """What a node needs of the world that it runs in."""

    loop: SimLoop

    def now(self) -> float: ...

    def new_incarnation(self, node: SimNode, number: int, launch: Launch) -> Incarnation: ...

    def report(self, kind: str, name: str, **fields: Any) -> None: ...


class SimNode:
    def __init__(self, world: NodeWorld, placement: Placement, host: Host) -> None:
        self._world = world
        self._placement = placement
        self.log = _SimLog(placement)
        self.files = LocalFiles(placement)
        self.host = host
        self.incarnation: Incarnation | None = None
        """The most recent incarnation, whether it is alive or dead."""
        self._incarnations = 0
        self._policy = StopPolicy()
        self._exit_state = NodeState.CRASHED

    @property
    def placement(self) -> Placement:
        return self._placement

    @property
    def state(self) -> NodeState:
        if self.incarnation is None:
            return NodeState.CREATED
        if self.incarnation.dead:
            return self._exit_state
        return NodeState.PAUSED if self.incarnation.pauses else _RUNNING

    @property
    def exit_status(self) -> int | None:
        if self.incarnation is None or not self.incarnation.exited.done():
            return None
        return self.incarnation.exited.result()

    @property
    def running(self) -> Incarnation | None:
        return None if self.incarnation is None or self.incarnation.dead else self.incarnation

    async def start(self, launch: Launch) -> Evidence:
        """Start a new incarnation; see `Node.start`."""
        if self.running is not None:
            return skipped(f"{self._placement.name} is already running", pid=self.running.pid)
        if launch.entry is None:
            raise NotSupported(
                "sim",
                f"run the program of node {self._placement.name!r}",
                help=f'give its service a `python "module:main"` entry, or run {ON_LOCAL}',
            )
        self._incarnations += 1
        self._policy, self._exit_state = launch.stop, NodeState.CRASHED
        write_files(launch, self._placement)
        incarnation = self.incarnation = self._world.new_incarnation(
            self, self._incarnations, launch
        )
        self.log.writer = incarnation
        main = self._load(incarnation, launch.entry)
        if main is not None:
            incarnation.begin(main, launch.info)
        self._world.report("started", self._placement.name, pid=incarnation.pid)
        return installed(
            f"process {incarnation.pid} started at {self._world.now():.3f} s", pid=incarnation.pid
        )

    def _load(self, incarnation: Incarnation, entry: str) -> Main | None:
        """Import the program in its process. An import error terminates the process."""
        module = entry.partition(":")[0]
        assert incarnation.private_state is not None
        try:
            with self._world.loop.modules.acting_as(incarnation.private_state):
                main: Main = incarnation.run(resolve, entry)
                return main
        except ModuleNotFoundError as missing:
            if missing.name is None or not (module + ".").startswith(missing.name + "."):
                incarnation.log_text(traceback.format_exc())
                incarnation.exit(1)
                return None
            incarnation.exit(1)
            folders = ", ".join(map(str, incarnation.private_state.folders))
            raise CannotRun(
                f"node {self._placement.name!r}: there is no module {missing.name!r}",
                help=import_advice(missing.name, Path.cwd()) or f"the search path is {folders}",
            ) from None
        except AttributeError as error:
            if error.__traceback__ is None or error.__traceback__.tb_next is None:
                raise
            incarnation.log_text(traceback.format_exc())
            incarnation.exit(1)
            raise CannotRun(f"node {self._placement.name!r}: {error}") from None
        except KeyboardInterrupt, NotSupported:
            raise
        except BaseException:
            incarnation.log_text(traceback.format_exc())
            incarnation.exit(1)
            return None

    async def stop(self) -> Evidence:
        """Stop the node according to its StopPolicy; see `Node.stop`."""
        incarnation = self.running
        if incarnation is None:
            return self._already_down()
        self._exit_state = NodeState.STOPPED
        requested_at = self._world.now()
        incarnation.signal(signal.Signals[self._policy.signal])
        await asyncio.wait([incarnation.exited], timeout=self._policy.kill_after)
        forced = not incarnation.exited.done()
        if forced:
            incarnation.exit(-signal.SIGKILL)
        signal_name = self._policy.signal + (" and SIGKILL" if forced else "")
        spent = self._world.now() - requested_at
        return self._ended(incarnation, f"{spent:.3f} s after {signal_name}", signal=signal_name)

    async def kill(self) -> Evidence:
        """Kill the node with SIGKILL; see `Node.kill`."""
        incarnation = self.running
        if incarnation is None:
            return self._already_down()
        self._exit_state = NodeState.CRASHED
        incarnation.exit(-signal.SIGKILL)
        return self._ended(incarnation, "by SIGKILL", signal="SIGKILL")

    async def wait_exit(self) -> int:
        """Wait until the current incarnation ends, for whatever reason."""
        if self.incarnation is None:
            raise StepFailed(f"node {self._placement.name!r} was never started")
        return await asyncio.shield(self.incarnation.exited)

    def _already_down(self) -> Evidence:
        return skipped(f"{self._placement.name} was already {self.state.value}")

    def _ended(self, incarnation: Incarnation, detail: str, signal: str) -> Evidence:
        tasks, resources = incarnation.ended_with
        return installed(
            f"process {incarnation.pid} exited at {self._world.now():.3f} s, {detail}: "
            f"{tasks} tasks and {resources} sockets and files ended with it",
            pid=incarnation.pid,
            tasks=tasks,
            resources=resources,
            signal=signal,
            status=incarnation.exited.result(),
        )
