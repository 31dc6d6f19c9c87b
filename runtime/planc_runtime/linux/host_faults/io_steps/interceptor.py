"""The gate through which all intercepted calls of a node pass in a scenario that watches steps.

It reports steps to the test process, which makes all decisions; see `RemoteStepWatch` for the
messages. A step that could fire a trigger waits for the decision, and all others continue at once.
"""

import errno
import itertools
import os
import select
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.backend_support.io_steps.attempt import Attempt
from planc_runtime.backend_support.io_steps.channel import Channel, encode_attempt
from planc_runtime.backend_support.io_steps.file_steps import FileSteps
from planc_runtime.interfaces.io_steps import StepPattern, Unseen
from planc_runtime.linux.host_faults.io_steps.decoder import Decoder
from planc_runtime.linux.host_faults.io_steps.reads import Reads
from planc_runtime.linux.process import procfs
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp import Call, hand_over_cpu
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_vocabulary.io_steps import Verb

_NO_STATE = ("/dev", "/proc", "/sys", "/run", "/tmp", "/var/log", "/var/tmp")
_POLL = 0.001
_LEAVE_TIMEOUT = 2.0
"""Seconds after which a thread that computes, or blocks on a full socket, has made its call."""


@dataclass(slots=True)
class _Held:
    """A step that waits for a decision, or that has frozen the node."""

    number: int
    call: Call
    attempt: Attempt
    is_decided: bool = False
    refuse: bool = False
    freeze: bool = False
    since: float = 0.0


