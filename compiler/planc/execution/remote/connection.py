"""The command's end of the connection to a runner. It lives in one event loop."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import AbstractAsyncContextManager, nullcontext, suppress
from itertools import chain
from typing import Protocol

from planc.errors import UsageError
from planc.execution.remote.remote_session import RemoteSession
from planc.execution.remote.upload import Upload
from planc.execution.runner.result import INTERRUPTED
from planc_host.system_calls.processes import KILL
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.remote import protocol
from planc_runtime.remote.channel_relay import ChannelRelay

READY_SECONDS = 120
CLOSE_SECONDS = 60
_KILL_SECONDS = 15
"""The time that the runner has to confirm a SIGKILL, before the command stops waiting for it."""
_MISSED_HEARTBEATS = 30
"""The command gives up after sending this many heartbeats without hearing from the runner."""
_BATCH = 256 * 1024

Inbox = asyncio.Queue[protocol.Message | None]
"""Messages of the runner, and None when the connection has ended."""


class Stream(Protocol):
    """The standard input and output of a process in the runner."""

    stdout: asyncio.StreamReader

    async def write(self, data: bytes) -> None:
        """Raises PlancError if the connection is lost."""

    async def close(self) -> None: ...


class Connection(ABC):
    subject = "the runner"

    def __init__(self, upload: Upload, *, one_session: bool) -> None:
        self._upload = upload
        self._stream: Stream | None = None
        self._tasks: list[asyncio.Task[None]] = []
        self._inboxes: dict[int, Inbox] = {}
        """By the number of their session. The greeting has the number 0."""
        self._last: list[protocol.Message | None] = []
        """The message that has ended all sessions, if there was one."""
        self._missed = 0
        self._uploading = asyncio.Lock()
        self._turn: AbstractAsyncContextManager[None]
        self._turn = asyncio.Lock() if one_session else nullcontext()
        self.is_ready = False
        self.problems: list[str] | None = None
        """The result of the runner's own clean-up, once it has reported one."""
        self.failure: PlancError | None = None
        """The reason why no further session can run."""

    @property
    def is_silent(self) -> bool:
        """Whether the runner has stopped responding, without closing the connection."""
        return self._missed >= _MISSED_HEARTBEATS

    @abstractmethod
    async def open(self) -> None:
        """Start the runner, and `greet` it. Raises PlancError or UsageError."""

    @abstractmethod
    async def close(self) -> list[str]:
        """End the run, and return a message for each thing that could not be cleaned up."""

    @abstractmethod
    async def why_lost(self) -> PlancError:
        """Return the error for a connection that has ended too early."""

    async def greet(self, stream: Stream) -> protocol.Message:
        """Return the message `ready`. Raises TimeoutError or PlancError."""
        self._stream, self._last, self.problems = stream, [], None
        inbox = self._inboxes[0] = Inbox()
        self._tasks = [asyncio.create_task(self._read(stream)), asyncio.create_task(self._beat())]
        async with asyncio.timeout(READY_SECONDS):
            ready = await self._receive(inbox)
        self.is_ready = True
        return ready

    async def disconnect(self) -> None:
        """Ask the runner to clean up, and wait for its `problems`."""
        if self._stream is not None:
            with suppress(TimeoutError):
                async with asyncio.timeout(CLOSE_SECONDS if self.is_ready else 0):
                    if not self._tasks[0].done():
                        await self._send(protocol.encode("close"))
                    await asyncio.wait(self._tasks[:1])
            for task in self._tasks:
                task.cancel()
            await asyncio.wait(self._tasks)
            await self._stream.close()
            self._stream = None

    async def _read(self, stream: Stream) -> None:
        try:
            while message := await protocol.receive(stream.stdout):
                self._missed = 0
                if message.kind == "closed":
                    self.problems = message.fields["problems"]
                    return
                if message.kind == "failure":
                    self._end_all(message)
                elif message.kind != "heartbeat" and (
                    inbox := self._inboxes.get(message.fields.get("session", 0))
                ):
                    inbox.put_nowait(message)
        finally:
            self._end_all(None)

    def _end_all(self, message: protocol.Message | None) -> None:
        self._last.append(message)
        for inbox in self._inboxes.values():
            inbox.put_nowait(message)

    async def _beat(self) -> None:
        """Send heartbeats. A link that drops all packets gives no error, but blocks the writes."""
        sending: asyncio.Task[None] | None = None
        try:
            while not self.is_silent:
                if sending is None or sending.done():
                    sending = asyncio.create_task(self._send(protocol.encode("heartbeat")))
                await asyncio.sleep(protocol.HEARTBEAT_SECONDS)
                self._missed += self.is_ready
            self._tasks[0].cancel()
            assert self._stream is not None
            await self._stream.close()
        finally:
            if sending is not None:
                sending.cancel()

    async def _send(self, message: bytes) -> None:
        if self._stream is not None:
            with suppress(PlancError):  # The reader reports the lost connection.
                await self._stream.write(message)

    async def _receive(self, inbox: Inbox) -> protocol.Message:
        message = await inbox.get()
        if message is None:
            raise await self.why_lost()
        if message.kind == "failure":
            raise CannotRun(message.fields["text"], help=message.fields["help"])
        return message

    async def run(self, session: RemoteSession) -> None:
        """Run a session to its end. Errors reach the caller as progress lines."""
        status = INTERRUPTED
        try:
            async with self._turn:
                if self.failure is not None:
                    raise self.failure
                if not session.signals:
                    status = await self._run(session)
                    await asyncio.to_thread(session.render)
        except (PlancError, UsageError) as error:
            self.failure = PlancError(error.message, help=error.help)
        except Exception as error:
            self.failure = PlancError(f"cannot exchange files with {self.subject}: {error}")
        finally:
            self._inboxes.pop(session.number, None)
            if self.failure is not None:
                session.fail(self.failure.message, self.failure.help)
            session.exit(status)

    async def _run(self, session: RemoteSession) -> int:
        inbox = self._inboxes[session.number] = Inbox()
        for last in self._last:
            inbox.put_nowait(last)
        async with self._uploading:
            messages = chain(self._upload.messages(session.request), session.own_files())
            while not (self._last or session.signals):
                if not (batch := await asyncio.to_thread(_batch, messages)):
                    break
                await self._send(batch)
        if session.signals:
            return INTERRUPTED
        await self._send(protocol.encode("start", **session.start_fields()))
        forwarder = asyncio.create_task(self._forward_signals(session, inbox))
        relay = session.channel and ChannelRelay(session.channel, session.number, self._send)
        try:
            while (message := await self._receive(inbox)).kind != "exit":
                if message.kind == "file":
                    session.store(message)
                elif message.kind == "progress":
                    await asyncio.to_thread(session.progress, message.fields["line"])
                elif message.kind == "channel" and relay:
                    relay.deliver(message.payload)
        finally:
            forwarder.cancel()
            if relay:
                await relay.close()
        return int(message.fields["status"])

    async def _forward_signals(self, session: RemoteSession, inbox: Inbox) -> None:
        requested, loop = asyncio.Event(), asyncio.get_running_loop()
        session.on_signal = lambda: loop.call_soon_threadsafe(requested.set)
        while True:
            while session.signals:
                number = session.signals.pop(0)
                await self._send(protocol.encode("signal", session=session.number, number=number))
                if number == KILL:
                    await asyncio.sleep(_KILL_SECONDS)
                    inbox.put_nowait(None)
            await requested.wait()
            requested.clear()


def _batch(messages: Iterator[bytes]) -> bytes:
    """Join the next messages, because a project may have many small files."""
    batch = bytearray()
    while len(batch) < _BATCH and (message := next(messages, None)):
        batch += message
    return bytes(batch)
