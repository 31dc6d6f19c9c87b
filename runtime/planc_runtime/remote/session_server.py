"""The runner's end of the connection to the `planc` command, which is also its lifeline."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from importlib.metadata import version
from pathlib import Path

from planc_runtime.errors import PlancError
from planc_runtime.remote import protocol, received_files
from planc_runtime.remote.session import Redaction, RunnerSession


async def _nothing() -> None:
    pass


class SessionServer:
    def __init__(
        self,
        work: Path,
        secrets: Redaction,
        before_session: Callable[[], None] = lambda: None,
        after_session: Callable[[], Awaitable[None]] = _nothing,
    ) -> None:
        self._work = work
        self._secrets = secrets
        self._before_session = before_session
        self._after_session = after_session
        self._writer: asyncio.StreamWriter | None = None
        self._sessions: dict[int, RunnerSession] = {}
        self._finishing: set[asyncio.Task[None]] = set()

    @property
    def is_busy(self) -> bool:
        return bool(self._sessions)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Return when the command closes the run, disconnects or falls silent."""
        self._writer = writer
        await self.send(protocol.encode("ready", protocol=protocol.VERSION, planc=version("planc")))
        with suppress(TimeoutError):
            while True:
                async with asyncio.timeout(protocol.SILENCE_SECONDS):
                    message = await protocol.receive(reader)
                if not message:
                    break
                if message.kind == "close":
                    return
                self._handle(message)
        if not writer.is_closing():
            writer.transport.abort()

    async def stop(self, errors: Iterable[BaseException] = ()) -> None:
        """End all sessions, and tell the command why."""
        await asyncio.gather(*(session.stop() for session in self._sessions.values()))
        for error in errors:
            await self.report(error)
        if self._finishing:
            await asyncio.wait(self._finishing, timeout=5)

    async def report(self, error: BaseException) -> None:
        known = (
            error if isinstance(error, PlancError) else PlancError(f"the runner failed: {error!r}")
        )
        text = self._secrets.text(known.message)
        await self.send(protocol.encode("failure", text=text, help=known.help))

    async def send(self, message: bytes) -> None:
        """Send a message. If the command does not read it, the run is ending anyway."""
        if (writer := self._writer) is not None and not writer.is_closing():
            writer.write(message)
            try:
                async with asyncio.timeout(4 * protocol.SILENCE_SECONDS):
                    await writer.drain()
            except ConnectionError, TimeoutError:
                if not writer.is_closing():
                    writer.transport.abort()

    def _handle(self, message: protocol.Message) -> None:
        fields = message.fields
        if message.kind == "heartbeat":
            if self._writer is not None and not self._writer.is_closing():
                self._writer.write(protocol.encode("heartbeat"))
        elif message.kind == "start":
            self._secrets.add(fields["environment"][name] for name in fields["secret_variables"])
            self._before_session()
            session = RunnerSession(self._work, fields, self._secrets, self.send)
            self._sessions[session.number] = session
            task = asyncio.create_task(self._finish(session.number, session.start()))
            self._finishing.add(task)
            task.add_done_callback(self._finishing.discard)
        elif message.kind == "signal":
            if fields["session"] in self._sessions:
                self._sessions[fields["session"]].send_signal(fields["number"])
        elif message.kind == "channel":
            if (held := self._sessions.get(fields["session"])) and held.relay:
                held.relay.deliver(message.payload)
        else:
            received_files.apply(message, self._work)

    async def _finish(self, number: int, session: asyncio.Task[int]) -> None:
        try:
            status = await session
        except Exception as error:
            await self.report(error)
            return
        del self._sessions[number]
        await self._after_session()
        await self.send(protocol.encode("exit", session=number, status=status))