class StepInterceptor:
    """The gate of one incarnation. Call `process_events` when it is readable or `timeout` ends."""

    def __init__(
        self,
        broker: SyscallBroker,
        settings: Mapping[str, str],
        disks: Iterable[str],
        mounts: Mapping[str, str | None] | None,
        refuse: Callable[[Call], bool],
    ) -> None:
        self._refuse = refuse
        self._broker = broker
        self._container, files = None, FileSteps(disks)
        if mounts is not None:
            self._container, files = _container_disk(disks, mounts, settings["root"])
        self._names = syscall_sets.numbers(
            syscall_sets.SYNCS + syscall_sets.FILES + syscall_sets.MESSAGES
        )
        self._poll = select.epoll()
        self._channel = Channel.connect(settings["socket"])
        self._channel.send(node=settings["node"])
        self._poll.register(self._channel, select.EPOLLIN)
        self._decoder = Decoder(files, self._cannot_see)
        self._reads = Reads(broker, self._poll)
        # Until the test process has said what it watches, any step could fire a trigger.
        self._stops = [StepPattern("", verb, "*") for verb in Verb]
        self._reports = self._with_content = True
        self._spots: set[tuple[Unseen, str]] = set()
        self._numbers = itertools.count(1)
        self._held: dict[int, _Held] = {}
        """The steps that have not executed, by thread."""
        self._executing: dict[int, _Held] = {}
        """The steps that have frozen the node and may not have returned yet, by thread."""
        self._freezes: set[int] = set()
        self._deferred: list[Call] = []
        broker.gate = self._admit
        hand_over_cpu(broker.fileno())

    def fileno(self) -> int:
        return self._poll.fileno()

    def is_holding(self) -> bool:
        """Return whether the oldest held step still waits for its decision."""
        return next((not each.is_decided for each in self._held.values()), False)

    def route_by(self, destination: Callable[[str, int], str]) -> None:
        """Name the peers of connections that lead through a proxy."""
        self._decoder.connections.destination = destination

    def timeout(self) -> float | None:
        return _POLL if self._executing or self._channel.is_behind else self._reads.timeout()

    def process_events(self, *, is_readable: bool) -> None:
        if is_readable:
            for descriptor, _ in self._poll.poll(0):
                if descriptor == self._channel.fileno():
                    self._receive()
                else:
                    self._reads.readable(descriptor)
        self._reads.tick()
        self._channel.flush()
        # A kill just after a call was continued would cancel it in most cases.
        for held in list(self._executing.values()):
            if _has_left(held.call) or time.monotonic() > held.since + _LEAVE_TIMEOUT:
                self._executed(held.call.thread)

    def close(self) -> None:
        self._reads.close()
        self._channel.close()
        self._poll.close()

    def _admit(self, call: Call) -> None:
        self._executed(call.thread)
        name, caller = self._names.get(call.number, ""), Caller(call.thread, self._container)
        try:
            if name in syscall_sets.READS and self._takes_read(call, name, caller):
                return
            # A program may fill a file of megabytes in small writes each time that it starts.
            is_watched = self._reports or self._stops or self._freezes or self._held
            skips = not is_watched and self._decoder.changes_file(call, name, caller)
            attempt = None if skips else self._decoder.attempt(call, name, caller)
        except PermissionError:
            attempt = None
            if self._broker.is_waiting(call) and not _is_closed(caller, call):
                self._cannot_see(Unseen.PROCESS, procfs.command_line(call.thread).split(" ")[0])
        except OSError, OverflowError:
            attempt = None  # The kernel rejects the call too, or the caller has gone.
        if attempt is None:
            self._broker.dispatch(call)
        else:
            self._step(call, attempt)

    def _takes_read(self, call: Call, name: str, caller: Caller) -> bool:
        opened = os.readlink(caller.opened(call.arguments[0]))
        if not opened.startswith("socket:"):
            return False
        known = self._decoder.connections.of(opened, call)
        if known.conversation is None or not known.conversation.needs_input:
            return False
        self._reads.admit(call, name, caller, known)
        return True

    def _step(self, call: Call, attempt: Attempt) -> None:
        earlier = self._held.get(call.thread)
        if earlier is not None and earlier.attempt[:2] == attempt[:2]:
            # A signal interrupted the call, and the kernel or the program has repeated it.
            earlier.call = call
            if earlier.is_decided:
                self._execute(earlier)
            return
        # A thread that gave up its held call after a signal must not get past it either.
        if self._freezes or (earlier is not None and not earlier.is_decided):
            self._deferred.append(call)
            return
        self._held.pop(call.thread, None)
        number, now = 0, time.monotonic()
        if any(stop.matches("", attempt.verb, attempt.texts, "") for stop in self._stops):
            number = next(self._numbers)
            self._held[call.thread] = _Held(number, call, attempt)
        elif not (self._broker.dispatch(call) and self._reports):
            return
        step = encode_attempt(attempt, with_content=self._with_content)
        self._channel.send(step=step, time=now, held=number)

    def _execute(self, held: _Held) -> None:
        """Act on a decision. If a signal has interrupted the call, wait for its restart."""
        was_waiting = (self._refuse if held.refuse else self._broker.dispatch)(held.call)
        if was_waiting:
            del self._held[held.call.thread]
        if was_waiting and held.freeze:
            held.since = time.monotonic()
            self._executing[held.call.thread] = held
            self._freezes.add(held.number)

    def _executed(self, thread: int) -> None:
        if (held := self._executing.pop(thread, None)) is not None:
            self._channel.send(executed=held.number, time=time.monotonic())

    def _receive(self) -> None:
        messages = self._channel.receive()
        if messages is None:
            # The world is closing.
            self._poll.unregister(self._channel)
            self._stops, self._reports = [], False
            self._freezes.clear()
            held = self._held.values()
            messages = [{"proceed": each.number, "refuse": False, "freeze": False} for each in held]
        for message in messages:
            self._obey(message)
        deferred, self._deferred = self._deferred, []
        for call in filter(self._broker.is_waiting, deferred):
            self._admit(call)

    def _obey(self, message: Mapping[str, Any]) -> None:
        if "watch" in message:
            self._stops = [StepPattern("", Verb(verb), label) for verb, label in message["stops"]]
            self._reports, self._with_content = message["reports"], message["content"]
            self._spots.clear()
            self._channel.send(watching=message["watch"])
            return
        number = message.get("proceed") or message["thaw"]
        self._freezes.discard(number)
        for held in [each for each in self._held.values() if each.number == number]:
            held.is_decided, held.freeze = True, message.get("freeze", False)
            if "proceed" in message:
                held.refuse = message["refuse"]
                self._execute(held)

    def _cannot_see(self, kind: Unseen, subject: str) -> None:
        if (kind, subject) not in self._spots and (self._reports or kind is not Unseen.DATAGRAMS):
            self._spots.add((kind, subject))
            self._channel.send(unseen=kind, subject=subject)


def _container_disk(
    disks: Iterable[str], mounts: Mapping[str, str | None], root: str
) -> tuple[ContainerPaths, FileSteps]:
    """Count the container's own files too, because they survive a crash as its volumes do."""
    paths = ContainerPaths({**dict.fromkeys(_NO_STATE), "/": f"{root}/", **mounts})
    points = {folder: point for point, folder in mounts.items() if folder is not None}
    return paths, FileSteps([*disks, root], {**points, root: ""})


def _is_closed(caller: Caller, call: Call) -> bool:
    """Return whether the descriptor of a call is invalid, as opposed to hidden from planc."""
    try:
        os.readlink(caller.opened(call.arguments[0]))
    except OSError as error:
        return error.errno == errno.ENOENT
    return False


def _has_left(call: Call) -> bool:
    """Return whether a thread is known to be blocked somewhere else, or gone."""
    try:
        with open(f"/proc/{call.thread}/syscall") as file:
            words = file.read().split()
    except OSError:
        return True
    return words != ["running"] and words[:3] != [str(call.number), *map(hex, call.arguments[:2])]
