"""Per-node supervisor process that starts a node's program, and monitors and kills all its
descendants.

It lives exactly as long as the incarnation and handles requests from the supervisor. If that
channel closes, it kills all its processes.

If the main process exits with a nonzero status, the rest of the tree is killed, as under a service
manager. If it exits with 0 while other processes live, it has daemonized, and the incarnation lasts
until the last of them exits.

The node supervisor signals process groups, because a program that forks quickly could outrun
signals to single processes.
"""

import os
import selectors
import signal
import socket
import time
from collections import deque
from collections.abc import Callable
from functools import partial
lazy from pathlib import Path

from planc_runtime.linux.host_faults.injector import HostFaultInjector
from planc_runtime.linux.process import libc, process_tree_signals, procfs
from planc_runtime.linux.process.log_limit import BoundedLog
from planc_runtime.linux.supervisor import coverage_flush
from planc_runtime.linux.supervisor.json_lines import LineBuffer, Message, encode
from planc_runtime.linux.supervisor.spawn import Program, SpawnError, spawn
from planc_runtime.linux.supervisor.view_watch import ViewWatch, WatchedView
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule
lazy from planc_host.confinement import Confinement
lazy from planc_host.system_calls import landlock
lazy from planc_runtime.backend_support.tenancy import Tenancy
lazy from planc_runtime.linux.confinement import policy, write_guard
lazy from planc_runtime.linux.sharing.guard import SharingGuard
lazy from planc_runtime.linux.sharing.policy import SharingPolicy
lazy from planc_runtime.linux.sharing.signals import SignalWatch
lazy from planc_runtime.linux.syscalls.access_observer import AccessObserver


