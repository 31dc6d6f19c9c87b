"""RPC client for the supervisor process, which starts and stops the node processes of a test
cluster.

The connection is also a liveness signal. When it closes for any reason, the supervisor kills all
nodes.
"""

import asyncio
import contextlib
import itertools
import os
import socket
import subprocess
import sys
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, BinaryIO

import planc_vocabulary
from planc_host.file_view import hindrances
from planc_host.file_view.hindrances import Interruption
from planc_host.system_calls.resources import original_descriptor_limit
from planc_runtime.errors import CannotRun
from planc_runtime.linux.process.libc import watch_process
from planc_runtime.linux.supervisor.json_lines import LineBuffer, Message, Outbox
lazy from planc_host.confinement import Confinement

_ROOT = Path(__file__).resolve().parents[3]
"""The directory that contains the package planc_runtime."""
_VOCABULARY_ROOT = Path(planc_vocabulary.__file__).resolve().parents[1]

_SUPERVISOR_GONE = "its supervisor process was terminated externally"

_START = (
    "import sys; sys.path.insert(0, sys.argv.pop(1)); sys.path.append(sys.argv.pop(1));"
    "from planc_runtime.linux.supervisor.world_supervisor import main; main()"
)


@dataclass(frozen=True, slots=True)
class Started:
    pid: int
    node_supervisor: int


@dataclass(frozen=True, slots=True)
class Exit:
    """The exit of an incarnation, after which none of its processes is alive."""

    status: int
    pids: tuple[int, ...]
    milliseconds: float | None
    """The time from the request to the exit of the last process. None if it exited on its own."""
    forced: bool
    """True if SIGKILL had to follow the stop signal."""
    syncs: Message = field(default_factory=dict)
    """The final effect counters, such as the number of syncs that were seen, delayed and failed."""
    lost: bool = False
    """True if the supervisor died. The processes are gone, but their status is unknown."""


@dataclass(eq=False)
class Incarnation:
    """One run of a node, from exec to the exit of its last process."""

    key: str
    started: asyncio.Future[Started]
    ended: asyncio.Future[Exit]
    done: asyncio.Future[int]
    """The status of the main process, which other processes may outlive."""
    replies: dict[int, asyncio.Future[Message | None]] = field(default_factory=dict)
    syncs: asyncio.Queue[str | None] = field(default_factory=asyncio.Queue)
    """The paths that a command syncs, or None for all. It waits for a `synced` for each."""


@dataclass(frozen=True, slots=True)
class SupervisorConfig:
    """The start-up arguments of the supervisor, apart from its control connection."""

    inherited: socket.socket
    """A socket that the supervisors keep open: the lock of the address range, or the netns
    channel.
    """
    mode: str
    """The name of the network mode; see `linux.detection.network_mode`."""
    names: Path
    """The directory for the nodes' hosts files."""


