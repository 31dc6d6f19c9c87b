"""Lifecycle of one cluster node on the `local` backend: starting, stopping and restarting its
process.
"""

import asyncio
import os
import signal
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.atomic_files import discard
from planc_runtime.backend_support.launch import command_line, node_coverage
from planc_runtime.backend_support.launch.config_files import write_files
from planc_runtime.backend_support.local_storage import LocalFiles, LocalLog
from planc_runtime.backends.local.private_project import PrivateProject
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.node import Launch, NodeState, Placement, StopPolicy
from planc_runtime.linux.coverage_snapshot.node_recorder import NodeRecorder
from planc_runtime.linux.coverage_snapshot.snapshot import TIMEOUT as SAVE_TIMEOUT
from planc_runtime.linux.coverage_snapshot.snapshot import save_processes, saves_at_exit
from planc_runtime.linux.host_faults.fault_rule_merging import ActiveRules
from planc_runtime.linux.host_faults.write_journal import sync_saved
from planc_runtime.linux.process import process_tree_signals
from planc_runtime.linux.supervisor.client import Exit, Incarnation, SupervisorClient
lazy from planc_runtime.interfaces.stack_dumps import StackDump
lazy from planc_runtime.linux.stack_dumper import discarding_output, dump_stacks

_CLEAN_SHUTDOWN = 300.0
"""The seconds for a shutdown that must complete, even if the disk is busy."""


