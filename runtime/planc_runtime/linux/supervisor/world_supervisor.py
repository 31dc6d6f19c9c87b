"""The supervisor of a world, which relays messages between the test process and node supervisors.

It is started as `python -I -S -c ... main(control, inherited, mode, names)`. `control` is the
socket to the test process, and its closing ends the world. Without a test network, `inherited` is
the socket that reserves the address range. All supervisors keep it open, so that the range is not
reused before the last process exits. With a test network, `inherited` is the channel of
`linux.netns.rpc_server`.
"""

from __future__ import annotations

import os
import selectors
import signal
import socket
import sys
from typing import NoReturn

from planc_runtime.linux.host_faults import feature_probe
from planc_runtime.linux.host_faults.feature_probe import Findings
from planc_runtime.linux.netns.rpc_server import LOOPBACK, REDIRECT, Station, enter_lab
from planc_runtime.linux.process import libc, process_tree
from planc_runtime.linux.supervisor.json_lines import LineBuffer, Message, encode
from planc_runtime.linux.supervisor.node_supervisor import Keeper
from planc_runtime.linux.supervisor.reaper import stand_guard, watch


class _Line:
    """The supervisor's connection to one node supervisor."""

    def __init__(self, key: str, pid: int, channel: socket.socket) -> None:
        self.key = key
        self.pid = pid
        self.channel = channel
        self.lines = LineBuffer()
        self.ended = False


class Warden:
    def __init__(
        self,
        control: socket.socket,
        kept: int,
        station: Station | None = None,
        findings: Findings = feature_probe.NOTHING,
        watched: tuple[int | None, ...] = (),
    ) -> None:
        self._control = control
        self._findings = findings
        self._kept = kept
        self._watched = {descriptor for descriptor in watched if descriptor is not None}
        """Descriptors that become readable when the test process or the reaper exits."""
        self._station = station
        self._lines = LineBuffer()
        self._keepers: dict[str, _Line] = {}
        self._selector = selectors.DefaultSelector()

    def run(self) -> None:
        libc.become_subreaper()
        self._selector.register(self._control, selectors.EVENT_READ)
        for descriptor in self._watched:
            self._selector.register(descriptor, selectors.EVENT_READ)
        if self._station is not None:
            self._selector.register(self._station.channel, selectors.EVENT_READ, self._station)
        self._say({"event": "ready", "pid": os.getpid(), **self._findings._asdict()})
        while True:
            for key, _ in self._selector.select():
                if isinstance(key.data, _Line):
                    self._hear(key.data)
                elif key.data is not None and key.data is self._station:
                    self._serve(self._station)
                elif key.fileobj in self._watched or not self._receive():
                    return

    def end(self) -> None:
        """Disconnect every node supervisor, which kills its node, and reap all processes."""
        for line in self._keepers.values():
            line.channel.close()
        for line in self._keepers.values():
            os.waitpid(line.pid, 0)
        if self._station is not None:
            self._station.close()
        process_tree.kill_everything(lambda pid, status: None)

    def _receive(self) -> bool:
        """Handle pending requests from the test process. Return False if it has disconnected."""
        try:
            chunk = self._control.recv(1 << 20)
        except ConnectionError:
            return False
        for message in self._lines.feed(chunk):
            if message["op"] == "start":
                self._start(message)
            elif (line := self._keepers.get(message["key"])) is not None:
                # If the node supervisor has just exited, its exit event also resolves this request.
                _send(line.channel, message)
        return bool(chunk)

    def _serve(self, station: Station) -> None:
        if not station.answer():
            self._selector.unregister(station.channel)

    def _start(self, message: Message) -> None:
        try:
            ours, theirs = socket.socketpair()
            pid = os.fork()
        except OSError as trouble:
            reason = f"cannot fork its supervisor: {trouble.strerror}"
            self._say({"key": message["key"], "event": "refused", "reason": reason})
            return
        if pid == 0:
            watches = "slow_disk" in self._findings.capabilities
            message["listen"] = watches and (not message["beside"] or message["led"] is not None)
            _keep(message, theirs, self._kept, self._station)
        theirs.close()
        line = _Line(message["key"], pid, ours)
        self._keepers[line.key] = line
        self._selector.register(ours, selectors.EVENT_READ, line)

    def _hear(self, line: _Line) -> None:
        try:
            chunk = line.channel.recv(65536)
        except ConnectionError:
            chunk = b""
        for message in line.lines.feed(chunk):
            line.ended = line.ended or message.get("event") in ("exit", "refused")
            self._say(message)
        if not chunk:
            self._forget(line)

    def _forget(self, line: _Line) -> None:
        self._selector.unregister(line.channel)
        line.channel.close()
        del self._keepers[line.key]
        os.waitpid(line.pid, 0)
        if not line.ended:
            killed = self._kill_orphans()
            self._say({"key": line.key, "event": "exit", "status": -signal.SIGKILL, "pids": killed,
                       "ms": None, "forced": False})  # fmt: skip

    def _kill_orphans(self) -> list[int]:
        """Kill the orphans of a node supervisor that was killed externally."""
        own = {line.pid for line in self._keepers.values()}
        if self._station is not None:
            own |= self._station.processes
        return process_tree.kill_orphans(own)

    def _say(self, message: Message) -> None:
        _send(self._control, message)


def _send(channel: socket.socket, message: Message) -> None:
    try:
        channel.sendall(encode(message))
    except OSError:
        # The peer has exited, which the next read detects.
        return


def _settle_in(station: Station, message: Message, channel: socket.socket) -> bool:
    """Move this node supervisor to its node's host. Report a failure and return False."""
    try:
        station.settle_in(message["key"].rpartition("#")[0])
    except OSError as trouble:
        reason = f"cannot enter its host: {trouble.filename or 'setns'}: {trouble.strerror}"
        _send(channel, {"key": message["key"], "event": "refused", "reason": reason})
        return False
    return True


def _keep(
    message: Message, channel: socket.socket, kept: int, station: Station | None = None
) -> NoReturn:
    """Run a node supervisor, which keeps only its own channel and the lock of the address range."""
    status = 1
    try:
        if station is None or _settle_in(station, message, channel):
            libc.close_all_but(channel.fileno(), *([kept] if station is None else []))
            libc.name_process(f"sup {message['key']}")
            Keeper(message["key"], channel).run(message)
            status = 0
    except BaseException:
        sys.excepthook(*sys.exc_info())
    finally:
        process_tree.kill_everything(lambda pid, status: None)
        os._exit(status)


def main() -> None:
    control, kept = (int(argument) for argument in sys.argv[1:3])
    rung, names = sys.argv[3:5]
    for handle in (control, kept):
        # These were inherited through an exec and must not leak into the nodes.
        os.set_inheritable(handle, False)
    # The test process handles Ctrl-C and hangups, and closes the world when it is ready.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    # A fork of the test process may keep the control socket open, so watch the process itself.
    test = watch(os.getppid())
    guard = stand_guard(control, kept)
    libc.name_process("planc supervise")
    station = None
    if rung not in (REDIRECT, LOOPBACK):
        enter_lab(rung)
        station = Station(socket.socket(fileno=kept), names)
    watched = (test, guard)
    warden = Warden(socket.socket(fileno=control), kept, station, feature_probe.find(), watched)
    try:
        warden.run()
    finally:
        warden.end()
