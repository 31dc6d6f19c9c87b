"""The netns server of a Docker world, which also injects host faults into the containers.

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
import socket
import struct
import sys
import time
from collections.abc import Iterator, Set
from typing import Any

from planc_runtime.backends.docker import seccomp_shim
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.host_faults import feature_probe
from planc_runtime.linux.host_faults.injector import Machine, State
from planc_runtime.linux.netns.rpc_server import ROOT, Reply, Station
from planc_runtime.linux.process import libc, procfs
from planc_runtime.linux.process.cpu_wait import CpuWaitMeter

SOCKET = "lab.sock"
_BORN_WITHIN = 10.0
"""Seconds that a container may take to start the node's program, and the program to identify
itself. This takes milliseconds unless the host is overloaded.
"""
_TICK = 0.001


class ContainerStation(Station):
    """A netns server that injects into containers what node supervisors inject into their
    children.
    """

    def __init__(self, channel: socket.socket, names: str, selector: selectors.BaseSelector):
        super().__init__(channel, names)
        self._selector = selector
        self._cpu_meter = CpuWaitMeter()
        self._machines: dict[int, Machine] = {}
        """The injectors by the pid of each container's init process."""

        self._door = _listen()
        selector.register(self._door, selectors.EVENT_READ)

    def patience(self) -> float | None:
        waits = [machine.patience() for machine in self._machines.values()]
        return min((wait for wait in waits if wait is not None), default=None)

    def attend(self, ready: Set[object]) -> None:
        """Accept new programs, and handle pending system calls and clock updates."""
        if self._door in ready:
            self._let_in()
        for machine in self._machines.values():
            machine.attend(ready)

    def _let_in(self) -> None:
        """Accept the listener of a starting program, whose parent is its container's init
        process.
        """
        line, _ = self._door.accept()
        line.settimeout(_BORN_WITHIN)
        with line, contextlib.suppress(OSError):
            files = json.loads(line.recv(4096))
            _, passed, _, _ = socket.recv_fds(line, 1, 1)
            peer = line.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
            process = procfs.read(struct.unpack("3i", peer)[0])
            if process is not None and passed:
                self._machine(process.parent).watch(passed[0], files)

    def _machine(self, pid: int) -> Machine:
        return self._machines.setdefault(pid, Machine(self._selector, pid))

    def _do_examine(self) -> Reply:
        """Probe the network and process capabilities of this kernel."""
        network, nodes = network_mode.probe(ROOT), feature_probe.find()
        return {
            "capabilities": sorted({*network.capabilities, *nodes.capabilities}),
            "missing": {**network.missing, **nodes.missing},
        }, []

    def _do_number(self, name: str) -> Reply:
        return self._hub.number(name), []

    def _do_machine(self, pid: int, state: State) -> Reply:
        """Apply or remove a fault for all descendants of a container's init process."""
        deadline = time.monotonic() + _BORN_WITHIN
        while not procfs.descendants(pid) and procfs.read(pid) and time.monotonic() < deadline:
            time.sleep(_TICK)
        with _as_owner_of(pid):
            return self._machine(pid).obey(state), []

    def _do_ended(self, pid: int) -> Reply:
        """Release a container that has exited, and return its effect counters."""
        machine = self._machines.pop(pid, None)
        if machine is None:
            return {}, []
        machine.end()
        machine.close()
        return machine.syncs(), []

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
    door = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    door.bind(seccomp_shim.SOCKET)
    os.chmod(seccomp_shim.SOCKET, 0o666)
    door.listen()
    return door


def main() -> None:
    folder = sys.argv[1]
    libc.name_process("planc netns")
    # A socket path is limited to 107 bytes, so use a relative one.
    os.chdir(folder)
    channel = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    channel.connect(SOCKET)
    with selectors.DefaultSelector() as selector:
        station = ContainerStation(channel, folder, selector)
        selector.register(station.channel, selectors.EVENT_READ)
        while True:
            ready = {key.fileobj for key, _ in selector.select(station.patience())}
            if station.channel in ready and not station.answer():
                break
            station.attend(ready)
    station.close()
