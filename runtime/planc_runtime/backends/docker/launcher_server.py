"""The part of the netns server that injects host faults into containers and admits their
launchers.
"""

import contextlib
import os
import selectors
import socket
import time
from collections.abc import Callable, Iterable, Iterator, Set

from planc_host.system_calls.paths import text_or_empty
from planc_runtime.linux.host_faults.command_syncs import report_syncs
from planc_runtime.linux.host_faults.injector import HostFaultInjector, State
from planc_runtime.linux.host_faults.vdso_patch import Unpatchable
from planc_runtime.linux.host_faults.write_journal import sync_saved
from planc_runtime.linux.process import libc, procfs
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

SOCKET = "launchers.sock"
_INIT = "docker-init"
_START_TIMEOUT = 10.0
"""Seconds that a container may take to start the node's program, and the launcher to identify
itself. This takes milliseconds unless the host is overloaded.
"""
_TICK = 0.001


class ContainerInjectors:
    """The injectors of the running containers, by the pid of each one's first process."""

    def __init__(self, selector: selectors.BaseSelector) -> None:
        self._selector = selector
        self._injectors: dict[int, HostFaultInjector] = {}
        self._commands: list[SyscallBroker] = []
        """The brokers of the commands whose syncs reach a node's journals."""
        self.expected: dict[str, State] = {}
        """The `files` and `states` for each launcher, by its key. Containers cannot choose them."""
        self._listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._listener.bind(SOCKET)
        # A launcher runs as the user of its image.
        os.chmod(SOCKET, 0o666)
        self._listener.listen(socket.SOMAXCONN)
        selector.register(self._listener, selectors.EVENT_READ)

    def timeout(self) -> float | None:
        waits = [injector.timeout() for injector in self._injectors.values()]
        return min((wait for wait in waits if wait is not None), default=None)

    def process_events(self, ready: Set[object]) -> None:
        """Admit a launcher, and handle pending system calls and clock updates."""
        for injector in self._injectors.values():
            injector.process_events(ready)
        for broker in [each for each in self._commands if each in ready and not each.take()]:
            self._commands.remove(broker)
            self._selector.unregister(broker)
            broker.close()
        if self._listener in ready:
            with self._listener.accept()[0] as connection, contextlib.suppress(OSError):
                self._admit(connection)

    def apply(self, pid: int, state: State) -> State:
        """Apply or remove a fault for all processes of a container."""
        for _ in _ticks():
            name = _name(pid)
            if not name.startswith("runc:") and (name != _INIT or procfs.descendants(pid)):
                break
        return self._of(pid).apply(state)

    def release(self, pid: int) -> State:
        """Release a container that has exited, and return its effect counters."""
        injector = self._injectors.pop(pid, None)
        if injector is None:
            return {}
        injector.end()
        injector.close()
        return injector.syncs()

    def record_sync(self, disk: State, path: str | None) -> None:
        """Record a command's sync in the journals of a node, whether or not that is running."""
        for injector in self._injectors.values():
            if disk["store"] in injector.stores:
                injector.apply({"what": "sync", "path": path})
                return
        for data, store in {disk["data"]: disk["store"], **disk["volumes"]}.items():
            sync_saved(data, store, path)

    def _watch_command(self, listener: int, disk: State) -> None:
        def record(path: str | None, resume: Callable[[], object]) -> None:
            self.record_sync(disk, path)
            resume()

        broker = SyscallBroker(listener)
        report_syncs(broker, record, ContainerPaths(disk["mounts"]))
        self._selector.register(broker, selectors.EVENT_READ)
        self._commands.append(broker)

    def _of(self, pid: int) -> HostFaultInjector:
        if pid not in self._injectors:
            self._injectors[pid] = HostFaultInjector(self._selector, tree_root(pid))
        return self._injectors[pid]

    def _admit(self, connection: socket.socket) -> None:
        connection.settimeout(_START_TIMEOUT)
        key, passed, _, _ = socket.recv_fds(connection, 4096, 1)
        expected = self.expected.get(key.decode(errors="replace"))
        process = procfs.read(libc.peer_of(connection)[0])
        if expected is None or process is None:
            return
        if expected["command"]:
            injector = HostFaultInjector(self._selector, process.pid)
        else:
            injector = self._of(process.parent if _name(process.parent) == _INIT else process.pid)
        if passed and expected["command"]:
            self._watch_command(passed[0], expected["files"])
        elif passed:
            if "steps" in expected["files"]:
                expected["files"]["steps"]["root"] = f"/proc/{process.pid}/root"
            injector.watch(passed[0], expected["files"])
        if expected["states"]:
            libc.trace_exec(process.pid)
            connection.send(b"!")
            self._prepare(injector, process.pid, expected["states"])

    def _prepare(self, injector: HostFaultInjector, pid: int, states: list[State]) -> None:
        """Apply faults to a traced launcher's program before its first instruction."""
        for _ in _ticks():
            found, status = os.waitpid(pid, os.WNOHANG)
            if found and not os.WIFSTOPPED(status):
                return
            if found:
                try:
                    # The evidence of the fault reports a clock that cannot be changed.
                    with contextlib.suppress(Unpatchable):
                        injector.prepare(pid, states)
                finally:
                    libc.end_trace(pid)
                return
            # A launcher that fails writes a message, which may be an intercepted call.
            self._serve(key.fileobj for key, _ in self._selector.select(0))

    def _serve(self, ready: Iterable[object]) -> None:
        objects = set(ready)
        for injector in self._injectors.values():
            injector.process_events(objects)


def tree_root(pid: int) -> int:
    """Return the process whose descendants are the programs of a container.

    That is its first process if that is the engine's init, and otherwise that process's parent.
    """
    process = procfs.read(pid)
    if process is None or _name(pid) == _INIT:
        return pid
    # The engine's shim has no other container. Any other parent may have unrelated children.
    return (
        process.parent if _name(process.parent).startswith(("containerd-shim", "conmon")) else pid
    )


def _name(pid: int) -> str:
    return text_or_empty(f"/proc/{pid}/comm")


def _ticks() -> Iterator[None]:
    """Yield until a start has timed out, and sleep in between."""
    deadline = time.monotonic() + _START_TIMEOUT
    while time.monotonic() < deadline:
        yield
        time.sleep(_TICK)
