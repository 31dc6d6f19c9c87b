"""Injector that applies clock, disk and resource faults to the running processes of one node.

It runs inside the node supervisor.

Requests carry a complete state and never a delta: {"what": "disk", "delay": 0.1, "fails": false}.
The same message is used to inject a fault, to heal it, and to start an incarnation with an active
fault. In the last case, it is applied before the first instruction.
"""

import contextlib
import os
import selectors
from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.linux.host_faults import command_syncs, rlimits
from planc_runtime.linux.host_faults.command_syncs import RecordSync
from planc_runtime.linux.host_faults.cpu_throttle import CpuThrottle
from planc_runtime.linux.host_faults.delayed_calls import DelayedCalls
from planc_runtime.linux.host_faults.fsync_faults import SyncHandler
from planc_runtime.linux.host_faults.ring_refusals import refuse_rings
from planc_runtime.linux.host_faults.rlimit_failure_counter import RlimitHitCounter
from planc_runtime.linux.host_faults.rlimits import Limits
from planc_runtime.linux.host_faults.statfs_interceptor import FreeSpaceHandler
from planc_runtime.linux.host_faults.wall_clock import TreeClock
from planc_runtime.linux.host_faults.write_interceptor import WriteInterceptor
from planc_runtime.linux.host_faults.write_journal import Journal
from planc_runtime.linux.process import procfs
from planc_runtime.linux.proxy.route_resolver import RouteResolver
from planc_runtime.linux.proxy.syscall_redirector import Redirector
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
lazy from planc_runtime.linux.host_faults.access_screen import AccessScreen
lazy from planc_runtime.linux.host_faults.io_steps.interceptor import StepInterceptor
lazy from planc_runtime.linux.host_faults.io_steps.statement_interceptor import StatementInterceptor
lazy from planc_runtime.linux.host_faults.submitted_io import SubmittedIo
lazy from planc_runtime.linux.host_faults.synced_writes import SyncedWrites
lazy from planc_runtime.linux.netns.loopback_binds import LoopbackBinds

State = dict[str, Any]


