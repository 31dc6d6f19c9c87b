"""Completion of the requests of an intercepted `io_submit` with errors, without executing them.

Linux reports a failed write in an event, and programs take an error of `io_submit` itself for a
bug. The events wait in a ring in the program's memory, whose address is the id of the context. The
kernel owns the ring's tail, but any reader may move its head, so the events go in before the head.
That wakes no thread that is waiting for events already.
"""

import os
import struct
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_sockets import duplicate_descriptor
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.submitted_requests import SubmittedRequest

_RING = struct.Struct("=4xIIII12x")
"""The slots, the head, the tail and the magic number in a struct aio_ring."""
_MAGIC = 0xA10A_10A1
_HEAD, _HEAD_AT = struct.Struct("=I"), 8
_EVENT = struct.Struct("=QQq8x")


class Undeliverable(Exception):
    """The program would not get the events as it gets the kernel's."""


class CompletionEvents:
    def __init__(self, broker: SyscallBroker) -> None:
        self._broker = broker
        self._numbers = {str(each) for each in syscall_sets.numbers(syscall_sets.COLLECTS)}
        self._collectors: defaultdict[int, set[int]] = defaultdict(set)
        """The threads that have asked for the events of each context."""
        broker.observe(syscall_sets.COLLECTS, self._note_collector)

    def fail(self, call: Call, failures: Sequence[tuple[SubmittedRequest, int]]) -> bool:
        """Accept all requests of a call, and complete each with its error.

        Return False if the caller no longer waits. Raises Undeliverable or OSError before it has
        responded.
        """
        ring = call.arguments[0]
        if any(self._may_collect(ring, each) for each in self._collectors[ring] - {call.thread}):
            raise Undeliverable
        memory = os.open(f"/proc/{call.thread}/mem", os.O_RDWR | os.O_CLOEXEC)
        eventfds: list[int] = []
        try:
            for request, _ in failures:
                if request.eventfd is not None:
                    eventfds.append(_duplicate(call, request.eventfd))
            if not self._broker.is_waiting(call):
                return False
            head = _insert(memory, ring, failures)
            if not self._broker.finish(call, len(failures)):
                # The kernel restarts the call, which then gets its events.
                os.pwrite(memory, _HEAD.pack(head), ring + _HEAD_AT)
                return False
            for each in eventfds:
                os.eventfd_write(each, 1)
            return True
        finally:
            for each in (memory, *eventfds):
                os.close(each)

    def _note_collector(self, call: Call) -> None:
        self._collectors[call.arguments[0]].add(call.thread)

    def _may_collect(self, ring: int, thread: int) -> bool:
        try:
            current = Path(f"/proc/{thread}/syscall").read_text("ascii").split()[0]
        except FileNotFoundError, ProcessLookupError:
            self._collectors[ring].discard(thread)
            return False
        return current == "running" or current in self._numbers


def _duplicate(call: Call, descriptor: int) -> int:
    if (duplicate := duplicate_descriptor(call._replace(arguments=(descriptor,)))) is None:
        raise Undeliverable
    if os.readlink(f"/proc/self/fd/{duplicate}") != "anon_inode:[eventfd]":
        os.close(duplicate)
        raise Undeliverable
    return duplicate


def _insert(memory: int, ring: int, failures: Sequence[tuple[SubmittedRequest, int]]) -> int:
    """Put events before the head of a ring, and return where the head was."""
    header = os.pread(memory, _RING.size, ring).ljust(_RING.size, b"\0")
    slots, head, tail, magic = _RING.unpack(header)
    # The kernel allocates twice the slots that a program asks for.
    if magic != _MAGIC or not slots or (tail - head) % slots + len(failures) > slots // 2:
        raise Undeliverable
    first = head - len(failures)
    for slot, (request, error) in enumerate(failures, first):
        event = _EVENT.pack(request.data, request.address, -error)
        os.pwrite(memory, event, ring + _RING.size + slot % slots * _EVENT.size)
    os.pwrite(memory, _HEAD.pack(first % slots), ring + _HEAD_AT)
    return int(head)
