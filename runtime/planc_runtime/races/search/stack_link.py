"""The connection between the processes of two stacks, which run the same block.

The socket is in a folder that only this user can enter.
"""

import asyncio
import pickle
from collections.abc import Awaitable
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.interfaces.frames import frame, read_frame
from planc_runtime.races.search.division import StackLost
from planc_runtime.results.known_secrets import SECRETS


@dataclass(frozen=True, slots=True)
class StackLink:
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    _sent_secrets: set[str] = field(default_factory=set)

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
        try:
            self.post(message)
            await self.writer.drain()
        except OSError:
            raise StackLost from None

    def post(self, message: object) -> None:
        """Send a message without waiting for it to leave."""
        # A record may have a token of this stack, which the other process must mask.
        secrets = SECRETS.of_scenario - self._sent_secrets
        self._sent_secrets.update(secrets)
        self.writer.write(frame(pickle.dumps((list(SECRETS.logins), secrets, message))))

    async def receive(self) -> Any:
        """Raises StackLost."""
        try:
            data = await read_frame(self.reader)
        except OSError, EOFError:
            raise StackLost from None
        logins, secrets, message = pickle.loads(data)
        SECRETS.add_login(logins)
        SECRETS.add_issued(secrets)
        return message