class HostFaultInjector:
    def __init__(self, selector: selectors.BaseSelector, root: int | None = None) -> None:
        self._selector = selector
        self._root = os.getpid() if root is None else root
        """The process whose descendants are the node: this node supervisor or a container's
        init.
        """
        self._broker: SyscallBroker | None = None
        self._errors = DiskErrors()
        self._syncs: SyncHandler | None = None
        self._synced_writes: SyncedWrites | None = None
        self._writes: WriteInterceptor | None = None
        self._screen: AccessScreen | None = None
        self._submitted: SubmittedIo | None = None
        self._delayed: list[DelayedCalls] = []
        self._free_space: FreeSpaceHandler | None = None
        self._steps: StepInterceptor | None = None
        self._gates: list[StepInterceptor | StatementInterceptor] = []
        self._journals: list[Journal] = []
        self._rlimit_hits: RlimitHitCounter | None = None
        self._first_disk: State | None = None
        """The initial disk state, kept until the seccomp listener is available."""
        self._memory_limited = False
        self._clock = TreeClock(self._root)
        self._throttle = CpuThrottle()
        self._files = Limits(rlimits.FILES)
        self._memory = Limits(rlimits.MEMORY)

    def watch(self, listener: int, files: State | None = None) -> None:
        """Start handling the calls on a seccomp listener. Callers block until they are handled.

        `files` selects what is intercepted: "syncs", file changes, as {"data":
        directory, "store": directory or None}, and refused requests, as "exhaust_files" or
        "limit_memory". See `syscall_sets.calls_for`. A container also has "volumes", which are
        further directories with their stores, and the "mounts" of `ContainerPaths`. With
        "steps", the node's I/O steps are reported to a `RemoteStepWatch`, and with "statements",
        its SQL to `StatementWatches`. For "shared", see `WriteInterceptor`, and for
        "ring_note" `ring_refusals`.
        """
        self._broker = SyscallBroker(listener)
        self._syncs = SyncHandler(self._broker, self._errors)
        self._rlimit_hits = RlimitHitCounter(self._broker, files or {})
        self._delayed.append(self._syncs.held)
        container = ContainerPaths(files["mounts"]) if files and "mounts" in files else None
        disks: dict[str, Journal | None] = {}
        if files is not None and "data" in files:
            stores = {files["data"]: files["store"], **files.get("volumes", {})}
            disks = {
                os.path.realpath(data): None if store is None else Journal.open(data, store)
                for data, store in stores.items()
            }
            self._journals = [journal for journal in disks.values() if journal is not None]
            self._writes = WriteInterceptor(
                self._broker, self._errors, disks, container, files.get("shared", ())
            )
            self._free_space = FreeSpaceHandler(self._broker, self._errors, disks, container)
            self._syncs.on_sync = self._writes.record_sync
            self._syncs.on_failure = self._writes.record_failed_sync
            if "steps" in files:
                self._steps = StepInterceptor(
                    self._broker, files["steps"], disks, files.get("mounts"), self._writes.refuse
                )
                self._errors.is_reserved = self._steps.is_holding
                self._gates.append(self._steps)
        if files is not None and "syncs" in files:
            self._synced_writes = SyncedWrites(self._broker, self._root)
            refuse_rings(self._broker, files.get("ring_note"))
            self._submitted = SubmittedIo(self._broker, self._errors, self._writes, container)
            prefixes = tuple(f"{folder}/" for folder in disks)
            self._screen = AccessScreen(self._broker, self._errors, prefixes, container)
            self._delayed.append(self._screen.held)
        if files is not None and "statements" in files:
            self._gates.append(StatementInterceptor(self._broker, files["statements"]))
        for gate in self._gates:
            self._selector.register(gate, selectors.EVENT_READ)
        self._rlimit_hits.memory = self._memory_limited
        if self._first_disk is not None:
            self._apply_disk(self._first_disk)
        self._selector.register(self._broker, selectors.EVENT_READ)

    def report_syncs(self, record: RecordSync) -> None:
        """Report the syncs of a command on a node. Call this after `watch`."""
        assert self._broker is not None
        command_syncs.report_syncs(self._broker, record)

    def note_unsynced_arrival(self, path: str) -> None:
        """Record a file whose writes no journal has seen, because it was somewhere else."""
        for journal in self._journals:
            if journal.holds(path):
                journal.record_untracked("a file that was moved into `{node.data}` without a sync")

    def use_proxy(
        self,
        prefix: str,
        address: str,
        localhost: Iterable[tuple[int, str]] | None = None,
        neighbours: Iterable[str] = (),
    ) -> None:
        """Route the node's connections through the proxy of an address range; see `Redirector`."""
        assert self._broker is not None
        resolver = RouteResolver(prefix, address)
        routes = None if localhost is None else dict(localhost)
        Redirector(self._broker, resolver, routes, list(neighbours))
        if self._steps is not None:
            self._steps.route_by(resolver.destination)

    def widen_loopback_binds(self, on_port: Callable[[int], None]) -> None:
        """Make a node that listens on localhost reachable. Call this after `watch`."""
        assert self._broker is not None
        LoopbackBinds(self._broker, on_port)

    @property
    def broker(self) -> SyscallBroker:
        """The dispatcher of the intercepted calls, which exists after `watch`."""
        assert self._broker is not None
        return self._broker

    def timeout(self) -> float | None:
        """Return the seconds until `process_events` has scheduled work."""
        waits = [self._clock.timeout(), self._throttle.timeout()]
        waits += (each.timeout() for each in self._delayed)
        waits += (gate.timeout() for gate in self._gates)
        return min((wait for wait in waits if wait is not None), default=None)

    def process_events(self, ready: Iterable[object]) -> None:
        """Handle pending calls and due timers. Call this after every wait of the event loop."""
        if self._broker is not None and self._broker in ready and not self._broker.take():
            self._selector.unregister(self._broker)
        for each in self._delayed:
            each.release_due()
        for gate in self._gates:
            gate.process_events(is_readable=gate in ready)
        self._clock.tick()
        self._throttle.tick()

    def paused(self, paused: bool) -> None:
        self._throttle.pause(paused)

    def prepare(self, pid: int, states: list[State]) -> None:
        """Apply faults to a program that is stopped before its first instruction."""
        for state in states:
            if state["what"] == "clock":
                base, rate, offset = state["words"]
                self._clock.hold(pid, (base, rate, offset))
            else:
                self.apply(state)

    def apply(self, state: State) -> State:
        """Apply the state of one kind of fault, and return the values read back."""
        handlers: dict[str, Callable[[State], State]] = {
            "clock": self._apply_clock,
            "disk": self._apply_disk,
            "files": self._apply_files,
            "memory": self._apply_memory,
            "sync": self._apply_sync,
            "cpu": lambda state: dict(self._throttle.set(state["share"])),
            "account": lambda state: dict(self._throttle.account()),
        }
        return {**handlers[state["what"]](state), "met": self.syncs()}

    def _apply_clock(self, state: State) -> State:
        base, rate, offset = state["words"]
        return self._clock.set((base, rate, offset))

    def syncs(self) -> State:
        """Return the number of intercepted syncs and the effect counters of all faults.

        `asked` counts queries of a filled disk, and `stopped` counts CPU throttling.
        """
        affected = Counter(stopped=self._throttle.all_stops, delayed=0)
        if self._syncs is not None:
            affected["seen"] = self._syncs.seen
            affected["failed"] = self._syncs.failed
            affected["refused"] = 0 if self._writes is None else self._writes.refused
            affected["shortened"] = 0 if self._writes is None else self._writes.shortened
            affected.update(dict.fromkeys(self._errors.spent, 1))
            affected["asked"] = 0 if self._free_space is None else self._free_space.asked
        for each in self._delayed:
            affected.update(each.counts)
        if self._submitted is not None:
            affected.update(self._submitted.counts)
        if self._writes is not None:
            affected.update(self._writes.bypassing.counts())
        if self._synced_writes is not None:
            affected.update(self._synced_writes.counts())
        if self._rlimit_hits is not None:
            affected.update(self._rlimit_hits.counts())
        return dict(affected)

    def end(self) -> None:
        """Finalize the counters and save the journal after the node has exited."""
        for each in self._delayed:
            each.end()
        if self._synced_writes is not None:
            self._synced_writes.set(is_faulty=False)
        for gate in self._gates:
            # A node supervisor has closed its selector by now.
            with contextlib.suppress(KeyError):
                self._selector.unregister(gate)
            gate.close()
        for journal in self._journals:
            journal.save()

    def close(self) -> None:
        """Close the listener after all filtered processes have exited."""
        if self._broker is not None:
            with contextlib.suppress(KeyError):
                self._selector.unregister(self._broker)
            self._broker.close()
            self._broker = None

    def _apply_disk(self, state: State) -> State:
        if self._syncs is None:
            self._first_disk = state
        else:
            if self._writes is not None:
                self._writes.bypassing.look_at_mappings()
            self._errors.set(state)
            self._syncs.set(state["delay"])
            if self._screen is not None:
                self._screen.set(state["delay"])
            if self._synced_writes is not None:
                self._synced_writes.set(is_faulty=state["fails"] or state["delay"] > 0)
        return {}

    def _apply_sync(self, state: State) -> State:
        for journal in self._journals:
            journal.synced_by_command(state["path"])
        return {}

    @property
    def stores(self) -> set[str]:
        """The directories of the journals that this injector has open."""
        return {str(journal.store) for journal in self._journals}

    def _apply_files(self, state: State) -> State:
        if self._rlimit_hits is not None:
            self._rlimit_hits.files = state["low"]
        if not state["low"]:
            return self._restore(self._files)
        rows = []
        for process in procfs.descendants(self._root):
            try:
                limit = self._files.lower(
                    process.pid, rlimits.lowest_free_descriptor(process.pid)
                ).soft
                rows.append([process.pid, limit, rlimits.lowest_free_descriptor(process.pid)])
            except OSError:
                continue
        return {"limits": rows}

    def _apply_memory(self, state: State) -> State:
        self._memory_limited = state["limit"] is not None
        if self._rlimit_hits is not None:
            self._rlimit_hits.memory = self._memory_limited
        if state["limit"] is None:
            return self._restore(self._memory)
        rows = []
        for process in procfs.descendants(self._root):
            try:
                limit = self._memory.lower(process.pid, state["limit"]).soft
                rows.append([process.pid, limit, rlimits.private_memory(process.pid)])
            except OSError:
                continue
        return {"limits": rows}

    def _restore(self, kind: Limits) -> State:
        rows = []
        for process in procfs.descendants(self._root):
            try:
                if (limit := kind.restore(process.pid, process.parent)) is not None:
                    rows.append([process.pid, limit.soft])
            except OSError:
                continue
        kind.forget()
        return {"limits": rows}