class SupervisorClient:
    """A client that is created with `open()`. `close()` stops the supervisor and all its nodes."""

    def __init__(self, supervisor: subprocess.Popen[bytes], connection: socket.socket) -> None:
        self._process = supervisor
        """The process that was started, which became the reaper above the supervisor."""
        self._supervisor_pid = 0
        self._disconnected = False
        self.lost = False
        """True if the supervisor exited unexpectedly."""
        self._connection = connection
        self._ids = itertools.count(1)
        self._incarnations: dict[str, Incarnation] = {}
        self.capabilities: frozenset[str] = frozenset()
        """The host fault capabilities that the supervisor detected."""
        self.missing: dict[str, str] = {}
        """The reason for each missing host fault capability."""
        self.tenancy: Message | None = None
        """The `folder` of the run's tenancy and its `own` directories, if programs are guarded."""
        self.hindrances: dict[str, None] = {}
        """The first differences from a plain file system that programs have met."""
        self.repairs_view = False
        """True if the file calls that a view would refuse are intercepted and completed."""
        self.interruption = Interruption.NONE
        """True if a program gets signals that make such calls fail with EINTR."""
        self._loop = asyncio.get_running_loop()
        self._ready: asyncio.Future[None] = self._loop.create_future()
        self._reader = self._loop.create_task(self._read())
        self._outbox = Outbox(connection, self._watch_writable)

    @classmethod
    async def open(cls, config: SupervisorConfig, log: Path) -> SupervisorClient:
        """Start the supervisor. Raises CannotRun if it does not come up."""
        parent_socket, child_socket = socket.socketpair()
        parent_socket.setblocking(False)
        with child_socket, log.open("ab") as errors:
            supervisor = _start_supervisor(child_socket, config, errors)
        client = cls(supervisor, parent_socket)
        try:
            await client._ready
        except ConnectionError:
            await client.close()
            raise CannotRun(
                f"the supervisor exited during its start (status {supervisor.returncode})",
                help=f"see its log, {log}",
            ) from None
        except BaseException:
            client.drop()
            raise
        return client

    @property
    def reaper_pid(self) -> int:
        return self._process.pid

    @property
    def supervisor_pid(self) -> int:
        return self._supervisor_pid

    async def start(
        self,
        key: str,
        argv: list[str],
        env: Mapping[str, str],
        cwd: Path,
        log: Path,
        save: bool,
        faults: list[Message],
        files: Message | None = None,
        proxy: Message | None = None,
        errors: Path | None = None,
        auxiliary: bool = False,
        view: bool = False,
        sandbox: bool = False,
        confinement: Confinement | None = None,
    ) -> Incarnation:
        """Start a program under its own node supervisor, with the given host faults active.

        `files` selects the calls to intercept (see `HostFaultInjector.watch`), and `proxy`
        configures the proxy, if any (see `HostFaultInjector.use_proxy`). Standard error goes to
        `errors`, or else to the log. An `auxiliary` program is not a node, and its syncs are
        intercepted only if `files` has "command_syncs". With `view`, the program runs in the
        view of the files that the netns server has created. `sandbox` is the service's setting.
        A program in a copy of the project has a `confinement`.

        Raises CannotRun with the failed step if the exec does not succeed.
        """
        if self._reader.done():
            raise CannotRun(_SUPERVISOR_GONE)
        incarnation = Incarnation(
            key,
            self._loop.create_future(),
            self._loop.create_future(),
            self._loop.create_future(),
        )
        self._incarnations[key] = incarnation
        self._send(
            op="start",
            key=key,
            argv=argv,
            env=dict(env),
            cwd=str(cwd),
            log=str(log),
            save=save,
            faults=faults,
            files=files,
            proxy=proxy,
            errors=None if errors is None else str(errors),
            auxiliary=auxiliary,
            view=view,
            sandbox=sandbox,
            confinement=confinement,
            repairs_with_groups=os.getgroups() if view and self.repairs_view else None,
            # No neighbour sees what a program does in a view.
            tenancy=None if view else self.tenancy,
            descriptors=None if auxiliary else original_descriptor_limit(),
        )
        try:
            await asyncio.shield(incarnation.started)
        except asyncio.CancelledError:
            # The caller will never get a handle, so the program must not keep running.
            self._send(op="kill", key=key, save=0)
            raise
        return incarnation

    async def send(self, incarnation: Incarnation, op: str, **arguments: Any) -> None:
        """Send a request whose only response is the exit of the incarnation."""
        if not incarnation.ended.done():
            self._send(op=op, key=incarnation.key, **arguments)

    async def request(self, incarnation: Incarnation, op: str, **arguments: Any) -> Message | None:
        """Send a request and wait for the response. Return None if the incarnation exits first."""
        if incarnation.ended.done():
            return None
        number = next(self._ids)
        reply: asyncio.Future[Message | None] = self._loop.create_future()
        incarnation.replies[number] = reply
        self._send(op=op, key=incarnation.key, id=number, **arguments)
        return await reply

    def drop(self) -> None:
        """Disconnect without waiting, which makes the supervisor kill everything.

        The socket is shut down instead of closed. That also takes effect if a fork holds a copy,
        and it keeps the descriptor valid while the reader waits on it.
        """
        self._disconnected = True
        with contextlib.suppress(OSError):
            self._connection.shutdown(socket.SHUT_RDWR)

    async def close(self, within: float = 4.0) -> None:
        """Stop the supervisor and reap it. It is killed if it has not exited after `timeout`
        seconds.
        """
        self.drop()
        await self._reader
        # Sending fails now, so this discards the rest and stops watching the socket.
        self._outbox.flush()
        self._connection.close()
        if not await self._wait_exit(within):
            self._process.kill()
            await self._wait_exit(1.0)

    async def _wait_exit(self, within: float) -> bool:
        """Wait for the supervisor's process to exit, and reap it."""
        if self._process.poll() is not None:
            return True
        try:
            watched = watch_process(self._process.pid)
        except OSError:
            # Old kernels and container filters lack pidfd, so poll in a thread. It must be a new
            # thread, because the loop's threads belong to hosts of a test network that no longer
            # exists.
            with ThreadPoolExecutor(1) as own:
                return await self._loop.run_in_executor(own, _wait, self._process, within)
        ended: asyncio.Future[None] = self._loop.create_future()
        self._loop.add_reader(watched, _resolve, ended, None)
        try:
            async with asyncio.timeout(within):
                await ended
        except TimeoutError:
            return False
        finally:
            self._loop.remove_reader(watched)
            os.close(watched)
        self._process.wait()
        return True

    def _send(self, **message: Any) -> None:
        self._outbox.send(message)

    def _watch_writable(self, is_watched: bool) -> None:
        if is_watched:
            self._loop.add_writer(self._connection, self._outbox.flush)
        else:
            self._loop.remove_writer(self._connection)

    async def _read(self) -> None:
        buffer = LineBuffer()
        with contextlib.suppress(ConnectionError):
            while chunk := await self._loop.sock_recv(self._connection, 1 << 16):
                for message in buffer.feed(chunk):
                    self._dispatch(message)
        self._on_disconnect()

    def _dispatch(self, message: Message) -> None:
        if message.get("event") == "ready":
            self.capabilities = frozenset(message["capabilities"])
            self.missing = message["missing"]
            self._supervisor_pid = message["pid"]
            self._ready.set_result(None)
            return
        incarnation = self._incarnations.get(message["key"])
        if incarnation is None:
            return
        match message.get("event"):
            case "started":
                incarnation.started.set_result(Started(message["pid"], message["node_supervisor"]))
            case "hindered":
                if len(self.hindrances) < hindrances.MOST:
                    self.hindrances[message["text"]] = None
            case "interruptible":
                self.interruption = max(self.interruption, Interruption(message["interruption"]))
            case "refused":
                del self._incarnations[incarnation.key]
                incarnation.started.set_exception(CannotRun(message["reason"]))
            case "done":
                incarnation.done.set_result(message["status"])
            case "sync":
                incarnation.syncs.put_nowait(message["path"])
            case "exit":
                self._end(
                    incarnation,
                    Exit(
                        message["status"],
                        tuple(message["pids"]),
                        message["ms"],
                        message["forced"],
                        message.get("syncs", {}),
                    ),
                )
            case _:
                _resolve(incarnation.replies.pop(message["reply"]), message)

    def _end(self, incarnation: Incarnation, exit: Exit) -> None:
        del self._incarnations[incarnation.key]
        if not incarnation.started.done():
            incarnation.started.set_exception(CannotRun(_SUPERVISOR_GONE))
        incarnation.ended.set_result(exit)
        if not incarnation.done.done():
            incarnation.done.set_result(exit.status)
        for reply in incarnation.replies.values():
            _resolve(reply, None)
        incarnation.replies.clear()

    def _on_disconnect(self) -> None:
        """Handle the closed connection. The node supervisors kill whatever was running."""
        self.lost = not self._disconnected
        if not self._ready.done():
            self._ready.set_exception(ConnectionError("the supervisor exited"))
        for incarnation in list(self._incarnations.values()):
            self._end(incarnation, Exit(-9, (), None, False, lost=True))


def _start_supervisor(
    connection: socket.socket, config: SupervisorConfig, errors: BinaryIO
) -> subprocess.Popen[bytes]:
    """Start the supervisor in isolated mode and without `site`, which takes milliseconds.

    `site` stays enabled when planc's own coverage is measured, because coverage starts through it.
    """
    measured = any(name.startswith("COVERAGE_PROCESS_") for name in os.environ)
    flags = ["-I", "-X", "utf8", *([] if measured else ["-S"])]
    descriptors = (connection.fileno(), config.inherited.fileno())
    arguments = [*map(str, (_ROOT, _VOCABULARY_ROOT, *descriptors)), config.mode, str(config.names)]
    return subprocess.Popen(
        [sys.executable, *flags, "-c", _START, *arguments],
        pass_fds=descriptors,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=errors,
        start_new_session=True,
    )


def _wait(process: subprocess.Popen[bytes], timeout: float) -> bool:
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(timeout)
    return process.returncode is not None


def _resolve[T](future: asyncio.Future[T], result: T) -> None:
    """Set the result of a future unless its waiter has given up."""
    if not future.done():
        future.set_result(result)
