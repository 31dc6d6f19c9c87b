"""Server in a privileged container that manages the test network and injects faults into node
containers.

Each world has one privileged container that shares the pid namespace of the engine's host, so the
user needs only access to the engine. The server attaches the nodes' network namespaces and changes
the limits and clocks of their processes. It builds the same test network as the `local` backend in
its own namespace, without the engine's bridge or the host's firewall.

It is started as `python -I -S -c ... main(folder)` and connects to a socket in that directory.
"""

import os
import selectors
import signal
import socket
import sys
from collections.abc import Set
from pathlib import Path
from typing import Any

from planc_host.system_calls.resources import allow_many_descriptors
from planc_runtime.backend_support import private_socket
from planc_runtime.backends.docker import host_command_server, node_disk
from planc_runtime.backends.docker.launcher_server import ContainerInjectors, tree_root
from planc_runtime.linux.coverage_snapshot import snapshot  # noqa: F401 (a crash must not wait for it)
from planc_runtime.linux.detection import container_probe
from planc_runtime.linux.host_faults.injector import State
from planc_runtime.linux.netns.rpc_server import NetnsServer
from planc_runtime.linux.process import libc, process_tree_signals, procfs
from planc_runtime.linux.process.cpu_contention_meter import CpuWaitMeter
from planc_runtime.linux.process.server_children import ServerChildren

SOCKET = "netns.sock"


class ContainerNetnsServer(NetnsServer):
    """A netns server that injects into containers what node supervisors inject into their
    children.
    """

    def __init__(self, channel: socket.socket, names: str, selector: selectors.BaseSelector):
        super().__init__(channel, names)
        self._children = ServerChildren()
        self._cpu_meter = CpuWaitMeter()
        self.injectors = ContainerInjectors(selector)
        self._directory = os.path.dirname(names)
        self._command_listener = private_socket.listen(self._directory, host_command_server.SOCKET)
        selector.register(self._command_listener, selectors.EVENT_READ)

    def process_events(self, ready: Set[object]) -> None:
        """Accept new programs, and handle pending system calls and clock updates."""
        self.injectors.process_events(ready)
        if self._command_listener in ready:
            host_command_server.accept(self._command_listener, self.enter_host)

    def close(self) -> None:
        node_disk.remove_journals(Path(self._directory))
        super().close()

    def _do_probe(self) -> object:
        """Probe the network and process capabilities of this kernel."""
        return container_probe.probe()

    def _do_number(self, name: str) -> object:
        return self._bridge.number(name)

    def _do_expect(self, key: str, **settings: Any) -> None:
        """Announce a launcher; see `ContainerInjectors.expected`."""
        self.injectors.expected[key] = settings

    def _do_host_fault(self, pid: int, state: State) -> object:
        return self.injectors.apply(pid, state)

    def _do_flush(self, disk: State) -> None:
        self.injectors.record_sync(disk, None)

    def _do_ended(self, pid: int) -> object:
        return self.injectors.release(pid)

    def _do_file_task(self, descriptor: int) -> None:
        """Run a function for `FileAccess`, without delaying the intercepted calls of nodes."""
        host_command_server.in_background(lambda: node_disk.serve_file_task(descriptor))
        os.close(descriptor)

    def _do_kill_command(self, pid: int) -> None:
        """Kill a command in a container, which the engine has started in a session of its own."""
        session = [int(name) for name in os.listdir("/proc") if _session(name) == pid]
        below = [process.pid for member in session for process in procfs.descendants(member)]
        for member in (*session, *below, pid):
            process_tree_signals.send(member, signal.SIGKILL)

    def _do_cpu_wait(self, pids: list[int]) -> object:
        return {"seconds": self._cpu_meter.read(map(tree_root, pids))}

    def _do_listeners(self, pid: int) -> object:
        found = (procfs.listening(each.pid) for each in procfs.descendants(tree_root(pid)))
        return sorted({endpoint for endpoints in found for endpoint in endpoints})

    def _do_kill(self, pid: int) -> object:
        if procfs.is_gone(pid):
            return False
        below = procfs.children(pid)
        try:
            os.kill(pid, signal.SIGKILL)
        except OSError:
            return False
        # The kernel ends the others only once the init process has had a CPU on which to exit.
        while below:
            child = below.pop()
            below += procfs.children(child)
            process_tree_signals.send(child, signal.SIGKILL)
        return True

    def _do_crash_child(self, pid: int) -> object:
        return self._children.kill_oldest(procfs.descendants(tree_root(pid)))

    def _do_is_gone(self, pid: int, started: int) -> object:
        return procfs.is_gone(pid, started)

    def _do_count_children(self, pid: int) -> object:
        return self._children.count(procfs.descendants(tree_root(pid)))

    def _do_count_connections(self, pid: int) -> object:
        pids = [process.pid for process in procfs.descendants(tree_root(pid))]
        return procfs.connection_count(pids)

    def _do_measure(self, pid: int) -> object:
        pids = [process.pid for process in procfs.descendants(tree_root(pid))]
        return procfs.usage(pids)


def _session(name: str) -> int | None:
    """Return the session of the process that an entry of /proc describes."""
    try:
        return os.getsid(int(name))
    except OSError, ValueError:
        return None


def main() -> None:
    folder = sys.argv[1]
    libc.set_process_name("planc netns")
    allow_many_descriptors()
    # A socket path is limited to 107 bytes, so use a relative one.
    os.chdir(folder)
    channel = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    channel.connect(SOCKET)
    with selectors.DefaultSelector() as selector:
        server = ContainerNetnsServer(channel, folder, selector)
        selector.register(server.channel, selectors.EVENT_READ)
        while True:
            ready = {key.fileobj for key, _ in selector.select(server.injectors.timeout())}
            if server.channel in ready and not server.handle_requests():
                break
            server.process_events(ready)
    server.close()
