"""One client's session on fakeredis. Only this module uses the internals of that package."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from fakeredis import FakeServer
from fakeredis._commands import SUPPORTED_COMMANDS
from fakeredis._helpers import NoResponse, SimpleError, SimpleString
from fakeredis._socket._fakesocket import FakeSocket
from fakeredis.model import get_command_info

from planc_libraries.fake_redis.append_only_file import Write
from planc_runtime.backends.sim.fake_servers import refuse

VERSION = (7, 0)
_UNMODELLED = frozenset({"bgsave", "client kill", "client pause", "client unblock", "config set",
                         "save"})  # fmt: skip
"""fakeredis accepts these commands, but they would not have the effect that they have in Redis."""


@dataclass(slots=True)
class Store:
    """The state that all sessions share."""

    log: Callable[[list[Write]], None]
    """Receives the writes of each command."""
    data: FakeServer = field(default_factory=lambda: FakeServer(version=VERSION))
    blocked: dict[ClientSession, _Blocked] = field(default_factory=dict)
    """Redis serves the client that has waited longest first."""
    writes: list[Write] = field(default_factory=list)

    def end_command(self) -> None:
        """Log the writes of a command, and serve the blocked clients that they satisfy."""
        while self.writes:
            writes, self.writes = self.writes, []
            self.log(writes)
            for session in list(self.blocked):
                session.retry()


class _Blocked(NamedTuple):
    attempt: Callable[[bool], Any]
    shape: Callable[[Any], Any]
    command: tuple[str, list[bytes]]
    timer: asyncio.TimerHandle | None


class _Reply(NamedTuple):
    """Marks the reply to a command. Any other output is a push message."""

    value: Any


class ClientSession(FakeSocket):
    def __init__(
        self,
        store: Store,
        send: Callable[[bytes], None],
        run: Callable[[Callable[[], None]], None],
    ) -> None:
        """`run` executes an action of the server outside a request, and sends its output."""
        super().__init__(store.data, 0, client_class=type(self))
        self._store, self._send, self._run = store, send, run
        self._command: tuple[str, list[bytes]] = ("", [])

    def __hash__(self) -> int:
        """Keep the order of subscribers independent of memory addresses."""
        return self._fileno

    def replay(self, write: Write) -> None:
        self._db = self._server.dbs[write.database]
        self._db.time = write.time
        self._in_transaction = True  # Inside a transaction, no command blocks.
        with self._server.lock:
            function, signature = self._name_to_func(write.command)
            super()._run_command(function, signature, write.arguments, False)

    def close(self) -> None:
        blocked = self._store.blocked.pop(self, None)
        if blocked is not None and blocked.timer is not None:
            blocked.timer.cancel()
        self.kill()

    def retry(self) -> None:
        """Serve this blocked client if its command now has a result."""
        blocked = self._store.blocked[self]
        name, arguments = blocked.command
        with self._server.lock:
            if name == "xread":
                # Only the first attempt knows which entry the id `$` referred to.
                found = blocked.attempt(False)
                result = NoResponse() if found is None else blocked.shape(found)
            else:
                result = self._run_command(*self._name_to_func(name), arguments, False)
        has_other_type = isinstance(result, SimpleError) and result.value.startswith("WRONGTYPE")
        if not (isinstance(result, NoResponse) or has_other_type):
            self._unblock(result)

    def _unblock(self, reply: Any) -> None:
        if (timer := self._store.blocked.pop(self).timer) is not None:
            timer.cancel()
        self.put_response(_Reply(reply))
        asyncio.get_running_loop().call_soon(self._run, self.resume)

    def _record(self, command: str, arguments: list[bytes], result: Any) -> None:
        info = get_command_info(command.encode())
        is_write = info is not None and b"write" in info.flags
        if not is_write or isinstance(result, SimpleError | NoResponse):
            return
        if command == "spop":
            # A replay must remove the same members, so Redis logs this command as SREM too.
            members = result if isinstance(result, list) else [result]
            command, arguments = "srem", [arguments[0], *members]
            if not members or result is None:
                return
        self._store.writes.append(Write(self._db.time, self._db_num, command, arguments))

    # The following methods override those of fakeredis.

    def _process_command(self, fields: list[bytes]) -> None:
        super()._process_command(fields)
        self._store.end_command()

    def _name_to_func(self, cmd_name: str) -> tuple[Any, Any]:
        # Client libraries probe for newer CLIENT commands, and accept an error.
        is_known = cmd_name in SUPPORTED_COMMANDS or cmd_name.startswith("client ")
        if not is_known or cmd_name in _UNMODELLED:
            refuse(f"run the command {cmd_name.upper()[:40]!r} on the stand-in for Redis")
        return super()._name_to_func(cmd_name)

    def _run_command(self, func: Any, sig: Any, args: list[Any], from_script: bool) -> Any:
        command = self._command = sig.name, list(args)
        result = super()._run_command(func, sig, args, from_script)
        if sig.name == "blmove" and result is None and not from_script:
            # fakeredis does not wait for a source list that does not exist.
            result = self._blocking(float(args[-1]), lambda _: None)
        self._record(*command, result)
        return _with_error_code(sig.name, result) if isinstance(result, SimpleError) else result

    def _blocking(
        self,
        timeout: float | None,
        func: Callable[[bool], Any],
        shape: Callable[[Any], Any] | None = None,
    ) -> Any:
        shaped = shape or (lambda value: value)
        if (result := func(True)) is not None or self._in_transaction:
            return shaped(result)
        if self in self._store.blocked:
            return NoResponse()

        def expire() -> None:
            self._unblock(shaped(None))

        loop = asyncio.get_running_loop()
        timer = loop.call_later(timeout, self._run, expire) if timeout else None
        self._store.blocked[self] = _Blocked(func, shaped, self._command, timer)
        self.pause()
        return NoResponse()

    def _decode_result(self, result: Any) -> Any:
        return result if isinstance(result, NoResponse) else _Reply(result)

    def put_response(self, msg: Any) -> None:
        is_resp3 = self._client_info.protocol_version == 3
        if isinstance(msg, _Reply):
            self._send(_encoded(msg.value, is_resp3))
        else:
            self._send((b">" if is_resp3 else b"*") + _encoded(msg, is_resp3)[1:])


def _with_error_code(command: str, error: SimpleError) -> SimpleError:
    """Correct the codes by which clients recognize the errors of consumer groups."""
    if error.value.startswith("ERR BUSYGROUP"):
        return SimpleError(error.value.removeprefix("ERR "))
    if command == "xreadgroup" and "requires the key to exist" in error.value:
        return SimpleError("NOGROUP No such key or consumer group in XREADGROUP with GROUP option")
    return error


def _encoded(value: Any, is_resp3: bool) -> bytes:
    match value:
        case None:
            return b"_\r\n" if is_resp3 else b"$-1\r\n"
        case SimpleString():
            return b"+%b\r\n" % value.value
        case SimpleError():
            return b"-%b\r\n" % " ".join(value.value.splitlines()).encode()
        case int():
            return b":%d\r\n" % value
        case float() if is_resp3:
            return b",%.17g\r\n" % value
        case float():
            return _encoded(b"%.17g" % value, is_resp3)
        case str():
            return _encoded(value.encode(), is_resp3)
        case bytes():
            return b"$%d\r\n%b\r\n" % (len(value), value)
        case dict():
            head = b"%%%d\r\n" % len(value) if is_resp3 else b"*%d\r\n" % (2 * len(value))
            items = [each for pair in value.items() for each in pair]
        case _:
            head, items = b"*%d\r\n" % len(value), value
    return head + b"".join([_encoded(each, is_resp3) for each in items])