class NodeSupervisor:
    def __init__(
        self, key: str, channel: socket.socket, host_proc: int, view: WatchedView | None = None
    ) -> None:
        """`host_proc` is a descriptor of the /proc that the test process sees."""
        self._view = view
        self._key = key
        self._host_proc = host_proc
        self._channel = channel
        self._lines = LineBuffer()
        self._children = libc.ChildSignals()
        self._flusher: coverage_flush.CoverageFlusher | None = None
        self._logs: list[BoundedLog] = []
        self._main = 0
        self._auxiliary = False
        """True for a command that is not a node. The exit of its main process is reported
        separately.
        """
        self._main_status: int | None = None
        self._last_status = -int(signal.SIGKILL)
        self._ended: set[int] = set()
        """The pids that were seen to exit since termination was requested."""
        self._stop_signal: int | None = None
        self._signalled: set[int] = set()
        self._deadline: float | None = None
        self._requested_at: float | None = None
        self._forced = False
        self._is_paused = False
        self._is_guarded = False
        self._next_check = 0.0
        self._held_syncs: deque[Callable[[], object]] = deque()
        self._accesses: AccessObserver | None = None

    def run(self, start: Message) -> None:
        libc.become_subreaper()
        with selectors.DefaultSelector() as selector:
            self._injector = HostFaultInjector(selector)
            if not self._start(start):
                return
            selector.register(self._channel, selectors.EVENT_READ)
            selector.register(self._children, selectors.EVENT_READ)
            if self._flusher is not None:
                selector.register(self._flusher, selectors.EVENT_READ)
            alive = True
            while alive:
                ready = {key.fileobj for key, _ in selector.select(self._timeout())}
                if self._channel in ready and not self._receive():
                    return
                if self._children in ready:
                    self._children.drain()
                if self._flusher is not None:
                    self._flusher.drain()
                self._injector.process_events(ready)
                # A database's syncs wake this loop hundreds of times a second.
                if {self._channel, self._children} & ready or time.monotonic() >= self._next_check:
                    alive = self._check()
        self._injector.end()
        for log in self._logs:
            log.end()
        self._report_exit()

    def _check(self) -> bool:
        """Limit the logs and reap children. Return False if no process is left."""
        for log in self._logs:
            log.enforce()
        self._next_check = time.monotonic() + min(log.timeout() for log in self._logs)
        if self._deadline is not None:
            self._next_check = min(self._next_check, self._deadline)
        return self._reap()

    def _start(self, start: Message) -> bool:
        env = dict(start["env"])
        self._auxiliary = start.get("auxiliary", False)
        errors = start.get("errors")
        self._logs = [BoundedLog(path) for path in (start["log"], errors) if path is not None]
        if start["save"]:
            self._flusher = coverage_flush.CoverageFlusher()
            env[coverage_flush.ADDRESS_VARIABLE] = self._flusher.address
        states, for_faults = start.get("faults", []), _intercepted_calls(start)
        confinement = start.get("confinement") and Confinement(*start["confinement"])
        # A filter is of no use if the paths cannot be read from the program's memory.
        is_watched = bool(confinement and start.get("sees_paths"))
        watched = for_faults + (syscall_sets.CONFINEMENT if is_watched else ())
        holds_calls = for_faults and not (is_watched and _only_connections(for_faults))
        if self._view is not None:
            watched += self._view.rules
        program = Program(
            start["argv"],
            env,
            start["cwd"],
            start["log"],
            watched + (syscall_sets.SHARING if start.get("tenancy") else ()),
            (lambda pid: self._injector.prepare(pid, states)) if states else None,
            errors,
            start.get("descriptors"),
            # The guard alone holds no call, so a signal never has to wait for long.
            "defers_signals" in (start.get("files") or {}) or not holds_calls,
            partial(policy.restrict, confinement, is_watched=is_watched) if confinement else None,
        )
        try:
            self._main, listener = spawn(program)
        except SpawnError as error:
            self._send_message(event="refused", reason=str(error))
            return False
        if listener is not None:
            self._injector.watch(listener, start.get("files"))
            if "command_syncs" in (start.get("files") or {}):
                self._injector.report_syncs(self._report_sync)
            if start.get("proxy") is not None:
                self._injector.use_proxy(**start["proxy"])
            elif _widens_binds(start):
                self._injector.widen_loopback_binds(self._report_port)
            if confinement and is_watched:
                write_guard.WriteGuard(
                    self._injector.broker, confinement, env, for_faults, self._report_hindrance
                )
            if start.get("tenancy"):
                self._guard(start["tenancy"], env, watched)
            if self._view is not None:
                ViewWatch(self._view, self._injector, for_faults, self._send_message)
                self._is_guarded = True
            if not holds_calls:
                seccomp.hand_over_cpu(listener)
            if accesses := (start.get("files") or {}).get("accesses"):
                self._accesses = AccessObserver(self._injector.broker, **accesses)
                self._accesses.note_program(os.path.join(start["cwd"], start["argv"][0]))
        if confinement and not is_watched and landlock.is_available():
            self._report_hindrance(write_guard.UNWATCHED)
        main, own = self._main, os.getpid()
        if start.get("sandbox"):
            main, own = (libc.pid_in(self._host_proc, each) for each in (main, own))
        self._send_message(event="started", pid=main, node_supervisor=own)
        return True

    def _guard(
        self, tenancy: Message, env: dict[str, str], others: tuple[SyscallRule, ...]
    ) -> None:
        """Keep the program from changing anything that a scenario beside this one sees."""
        host = self._key.rpartition("#")[0]
        who = f"a program on {host}" if self._auxiliary else host
        own_tenancy = Tenancy(Path(tenancy["folder"]))
        rules = SharingPolicy(own_tenancy, tenancy["own"], who, env)
        signals = SignalWatch(own_tenancy, who, coverage_flush.SIGNAL)
        SharingGuard(self._injector.broker, rules, signals, others, self._evict)
        self._is_guarded = True

    def _report_hindrance(self, text: str) -> None:
        self._send_message(event="hindered", text=text)

    def _report_port(self, port: int) -> None:
        self._send_message(event="bound", port=port)

    def _evict(self) -> None:
        self._kill(save=0)
        self._next_check = 0.0

    def _report_sync(self, path: str | None, resume: Callable[[], object]) -> None:
        """Hold a command's sync until the test process has passed it on to the node's journal."""
        self._held_syncs.append(resume)
        self._send_message(event="sync", path=path)

    def _receive(self) -> bool:
        """Handle pending requests. If the supervisor is gone, kill everything and return False."""
        try:
            chunk = self._channel.recv(65536)
        except ConnectionError:
            # The supervisor died before it read the last message.
            chunk = b""
        if not chunk:
            process_tree_signals.kill_everything(self._collect)
            return False
        for message in self._lines.feed(chunk):
            self._handle(message)
        return True

    def _handle(self, message: Message) -> None:
        match message["op"]:
            case "stop":
                self._deadline = self._request_time() + message["kill_after"]
                self._stop_signal = message["signal"]
            case "kill":
                self._kill(save=message["save"])
            case "signal":
                self._send_message(reply=message["id"], pids=self._send(message["signal"]))
            case "host_fault":
                self._send_message(reply=message["id"], **self._injector.apply(message["state"]))
            case "synced":
                self._held_syncs.popleft()()
            case "pause":
                self._is_paused = True
                self._injector.paused(True)
                pids, stopped = process_tree_signals.pause(message["within"])
                self._send_message(reply=message["id"], pids=pids, done=stopped)
            case "resume":
                pids, running = process_tree_signals.resume(message["within"])
                self._is_paused = False
                self._injector.paused(False)
                self._send_message(reply=message["id"], pids=pids, done=running)

    def _reap(self) -> bool:
        """Reap children and advance a pending stop. Return False if no process is left."""
        alive = libc.reap(self._collect)
        if alive and self._main_status not in (None, 0) and self._stop_signal is None:
            process_tree_signals.kill_everything(self._collect)
            alive = False
        elif alive and self._deadline is not None and time.monotonic() >= self._deadline:
            self._forced = True
            self._kill(save=coverage_flush.TIMEOUT)
            alive = False
        elif alive and self._stop_signal is not None:
            self._send_stop_signal(self._stop_signal)
        return alive

    def _send(self, number: int) -> list[int]:
        """Send a signal to the main process, or to the processes that it left when it
        daemonized.
        """
        child_pids = [p.pid for p in procfs.descendants(os.getpid()) if p.parent == os.getpid()]
        reached = [self._main] if self._main in child_pids else child_pids
        for pid in reached:
            process_tree_signals.send(pid, number)
        return reached

    def _send_stop_signal(self, number: int) -> None:
        """Send the stop signal once to each direct child.

        The main process stops its own children. Those that it orphans become direct children.
        """
        for process in procfs.descendants(os.getpid()):
            if process.parent == os.getpid() and process.pid not in self._signalled:
                self._signalled.add(process.pid)
                process_tree_signals.send(process.pid, number)

    def _kill(self, *, save: float) -> None:
        if self._flusher is not None and save > 0 and not self._is_paused:
            alive = [p.pid for p in procfs.descendants(os.getpid())]
            self._flusher.save(alive, save, self._injector.broker if self._is_guarded else None)
        self._request_time()
        # After the main process is reaped, its pid may be reused.
        group = self._main if self._main_status is None else None
        self._ended.update(process_tree_signals.kill_everything(self._collect, group))

    def _request_time(self) -> float:
        """Record a termination request, and return the time of the first one."""
        if self._requested_at is None:
            self._requested_at = time.monotonic()
            self._ended.clear()
        return self._requested_at

    def _collect(self, pid: int, status: int) -> None:
        self._ended.add(pid)
        self._last_status = status
        if pid == self._main:
            self._main_status = status
            if self._accesses is not None:
                self._accesses.save(leaves_processes=bool(procfs.descendants(os.getpid())))
            if self._auxiliary:
                self._send_message(event="done", status=status)

    def _timeout(self) -> float:
        """Return the seconds until the next scheduled work."""
        wait, for_faults = max(0.0, self._next_check - time.monotonic()), self._injector.timeout()
        return wait if for_faults is None else min(wait, for_faults)

    def _report_exit(self) -> None:
        started_at = self._requested_at
        self._send_message(
            event="exit",
            status=self._main_status or self._last_status,
            pids=sorted(self._ended),
            ms=None if started_at is None else round((time.monotonic() - started_at) * 1000, 1),
            forced=self._forced,
            syncs=self._injector.syncs(),
        )

    def _send_message(self, **message: object) -> None:
        try:
            self._channel.sendall(encode({"key": self._key, **message}))
        except OSError:
            # The supervisor is gone, which the next read also detects.
            return


def _intercepted_calls(start: Message) -> tuple[SyscallRule, ...]:
    """Return the system calls of a node that must be intercepted."""
    if not start.get("listen", False):
        return ()
    files = syscall_sets.calls_for(start.get("files"))
    files += syscall_sets.BINDS if _widens_binds(start) else ()
    return files + (() if start.get("proxy") is None else syscall_sets.CONNECTIONS)


def _only_connections(calls: tuple[SyscallRule, ...]) -> bool:
    return set(calls) <= set(syscall_sets.CONNECTIONS)


def _widens_binds(start: Message) -> bool:
    """On the network of this host, that would open a development server to other hosts."""
    return bool(start.get("sandbox") and start.get("has_own_network"))
