"""The connection between the processes of two stacks, which run the same block.

Each process has its own objects for the block's calls and incidents, so a message names them by
their positions. The socket is in a folder that only this user can enter.
"""

import asyncio
import io
import pickle
from collections.abc import Awaitable, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from functools import partial
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.frames import frame, read_frame
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.races.division import StackLost
from planc_runtime.races.stages import Stage, State, StudiedCall
from planc_runtime.results.known_secrets import SECRETS


@dataclass(frozen=True, slots=True)
class StackLink:
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    entries: Mapping[int, StudiedCall]
    incidents: Sequence[Fault]
    prepared: asyncio.Event
    """Until it is set, the entries may be missing or change, so a message that names one waits."""

    async def ask(self, message: object) -> Any:
        """Raises StackLost."""
        await self.send(message)
        return await self.receive()

    async def answer_with(self, work: Awaitable[object]) -> Any:
        """Send the result of some work, and return the next message.

        Raises StackLost at once if the link ends meanwhile, because a trial may take minutes.
        """
        working, receiving = asyncio.ensure_future(work), asyncio.create_task(self.receive())
        try:
            await asyncio.wait([working, receiving], return_when=asyncio.FIRST_COMPLETED)
            if working.done():
                await self.send(working.result())
            return await receiving
        finally:
            for task in (working, receiving):
                task.cancel()
            await asyncio.gather(working, receiving, return_exceptions=True)

    async def send(self, message: object) -> None:
        """Raises StackLost."""
        file = io.BytesIO()
        # The evidence may quote a token of this stack, which the other process must redact.
        _Pickler(file, self).dump((list(SECRETS.logins), message))
        try:
            self.writer.write(frame(file.getvalue()))
            await self.writer.drain()
        except OSError:
            raise StackLost from None

    async def receive(self) -> Any:
        """Raises StackLost."""
        try:
            data = await read_frame(self.reader)
        except OSError, EOFError:
            raise StackLost from None
        try:
            logins, message = _Unpickler(io.BytesIO(data), self).load()
        except _TooEarly:
            await self.prepared.wait()
            logins, message = _Unpickler(io.BytesIO(data), self).load()
        SECRETS.add_login(logins)
        return message


class _TooEarly(Exception):
    """A message names a call, and this stack is still watching for jobs."""


class _Pickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO, link: StackLink) -> None:
        super().__init__(file)
        self._incidents = {id(fault): index for index, fault in enumerate(link.incidents)}

    def persistent_id(self, obj: object) -> tuple[str, int] | None:
        if isinstance(obj, StudiedCall):
            return "entry", obj.position
        return ("incident", self._incidents[id(obj)]) if id(obj) in self._incidents else None

    def reducer_override(self, obj: object) -> Any:
        """Leave out the means to go on from a run, because only its evidence is of use."""
        if isinstance(obj, Stage):
            return Stage, (obj.start, obj.contents, {}, obj.sent, obj.fresh)
        if isinstance(obj, State):
            return State, (obj.contents, ())
        if isinstance(obj, Reply) and obj.request is not None:
            reply = replace(obj, request=partial(str, obj.request()))
            return Reply, tuple(getattr(reply, each.name) for each in fields(reply))
        return NotImplemented


class _Unpickler(pickle.Unpickler):
    def __init__(self, file: io.BytesIO, link: StackLink) -> None:
        super().__init__(file)
        self._link = link

    def persistent_load(self, pid: tuple[str, int]) -> object:
        kind, position = pid
        if kind == "incident":
            return self._link.incidents[position]
        if not self._link.prepared.is_set():
            raise _TooEarly
        return self._link.entries[position]
