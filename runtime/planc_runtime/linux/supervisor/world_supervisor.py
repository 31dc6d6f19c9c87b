"""Top-level supervisor that relays messages between the test process and the node supervisors.

It is started as `python -I -S -c ... main(control, inherited, mode, names)`. `control` is the
socket to the test process, and its closing ends the world. Without a test network, `inherited` is
the socket that reserves the address range. All supervisors keep it open, so that the range is not
reused before the last process exits. With a test network, `inherited` is the channel of
`linux.netns.rpc_server`.
"""

import contextlib
import os
import selectors
import signal
import socket
import sys
from typing import NoReturn

from planc_host.confinement import Confinement
from planc_host.lazy_imports import load_lazy_imports
from planc_host.network_mode_variable import LOOPBACK, REDIRECT
from planc_runtime.linux.host_faults import feature_probe
from planc_runtime.linux.host_faults.feature_probe import ProbeResult
from planc_runtime.linux.netns.rpc_server import NetnsServer, enter_namespaces
from planc_runtime.linux.process import libc, process_tree_signals
from planc_runtime.linux.supervisor.json_lines import LineBuffer, Message, Outbox, encode
from planc_runtime.linux.supervisor.node_supervisor import NodeSupervisor
from planc_runtime.linux.supervisor.reaper import fork_reaper, watch
from planc_runtime.linux.supervisor.view_watch import WatchedView
lazy from planc_host.shared_temporary_folders import Claims


class _NodeConnection:
    """The supervisor's connection to one node supervisor."""

    def __init__(self, key: str, pid: int, channel: socket.socket, outbox: Outbox) -> None:
        self.key = key
        self.pid = pid
        self.channel = channel
        self.outbox = outbox
        self.lines = LineBuffer()
        self.ended = False


class Supervisor:
    def __init__(
        self,
        control: socket.socket,
        inherited: int,
        server: NetnsServer | None = None,
        probe_result: ProbeResult = feature_probe.NOTHING,
        watched: tuple[int | None, ...] = (),
    ) -> None:
        self._control = control
        self._probe_result = probe_result
        self._inherited = inherited
        self._watched = {descriptor for descriptor in watched if descriptor is not None}
        """Descriptors that become readable when the test process or the reaper exits."""
        self._server = server
        self._lines = LineBuffer()
        self._nodes: dict[str, _NodeConnection] = {}
        self._claims: set[Claims] = set()
        self._selector = selectors.DefaultSelector()
        self._outbox = self._outbox_of(control)

    def run(self) -> None:
        libc.become_subreaper()
        self._selector.register(self._control, selectors.EVENT_READ)
        for descriptor in self._watched:
            self._selector.register(descriptor, selectors.EVENT_READ)
        if self._server is not None:
            self._selector.register(self._server.channel, selectors.EVENT_READ, self._server)
        self._outbox.send({"event": "ready", "pid": os.getpid(), **self._probe_result._asdict()})
        # Otherwise each node supervisor would load them for itself.
        load_lazy_imports()
        while True:
            for key, events in self._selector.select():
                if events & selectors.EVENT_WRITE:
                    (key.data.outbox if key.data else self._outbox).flush()
                if not events & selectors.EVENT_READ:
                    continue
                if isinstance(key.data, _NodeConnection):
                    self._read(key.data)
                elif key.data is not None and key.data is self._server:
                    self._serve(self._server)
                elif key.fileobj in self._watched or not self._receive():
                    return

    def end(self) -> None:
        """Disconnect every node supervisor, which kills its node, and reap all processes."""
        for connection in self._nodes.values():
            connection.channel.close()
        for connection in self._nodes.values():
            os.waitpid(connection.pid, 0)
        if self._server is not None:
            self._server.close()
        process_tree_signals.kill_everything(lambda pid, status: None)
        # This process outlives a test process that is killed.
        for each in self._claims:
            each.remove_entries()

    def _outbox_of(self, channel: socket.socket) -> Outbox:
        def watch_writable(is_watched: bool) -> None:
            events = selectors.EVENT_READ | (selectors.EVENT_WRITE if is_watched else 0)
            self._selector.modify(channel, events, self._selector.get_key(channel).data)

        return Outbox(channel, watch_writable)

    def _receive(self) -> bool:
        """Handle pending requests from the test process. Return False if it has disconnected."""
        try:
            chunk = self._control.recv(1 << 20)
        except ConnectionError:
            return False
        for message in self._lines.feed(chunk):
            if message["op"] == "start":
                self._start(message)
            elif (connection := self._nodes.get(message["key"])) is not None:
                # If the node supervisor has just exited, its exit event also resolves this request.
                connection.outbox.send(message)
        return bool(chunk)

    def _serve(self, server: NetnsServer) -> None:
        if not server.handle_requests():
            self._selector.unregister(server.channel)

    def _start(self, message: Message) -> None:
        if message.get("confinement"):
            self._claims.add(Confinement(*message["confinement"]).claims)
        try:
            parent_socket, child_socket = socket.socketpair()
            pid = os.fork()
        except OSError as error:
            reason = f"cannot fork its supervisor: {error.strerror}"
            self._outbox.send({"key": message["key"], "event": "refused", "reason": reason})
            return
        if pid == 0:
            message["listen"] = "slow_disk" in self._probe_result.capabilities
            message["sees_paths"] = "fill_disk" in self._probe_result.capabilities
            message["has_own_network"] = self._server is not None
            _supervise_node(message, child_socket, self._inherited, self._server)
        child_socket.close()
        outbox = self._outbox_of(parent_socket)
        connection = _NodeConnection(message["key"], pid, parent_socket, outbox)
        self._nodes[connection.key] = connection
        self._selector.register(parent_socket, selectors.EVENT_READ, connection)

    def _read(self, connection: _NodeConnection) -> None:
        try:
            chunk = connection.channel.recv(65536)
        except ConnectionError:
            chunk = b""
        for message in connection.lines.feed(chunk):
            connection.ended = connection.ended or message.get("event") in ("exit", "refused")
            if message.get("event") == "bound" and self._server is not None:
                self._server.note_port(connection.key.rpartition("#")[0], message["port"])
            else:
                self._outbox.send(message)
        if not chunk:
            self._forget(connection)

    def _forget(self, connection: _NodeConnection) -> None:
        self._selector.unregister(connection.channel)
        connection.channel.close()
        del self._nodes[connection.key]
        os.waitpid(connection.pid, 0)
        if not connection.ended:
            killed = self._kill_orphans()
            event = {
                "key": connection.key,
                "event": "exit",
                "status": -signal.SIGKILL,
                "pids": killed,
            }
            self._outbox.send({**event, "ms": None, "forced": False})

    def _kill_orphans(self) -> list[int]:
        """Kill the orphans of a node supervisor that was killed externally."""
        own = {connection.pid for connection in self._nodes.values()}
        if self._server is None:
            return process_tree_signals.kill_orphans(own)
        killed = process_tree_signals.kill_orphans(own | self._server.processes)
        if self._server.sandbox is not None:
            killed += process_tree_signals.kill_descendants(self._server.sandbox)
        return killed


