"""The gate for a node's calls in a scenario that watches SQL; see `StatementWatches`.

A server has a thread or process for each connection, so its write can simply wait. SQLite holds a
mutex of the whole process during `fcntl`, so a held `BEGIN` is refused instead. Its busy handler
then sleeps and retries, as if another writer had the lock.
"""

import contextlib
import errno
import itertools
import os
import select
import socket
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.backend_support.io_steps.channel import Channel
from planc_runtime.backend_support.io_steps.sql_transactions import Answered
from planc_runtime.linux.host_faults.io_steps.connections import require_socket
from planc_runtime.linux.host_faults.io_steps.sql_connections import SqlConnections
from planc_runtime.linux.host_faults.io_steps.sqlite_locks import BEGIN, SqliteLocks
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_sockets import Duplicator
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call, hand_over_cpu
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_POLL = 0.001
_MAX_SQL = 1 << 14
"""The characters of a statement that always fit into one packet of the channel."""


@dataclass(slots=True)
class _Held:
    number: int
    call: Call
    is_begin: bool
    is_refused: bool = False


@dataclass(slots=True)
class _Delay:
    """A time in which the server does not get the next statement of a connection."""

    end: float
    read: Call | None = None


class StatementInterceptor:
    """The gate of one incarnation. Call `process_events` when it is readable or `timeout` ends."""

    def __init__(self, broker: SyscallBroker, settings: Mapping[str, Any]) -> None:
        self._broker = broker
        self._names = syscall_sets.numbers(syscall_sets.calls_for({"statements": settings}))
        self._channel = Channel.connect(settings["socket"])
        self._channel.send(node=settings["node"])
        self._poll = select.epoll()
        self._poll.register(self._channel, select.EPOLLIN)
        self._connections, self._locks = SqlConnections(), SqliteLocks()
        self._duplicator = Duplicator()
        # Until the test process has said what it watches, any answer could be wanted.
        self._reports = self._stops = True
        self._spots: set[tuple[str, str]] = set()
        self._numbers = itertools.count(1)
        self._held: dict[str, _Held] = {}
        self._delays: dict[str, _Delay] = {}
        self._epoch = 0
        self._next, broker.gate = broker.gate, self._admit
        hand_over_cpu(broker.fileno())

    def fileno(self) -> int:
        return self._poll.fileno()

    def timeout(self) -> float | None:
        if self._channel.is_behind:
            return _POLL
        if not self._delays:
            return None
        return max(0.0, min(delay.end for delay in self._delays.values()) - time.monotonic())

    def process_events(self, *, is_readable: bool) -> None:
        self._channel.flush()
        messages = self._channel.receive() if is_readable else []
        if messages is None:
            # The world is closing.
            self._poll.unregister(self._channel)
            self._reports = self._stops = False
            messages = [{"proceed": each.number, "lose": False} for each in self._held.values()]
        for message in messages:
            self._obey(message)
        for name, delay in list(self._delays.items()):
            if delay.end <= time.monotonic():
                del self._delays[name]
                if delay.read is not None and self._broker.is_waiting(delay.read):
                    self._admit(delay.read)

    def close(self) -> None:
        self._duplicator.close()
        self._channel.close()
        self._poll.close()

    def _admit(self, call: Call) -> None:
        name, is_taken = self._names.get(call.number), False
        try:
            if name == "fcntl":
                is_taken = self._reports and self._takes_lock(call)
            elif name is not None:
                is_taken = self._takes_message(call, is_read=name == "recvfrom")
        except PermissionError:
            if self._broker.is_waiting(call):
                self._cannot_see("", "")
        except OSError, OverflowError:
            pass  # The kernel rejects the call too, or the caller has gone.
        if not is_taken:
            self._next(call)

    def _takes_message(self, call: Call, *, is_read: bool) -> bool:
        if (descriptor := self._duplicator.duplicate(call)) is None:
            return False
        try:
            # This runs three times for each statement. With a type, the kernel is not asked for it.
            duplicate = socket.SocketType(socket.AF_INET, socket.SOCK_STREAM, 0, descriptor)
        except OSError:
            os.close(descriptor)
            return False
        try:
            return self._takes_message_on(duplicate, call, is_read=is_read)
        finally:
            duplicate.close()

    def _takes_message_on(self, duplicate: socket.SocketType, call: Call, *, is_read: bool) -> bool:
        name = _name_of(duplicate)
        if name in self._held and not is_read:
            # A signal interrupted the call, and the kernel or the program has repeated it.
            self._held[name].call = call
            return True
        if name in self._delays and is_read:
            self._delays[name].read = call
            return True
        connection = self._connections.of(name, call)
        if connection.obstacle:
            self._cannot_see(connection.obstacle, connection.address)
        if connection.is_ignored:
            return False
        found = connection.follow(call, duplicate, is_read=is_read)
        is_taken = self._report(call, name, connection.address, found)
        # The decision about a held call must not wait.
        self._broker.expects_call = not (connection.is_idle or self._held)
        return is_taken

    def _takes_lock(self, call: Call) -> bool:
        try:
            found = self._locks.statement(call, Caller(call.thread))
        except BlockingIOError:
            # If the call continued, it could get the lock unseen.
            self._broker.respond(call, errno.EAGAIN)
            return True
        if found is None:
            return False
        name, statement = found
        if (held := self._held.get(name)) is not None:
            held.call = call
            if held.is_refused:
                self._refuse(held)
            return True
        if statement is BEGIN:
            if name in self._locks.begun:
                return False
            self._locks.begun.add(name)
        return self._report(call, name, "", [statement])

    def _report(self, call: Call, name: str, address: str, found: Sequence[Answered]) -> bool:
        """Report the statements of a call, and return whether it waits for a decision."""
        if not (found and self._reports):
            return False
        number, now = next(self._numbers) if self._stops else 0, time.monotonic()
        for each in found:
            fields = (
                each.label,
                each.sql[:_MAX_SQL],
                each.changes,
                each.commits,
                each.undoes,
                each.dialect,
                each.has_failed,
            )
            self._channel.send(
                statement=fields,
                connection=name,
                address=address,
                time=now,
                call=number,
                is_last=each is found[-1],
            )
        if number:
            self._held[name] = _Held(number, call, is_begin=found[0] is BEGIN)
        return bool(number)

    def _obey(self, message: Mapping[str, Any]) -> None:
        if "watch" in message:
            self._reports, self._stops = message["reports"], message["stops"]
            self._connections.ignored = message["ignored"]
            self._connections.timeout_undoes_all = message["timeout_undoes_all"]
            self._spots.clear()
            if message["epoch"] != self._epoch:
                # Nothing shows that a refused thread has given up.
                self._epoch = message["epoch"]
                self._locks.begun.intersection_update(self._held)
            self._channel.send(watching=message["watch"])
        for name, held in list(self._held.items()):
            if held.number == message.get("keep") and held.is_begin:
                self._refuse(held)
            elif held.number == message.get("proceed"):
                if seconds := message.get("delay"):
                    self._delays[name] = _Delay(time.monotonic() + seconds)
                self._proceed(name, lose=message["lose"])

    def _refuse(self, held: _Held) -> None:
        held.is_refused = True
        self._broker.respond(held.call, errno.EAGAIN)

    def _proceed(self, name: str, *, lose: bool) -> None:
        held = self._held.pop(name)
        if held.is_refused:
            return
        if lose:
            with contextlib.suppress(OSError), require_socket(held.call) as connection:
                # If the thread has ended, its id can belong to another program.
                if name == _name_of(connection):
                    connection.shutdown(socket.SHUT_RDWR)
        self._next(held.call)

    def _cannot_see(self, obstacle: str, address: str) -> None:
        """Report a connection that cannot be read, or without an obstacle a whole process."""
        if self._reports and (obstacle, address) not in self._spots:
            self._spots.add((obstacle, address))
            self._channel.send(unseen=obstacle, address=address)


def _name_of(connection: socket.SocketType) -> str:
    return f"socket:[{os.fstat(connection.fileno()).st_ino}]"
