"""Inspection of what a node reads from its connections, so that answers can be named by requests.

Seccomp shows a call only before it executes, so the data is peeked at in the socket. If there is
none yet, the call must not continue, because it could then read data that was never seen. A
nonblocking call gets EAGAIN, and a blocking one is held until the socket is readable.
"""

import errno
import os
import select
import socket
import struct
import time
from typing import NamedTuple

from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT
from planc_runtime.linux.host_faults.io_steps.connections import Socket, require_socket
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_SWEEP = 0.05
"""Seconds between checks for callers that have gone, whose connections a duplicate keeps open."""
_TIME_VALUE = struct.Struct("@ll")
_FLAGS_ARGUMENT = {"recvfrom": 3, "recvmsg": 2}


class _Read(NamedTuple):
    call: Call
    known: Socket
    duplicate: socket.socket
    consumes: int
    deadline: float = float("inf")


class Reads:
    """The reads of one incarnation. Blocked ones wait in `poll`."""

    def __init__(self, broker: SyscallBroker, poll: select.epoll) -> None:
        self._broker = broker
        self._poll = poll
        self._blocked: dict[int, _Read] = {}
        self._next_sweep = 0.0

    def admit(self, call: Call, name: str, caller: Caller, known: Socket) -> None:
        """Respond to a read now or later. Raises OSError without having responded."""
        flags = call.arguments[_FLAGS_ARGUMENT[name]] if name in _FLAGS_ARGUMENT else 0
        size = sum(length for _, length in caller.buffers(name, call.arguments))
        if not size or flags & (socket.MSG_OOB | socket.MSG_ERRQUEUE):
            self._broker.dispatch(call)
            return
        read = _Read(call, known, require_socket(call), 0 if flags & socket.MSG_PEEK else size)
        if self._try(read):
            read.duplicate.close()
        elif flags & socket.MSG_DONTWAIT or not os.get_blocking(read.duplicate.fileno()):
            read.duplicate.close()
            self._broker.respond(call, errno.EAGAIN)
        else:
            self._blocked[read.duplicate.fileno()] = read._replace(deadline=_deadline(read))
            self._poll.register(read.duplicate, select.EPOLLIN)

    def _try(self, read: _Read) -> bool:
        """Let a read continue unless it would find nothing."""
        known = read.known
        try:
            data = read.duplicate.recv(MAX_CONTENT, socket.MSG_PEEK | socket.MSG_DONTWAIT)
        except BlockingIOError:
            return False
        except OSError as error:
            # The kernel reports the error of a connection only once.
            self._broker.respond(read.call, error.errno or errno.EIO)
            return True
        if known.conversation is not None and len(data) > known.unread:
            known.conversation.receive(data[known.unread :])
        consumed = read.consumes if self._broker.dispatch(read.call) else 0
        known.unread = max(0, len(data) - consumed)
        return True

    def readable(self, descriptor: int) -> None:
        if descriptor in self._blocked and self._try(self._blocked[descriptor]):
            self._forget(descriptor)

    def timeout(self) -> float | None:
        due = min((read.deadline for read in self._blocked.values()), default=None)
        return None if due is None else max(0.0, min(due, self._next_sweep) - time.monotonic())

    def tick(self) -> None:
        """End the reads whose timeout has expired, and those that a signal or an exit has ended."""
        now = time.monotonic()
        sweeps = now >= self._next_sweep
        if sweeps:
            self._next_sweep = now + _SWEEP
        for descriptor, read in list(self._blocked.items()):
            if now >= read.deadline or (sweeps and not self._broker.is_waiting(read.call)):
                self._broker.respond(read.call, errno.EAGAIN)
                self._forget(descriptor)

    def close(self) -> None:
        for descriptor in list(self._blocked):
            self._forget(descriptor)

    def _forget(self, descriptor: int) -> None:
        self._poll.unregister(descriptor)
        self._blocked.pop(descriptor).duplicate.close()


def _deadline(read: _Read) -> float:
    raw = read.duplicate.getsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, _TIME_VALUE.size)
    seconds, microseconds = _TIME_VALUE.unpack(raw)
    return time.monotonic() + (seconds + microseconds / 1e6 or float("inf"))