class LocalNode:
    def __init__(
        self,
        placement: Placement,
        supervisor: SupervisorClient,
        directory: Path,
        require_free: Callable[[Placement], None],
        files: dict[str, Any] | None,
        private: PrivateProject,
        connect: Callable[[str, Launch], Awaitable[dict[str, Any] | None]],
    ) -> None:
        self._placement = placement
        self.log = LocalLog(placement)
        self.files = LocalFiles(placement)
        self._supervisor = supervisor
        self._directory = directory
        self._require_free = require_free
        self._files = files
        self._private = private
        self._connect = connect
        self.incarnations: list[Incarnation] = []
        self._incarnation: Incarnation | None = None
        self._policy = StopPolicy()
        self._coverage: NodeRecorder | None = None
        self._requested_state: NodeState = NodeState.CRASHED
        """The state that the node enters if it exits at planc's request."""
        self._starting = asyncio.Lock()
        self.pauses = 0
        """The number of active pauses."""
        self.host_rules = ActiveRules(lambda: self.final_counters.values())
        """The active faults of the node's host, which persist across incarnations."""

    @property
    def placement(self) -> Placement:
        return self._placement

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
        return self._pid() if self.incarnation else None

    @property
    def state(self) -> NodeState:
        if self._incarnation is None:
            return NodeState.CREATED
        if self._incarnation.ended.done():
            unexpected = self._incarnation.ended.result().milliseconds is None
            return NodeState.CRASHED if unexpected else self._requested_state
        return NodeState.PAUSED if self.pauses else NodeState.RUNNING

    @property
    def final_counters(self) -> dict[Hashable, dict[str, int]]:
        """The effect counters of the incarnations that have ended."""
        return {each: each.ended.result().syncs for each in self.incarnations if each.ended.done()}

    @property
    def exit_status(self) -> int | None:
        if self._incarnation is None or not self._incarnation.ended.done():
            return None
        return self._incarnation.ended.result().status

    async def start(self, launch: Launch) -> Evidence:
        """Start a new incarnation; see `Node.start`."""
        async with self._starting:
            if self.incarnation is not None:
                return skipped(f"{self._placement.name} is already running", pid=self._pid())
            proxy = await self._connect(self._placement.name, launch)
            argv = self._prepare(self._private.launch(launch))
            started_at = time.monotonic()
            self._incarnation = await self._begin(launch, argv, proxy)
            took = (time.monotonic() - started_at) * 1000
        self.incarnations.append(self._incarnation)
        self._incarnation.ended.add_done_callback(self._record_end)
        self._policy = launch.stop
        self._requested_state, self.pauses = NodeState.CRASHED, 0
        return installed(f"pid {self._pid()} runs after {took:.0f} ms", pid=self._pid(), argv=argv)

    def _prepare(self, launch: Launch) -> list[str]:
        """Check the preconditions of a start, write the files, and return the arguments."""
        place = self._placement
        argv = command_line.command(launch, place, self._private.root)
        if launch.stop.signal not in signal.Signals.__members__:
            raise CannotRun(f"the stop signal {launch.stop.signal!r} does not exist")
        self._require_free(place)
        write_files(launch, place)
        return [self._private.text(argv[0]), *argv[1:]]

    async def _begin(
        self, launch: Launch, argv: list[str], proxy: dict[str, Any] | None
    ) -> Incarnation:
        place, private = self._placement, self._private.launch(launch)
        key = f"{place.name}#{len(self.incarnations) + 1}"
        env = self._private.environment(command_line.environment(private, self._directory))
        folder = private.cwd or place.data
        if launch.coverage:
            self._coverage = self._coverage or NodeRecorder(
                node_coverage.folder_of(self._directory, place.name),
                node_coverage.new_journal(launch, argv, launch.env),
            )
            self._coverage.starting(argv[0])
        try:
            return await self._supervisor.start(
                key,
                argv,
                env,
                folder,
                self.log.path,
                launch.coverage,
                self.host_rules.states(),
                self._files and {**self._files, "shared": self._shared_folders(private)},
                proxy,
                view=self._private.view is not None,
                sandbox=launch.sandbox is not None,
                confinement=self._private.confinement,
            )
        except CannotRun as error:
            raise CannotRun(f"node {place.name!r}: {error.message}") from None

    def _shared_folders(self, launch: Launch) -> list[str]:
        """Return the folders in which a node may keep data, although they are not its disk."""
        if launch.sandbox is not None:
            return ["/", os.path.realpath(self._private.text(str(launch.sandbox.project)))]
        folders = (*launch.path, launch.cwd, self._private.links)
        return [os.path.realpath(each) for each in folders if each]

    async def stop(self) -> Evidence:
        """Stop the node according to its StopPolicy; see `Node.stop`."""
        incarnation = self.incarnation
        if incarnation is None:
            return self._already_down()
        self._requested_state = NodeState.STOPPED
        number = signal.Signals[self._policy.signal]
        await self._save_coverage(incarnation, number)
        await self._supervisor.send(
            incarnation, "stop", signal=int(number), kill_after=self._policy.kill_after
        )
        end = await asyncio.shield(incarnation.ended)
        took = "SIGKILL" if end.forced else number.name
        return self._ended(end, took)

    @asynccontextmanager
    async def shut_down_cleanly(self, launch: Launch) -> AsyncIterator[None]:
        """Keep the node down while its directory is copied or replaced. Raises CannotRun."""
        self._policy = replace(self._policy, kill_after=_CLEAN_SHUTDOWN)
        await self.stop()
        if self.exit_status != 0:
            raise CannotRun(
                f"node {self._placement.name!r} ended with {self.exit_status} when planc shut it "
                "down to copy the result of `setup once`",
                help="a plain `setup` needs no copy",
            )
        yield
        # As at the first start, a power cut keeps all that the directory has by now.
        if self._files is not None and self.is_journaled:
            discard(self._files["store"])
        await self.start(replace(launch, files={}))

    async def kill(self) -> Evidence:
        """Send SIGKILL to all processes of the node; see `Node.kill`."""
        incarnation = self.incarnation
        if incarnation is None:
            return self._already_down()
        self._requested_state = NodeState.CRASHED
        await self._save_coverage(incarnation, signal.SIGKILL)
        await self._supervisor.send(incarnation, "kill", save=SAVE_TIMEOUT)
        return self._ended(await asyncio.shield(incarnation.ended), "SIGKILL")

    async def kill_with_stack_traces(self) -> list[StackDump]:
        """See `DumpsStacks`."""
        if (incarnation := self.incarnation) is None:
            return []
        await self._save_coverage(incarnation, signal.SIGKILL)
        root = incarnation.started.result().node_supervisor
        with discarding_output(self.log.path):
            try:
                return await asyncio.to_thread(dump_stacks, root, self.log.path)
            finally:
                await self._supervisor.send(incarnation, "kill", save=SAVE_TIMEOUT)
                await asyncio.shield(incarnation.ended)

    @property
    def shutdown_seconds(self) -> float:
        """The time that `shut_down` may take, in addition to that of a kill."""
        return 0.0 if self._coverage is None else self._policy.kill_after + 2 * SAVE_TIMEOUT

    async def shut_down(self) -> None:
        """End the node after its scenario. Many programs save their coverage only at an exit."""
        await (self.stop() if not self.pauses and await self._saves_at_exit() else self.kill())

    async def _saves_at_exit(self) -> bool:
        if self._coverage is None or self.incarnation is None:
            return False
        root = self.incarnation.started.result().node_supervisor
        return await asyncio.to_thread(saves_at_exit, root)

    async def _save_coverage(self, incarnation: Incarnation, number: int) -> None:
        if self._coverage is not None:
            root, folder = incarnation.started.result().node_supervisor, self._coverage.folder
            is_paused = bool(self.pauses)
            if number == signal.SIGKILL:
                # Finding the processes takes milliseconds, in which the node must not work on.
                process_tree_signals.send_group(self._pid(), signal.SIGSTOP)
            self._coverage.saved(
                await asyncio.to_thread(save_processes, root, folder, number, is_paused), number
            )

    def _record_end(self, ended: asyncio.Future[Exit]) -> None:
        if self._coverage is not None and not ended.cancelled():
            self._coverage.ended(ended.result().status)

    async def signal(self, name: str) -> Evidence:
        """Send a signal to the node's main process."""
        incarnation = self.incarnation
        if incarnation is None:
            return self._already_down()
        number = signal.Signals[f"SIG{name}"]
        reply = await self._supervisor.request(incarnation, "signal", signal=int(number))
        if reply is None or not reply["pids"]:
            return skipped(f"{self._placement.name} exited before it received SIG{name}")
        pids = reply["pids"]
        return installed(f"pid {', '.join(map(str, pids))} was sent SIG{name}", pids=pids)

    @property
    def is_journaled(self) -> bool:
        return self._files is not None and self._files.get("store") is not None

    async def record_sync(self, path: str | None) -> None:
        """Make a path durable, or the whole disk for None, whether or not the node is running."""
        if self._files is None or not self.is_journaled:
            return
        # A node supervisor that is starting takes the saved journal over.
        async with self._starting:
            running, state = self.incarnation, {"what": "sync", "path": path}
            if not (running and await self._supervisor.request(running, "host_fault", state=state)):
                sync_saved(self._files["data"], self._files["store"], path)

    async def wait_exit(self) -> int:
        """Wait until the current incarnation exits for any reason."""
        if self._incarnation is None:
            raise StepFailed(f"node {self._placement.name!r} was never started")
        return (await asyncio.shield(self._incarnation.ended)).status

    def _pid(self) -> int:
        assert self._incarnation is not None
        return self._incarnation.started.result().pid

    def _already_down(self) -> Evidence:
        return skipped(f"{self._placement.name} was already {self.state.value}")

    def _ended(self, end: Exit, signal_name: str) -> Evidence:
        if end.lost:
            return indeterminate(
                f"the supervisor of {self._placement.name} died, and its nodes with it"
            )
        if end.milliseconds is None:
            name = self._placement.name
            return skipped(f"{name} had already exited with status {end.status}")
        pids = ", ".join(map(str, end.pids))
        return installed(
            f"{'pids' if len(end.pids) > 1 else 'pid'} {pids} gone {end.milliseconds:.0f} ms "
            f"after {self._first_signal()}" + (" and SIGKILL" if end.forced else ""),
            pids=list(end.pids),
            milliseconds=end.milliseconds,
            signal=signal_name,
            forced=end.forced,
            status=end.status,
        )

    def _first_signal(self) -> str:
        return self._policy.signal if self._requested_state is NodeState.STOPPED else "SIGKILL"
