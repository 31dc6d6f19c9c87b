"""What one incarnation of a node is made to suffer, done by its keeper.

A state is told as a whole, never as a change: {"what": "disk", "delay": 0.1, "fails": false}. The
same words are sent when a trouble begins, when it ends, and with the start of an incarnation that
begins in trouble: then they are obeyed before its first instruction.
"""

from __future__ import annotations

import contextlib
import os
import selectors
from collections.abc import Callable, Iterable
from typing import Any

from planc_runtime.linux.host_faults import rlimits
from planc_runtime.linux.host_faults.cpu_throttle import Governor
from planc_runtime.linux.host_faults.free_space import Room
from planc_runtime.linux.host_faults.rlimit_hits import Shortage
from planc_runtime.linux.host_faults.rlimits import Limits
from planc_runtime.linux.host_faults.sync_faults import Syncs
from planc_runtime.linux.host_faults.wall_clock import TreeClock
from planc_runtime.linux.host_faults.write_interceptor import Writing
from planc_runtime.linux.host_faults.write_journal import Journal
from planc_runtime.linux.process import procfs
from planc_runtime.linux.proxy.route_resolver import Guide
from planc_runtime.linux.proxy.syscall_redirector import Redirector
from planc_runtime.linux.syscalls.broker import Desk

State = dict[str, Any]


class Machine:
    def __init__(self, selector: selectors.BaseSelector, root: int | None = None) -> None:
        self._selector = selector
        self._root = os.getpid() if root is None else root
        """The process whose descendants are the node's: the keeper that we are in, or another."""
        self._desk: Desk | None = None
        self._syncs: Syncs | None = None
        self._writing: Writing | None = None
        self._room: Room | None = None
        self._journal: Journal | None = None
        self._shortage: Shortage | None = None
        self._first_disk: State | None = None
        """The state that a program begins in, whose syncs we can't hear yet."""
        self._short_of_memory = False
        self._clock = TreeClock(self._root)
        self._governor = Governor()
        self._files = Limits(rlimits.FILES)
        self._memory = Limits(rlimits.MEMORY)

    def watch(self, listener: int, files: State | None = None) -> None:
        """Answer the calls that wait from now on; without an answer their callers stand still.

        `files` says what is to be seen beside calls that sync: changes of files, as in {"data":
        folder, "store": folder or None}, and what is asked for in vain ("exhaust_files",
        "limit_memory"); see `calls.seen`.
        """
        self._desk = Desk(listener)
        self._syncs = Syncs(self._desk)
        self._shortage = Shortage(self._desk, files or {})
        if files is not None and "data" in files:
            if files["store"] is not None:
                self._journal = Journal.open(files["data"], files["store"])
            self._writing = Writing(self._desk, files["data"], self._journal)
            self._room = Room(self._desk, files["data"])
            self._syncs.told = self._writing.syncing
            self._syncs.on_failure = self._writing.failing
        self._shortage.memory = self._short_of_memory
        if self._first_disk is not None:
            self._obey_disk(self._first_disk)
        self._selector.register(self._desk, selectors.EVENT_READ)

    def lead(self, prefix: str, address: str) -> None:
        """Lead the connections of a node through the exchange of a range of addresses."""
        assert self._desk is not None
        Redirector(self._desk, Guide(prefix, address))

    def patience(self) -> float | None:
        """Return in how many seconds `attend` has something to do by itself."""
        waits = [self._clock.patience(), self._governor.patience()]
        if self._syncs is not None:
            waits.append(self._syncs.patience())
        return min((wait for wait in waits if wait is not None), default=None)

    def attend(self, ready: Iterable[object]) -> None:
        """Do what is due, after every wait of the keeper's."""
        if self._desk is not None and self._desk in ready and not self._desk.take():
            self._selector.unregister(self._desk)
        if self._syncs is not None:
            self._syncs.finish_due()
        self._clock.tick()
        self._governor.tick()

    def paused(self, paused: bool) -> None:
        self._governor.pause(paused)

    def prepare(self, pid: int, states: list[State]) -> None:
        """Lay troubles on a program that has been stopped before its first instruction."""
        for state in states:
            if state["what"] == "clock":
                base, rate, offset = state["words"]
                self._clock.hold(pid, (base, rate, offset))
            else:
                self.obey(state)

    def obey(self, state: State) -> State:
        """Lay or lift troubles of one kind; return what can be seen of it."""
        obeyed: dict[str, Callable[[State], State]] = {
            "clock": self._obey_clock,
            "disk": self._obey_disk,
            "files": self._obey_files,
            "memory": self._obey_memory,
            "cpu": lambda state: dict(self._governor.set(state["share"])),
            "account": lambda state: dict(self._governor.account()),
        }
        return {**obeyed[state["what"]](state), "met": self.syncs()}

    def _obey_clock(self, state: State) -> State:
        base, rate, offset = state["words"]
        return self._clock.set((base, rate, offset))

    def syncs(self) -> State:
        """Return how many calls that sync were seen, and how often the node has met trouble.

        `asked` are calls that were told that the disk has no room, `stopped` is for want of
        processor.
        """
        met = {"stopped": self._governor.all_stops}
        if self._syncs is not None:
            met["seen"] = self._syncs.seen
            met["delayed"] = self._syncs.delayed
            met["failed"] = self._syncs.failed
            met["refused"] = 0 if self._writing is None else self._writing.refused
            met["asked"] = 0 if self._room is None else self._room.asked
        if self._shortage is not None:
            met.update(self._shortage.counts())
        return met

    def end(self) -> None:
        """Keep what is to be known when the node has ended."""
        if self._syncs is not None:
            self._syncs.end()
        if self._journal is not None:
            self._journal.save()

    def close(self) -> None:
        """Answer no calls any more; for when nobody is left who could make one."""
        if self._desk is not None:
            with contextlib.suppress(KeyError):
                self._selector.unregister(self._desk)
            self._desk.close()
            self._desk = None

    def _obey_disk(self, state: State) -> State:
        if self._syncs is None:
            self._first_disk = state
        else:
            self._syncs.set(state["delay"], state["fails"])
            if self._writing is not None and self._room is not None:
                self._writing.full = self._room.full = state["full"]
        return {}

    def _obey_files(self, state: State) -> State:
        if self._shortage is not None:
            self._shortage.files = state["low"]
        if not state["low"]:
            return self._restore(self._files)
        found = []
        for process in procfs.descendants(self._root):
            try:
                limit = self._files.lower(
                    process.pid, rlimits.lowest_free_descriptor(process.pid)
                ).soft
                found.append([process.pid, limit, rlimits.lowest_free_descriptor(process.pid)])
            except OSError:
                continue
        return {"limits": found}

    def _obey_memory(self, state: State) -> State:
        self._short_of_memory = state["limit"] is not None
        if self._shortage is not None:
            self._shortage.memory = self._short_of_memory
        if state["limit"] is None:
            return self._restore(self._memory)
        found = []
        for process in procfs.descendants(self._root):
            try:
                limit = self._memory.lower(process.pid, state["limit"]).soft
                found.append([process.pid, limit, rlimits.private_memory(process.pid)])
            except OSError:
                continue
        return {"limits": found}

    def _restore(self, kind: Limits) -> State:
        found = []
        for process in procfs.descendants(self._root):
            try:
                if (limit := kind.restore(process.pid, process.parent)) is not None:
                    found.append([process.pid, limit.soft])
            except OSError:
                continue
        kind.forget()
        return {"limits": found}
