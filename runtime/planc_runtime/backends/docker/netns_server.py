"""Server in a privileged container that manages the test network and injects faults into node
containers.

Each world has one privileged container that shares the pid namespace of the engine's host, so the
user needs only access to the engine. The server attaches the nodes' network namespaces and changes
the limits and clocks of their processes. It builds the same test network as the `local` backend in
its own namespace, without the engine's bridge or the host's firewall.

It is started as `python -I -S -c ... main(folder)` and connects to a socket in that directory.
"""

from __future__ import annotations

import contextlib
import json
import os
import selectors
import signal
import socket
import struct
import sys
import time
from collections.abc import Iterator, Set
from typing import Any

from planc_runtime.backends.docker import host_command_server, seccomp_shim
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.host_faults import feature_probe
from planc_runtime.linux.host_faults.injector import HostFaultInjector, State
from planc_runtime.linux.netns.rpc_server import ROOT, NetnsServer, Reply
from planc_runtime.linux.process import libc, process_tree_signals, procfs
from planc_runtime.linux.process.cpu_contention_meter import CpuWaitMeter

SOCKET = "netns.sock"
_START_TIMEOUT = 10.0
"""Seconds that a container may take to start the node's program, and the program to identify
itself. This takes milliseconds unless the host is overloaded.
"""
_TICK = 0.001


class ContainerNetnsServer(NetnsServer):
    """A netns server that injects into containers what node supervisors inject into their
    children.
    """

    def __init__(self, channel: socket.socket, names: str, selector: selectors.BaseSelector):
        super().__init__(channel, names)
        self._selector = selector
        self._cpu_meter = CpuWaitMeter()
        self._injectors: dict[int, HostFaultInjector] = {}
        """The injectors by the pid of each container's init process."""

        self._shim_listener = _listen()
        self._command_listener = host_command_server.listen(os.path.dirname(names))
        for listener in (self._shim_listener, self._command_listener):
            selector.register(listener, selectors.EVENT_READ)

    def timeout(self) -> float | None:
        waits = [machine.timeout() for machine in self._injectors.values()]
        return min((wait for wait in waits if wait is not None), default=None)

    def process_events(self, ready: Set[object]) -> None:
        """Accept new programs, and handle pending system calls and clock updates."""
        if self._shim_listener in ready:
            self._accept_shim()
        if self._command_listener in ready:
            host_command_server.accept(self._command_listener, self.enter_host)
        for machine in self._injectors.values():
            machine.process_events(ready)

    def _accept_shim(self) -> None:
        """Accept the listener of a starting program, whose parent is its container's init
        process.
        """
        connection, _ = self._shim_listener.accept()
        connection.settimeout(_START_TIMEOUT)
        with connection, contextlib.suppress(OSError):
            files = json.loads(connection.recv(4096))
            _, passed, _, _ = socket.recv_fds(connection, 1, 1)
            peer = connection.getsockopt(
                socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i")
            )
            process = procfs.read(struct.unpack("3i", peer)[0])
            if process is not None and passed:
                self._injector(process.parent).watch(passed[0], files)

    def _injector(self, pid: int) -> HostFaultInjector:
        return self._injectors.setdefault(pid, HostFaultInjector(self._selector, pid))

    def _do_probe(self) -> Reply:
        """Probe the network and process capabilities of this kernel."""
        network, nodes = network_mode.probe(ROOT), feature_probe.probe()
        return {
            "capabilities": sorted({*network.capabilities, *nodes.capabilities}),
            "missing": {**network.missing, **nodes.missing},
        }, []

    def _do_number(self, name: str) -> Reply:
        return self._bridge.number(name), []

    def _do_host_fault(self, pid: int, state: State) -> Reply:
        """Apply or remove a fault for all descendants of a container's init process."""
        deadline = time.monotonic() + _START_TIMEOUT
        while not procfs.descendants(pid) and procfs.read(pid) and time.monotonic() < deadline:
            time.sleep(_TICK)
        with _as_owner_of(pid):
            return self._injector(pid).apply(state), []

    def _do_ended(self, pid: int) -> Reply:
        """Release a container that has exited, and return its effect counters."""
        machine = self._injectors.pop(pid, None)
        if machine is None:
            return {}, []
        machine.end()
        machine.close()
        return machine.syncs(), []

    def _do_kill_command(self, pid: int) -> Reply:
        """Kill a command in a container, which the engine has started in a session of its own."""
        session = [int(name) for name in os.listdir("/proc") if _session(name) == pid]
        below = [process.pid for member in session for process in procfs.descendants(member)]
        for member in (*session, *below, pid):
            process_tree_signals.send(member, signal.SIGKILL)
        return None, []

    def _do_cpu_wait(self, pids: list[int]) -> Reply:
        return {"seconds": self._cpu_meter.read(pids)}, []

    def _do_measure(self, pid: int) -> Reply:
        pids = [process.pid for process in procfs.descendants(pid)]
        found: dict[str, Any] = {
            "memory": sum(map(procfs.resident_bytes, pids)),
            "files": sum(map(procfs.open_files, pids)),
            "processes": len(pids),
            "threads": sum(map(procfs.thread_count, pids)),
        }
        return found, []


def _session(name: str) -> int | None:
    """Return the session of the process that an entry of /proc describes."""
    try:
        return os.getsid(int(name))
    except (OSError, ValueError):
        return None


@contextlib.contextmanager
def _as_owner_of(pid: int) -> Iterator[None]:
    """Take the real uid and gid of a process, as changing its limits requires. Stay root in
    effect.
    """
    owner = os.stat(f"/proc/{pid}")
    os.setresgid(owner.st_gid, -1, -1)
    os.setresuid(owner.st_uid, -1, -1)
    try:
        yield
    finally:
        os.setresuid(0, -1, -1)
        os.setresgid(0, -1, -1)


def _listen() -> socket.socket:
    """Listen for programs that request interception, under any user."""
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(seccomp_shim.SOCKET)
    os.chmod(seccomp_shim.SOCKET, 0o666)
    listener.listen()
    return listener


def main() -> None:
    folder = sys.argv[1]
    libc.set_process_name("planc netns")
    # A socket path is limited to 107 bytes, so use a relative one.
    os.chdir(folder)
    channel = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    channel.connect(SOCKET)
    with selectors.DefaultSelector() as selector:
        server = ContainerNetnsServer(channel, folder, selector)
        selector.register(server.channel, selectors.EVENT_READ)
        while True:
            ready = {key.fileobj for key, _ in selector.select(server.timeout())}
            if server.channel in ready and not server.handle_requests():
                break
            server.process_events(ready)
    server.close()