def _enter_host(server: NetnsServer, message: Message, channel: socket.socket) -> bool:
    """Move this node supervisor to its node's host. Report a failure and return False."""
    try:
        host = message["key"].rpartition("#")[0]
        server.enter_host(host, view=message["view"], sandbox=message["sandbox"])
    except OSError as error:
        reason = f"cannot enter its host: {error.filename or 'setns'}: {error.strerror}"
        with contextlib.suppress(OSError):
            channel.sendall(encode({"key": message["key"], "event": "refused", "reason": reason}))
        return False
    return True


def _watched_view(message: Message, server: NetnsServer | None) -> WatchedView | None:
    groups = message.get("repairs_with_groups")
    if server is None or server.view is None or groups is None or not message["listen"]:
        return None
    return WatchedView(server.view.layout, server.view.store, groups)


def _supervise_node(
    message: Message, channel: socket.socket, inherited: int, server: NetnsServer | None = None
) -> NoReturn:
    """Run a node supervisor, which keeps only its own channel and the lock of the address range."""
    status = 1
    try:
        host_proc = os.open("/proc", os.O_PATH)
        if server is None or _enter_host(server, message, channel):
            view = _watched_view(message, server)
            kept = [inherited] if server is None else [view.store] if view else []
            libc.close_all_but(channel.fileno(), host_proc, *kept)
            libc.set_process_name(f"sup {message['key']}")
            NodeSupervisor(message["key"], channel, host_proc, view).run(message)
            status = 0
    except BaseException:
        sys.excepthook(*sys.exc_info())
    finally:
        process_tree_signals.kill_everything(lambda pid, status: None)
        os._exit(status)


def main() -> None:
    control, inherited = (int(argument) for argument in sys.argv[1:3])
    mode, names = sys.argv[3:5]
    for handle in (control, inherited):
        # These were inherited through an exec and must not leak into the nodes.
        os.set_inheritable(handle, False)
    # The test process handles Ctrl-C and hangups, and closes the world when it is ready.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    # A fork of the test process may keep the control socket open, so watch the process itself.
    test = watch(os.getppid())
    reaper = fork_reaper(control, inherited)
    libc.set_process_name("planc supervise")
    server = None
    if mode not in (REDIRECT, LOOPBACK):
        enter_namespaces(mode)
        server = NetnsServer(socket.socket(fileno=inherited), names)
    watched = (test, reaper)
    supervisor = Supervisor(
        socket.socket(fileno=control), inherited, server, feature_probe.probe(), watched
    )
    try:
        supervisor.run()
    finally:
        supervisor.end()
