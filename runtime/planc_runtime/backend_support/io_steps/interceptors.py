"""The test process's ends of the channels to the interceptors of a world's nodes.

The interceptor of each incarnation connects to a socket in the scenario's directory.

    from it: node NAME          the first message
    to it:   watch N            what to report, and what must wait; it answers `watching N`
"""

import asyncio
import itertools
import os
import socket
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

from planc_host.system_calls.descriptors import short_socket_path
from planc_runtime.backend_support.io_steps.channel import Channel


@dataclass(eq=False)
class Interceptor:
    channel: Channel
    node: str = ""
    answers: dict[int, asyncio.Future[None]] = field(default_factory=dict)

    def send(self, **message: object) -> None:
        self.channel.send(**message)
        self._flush()

    def _flush(self) -> None:
        self.channel.flush()
        if self.channel.is_behind:
            asyncio.get_running_loop().call_later(0.001, self._flush)


class Watcher(Protocol):
    def instructions(self, node: str) -> Mapping[str, object]:
        """Return the fields of the message `watch`."""

    def handle(self, interceptor: Interceptor, message: dict[str, Any]) -> None:
        """Act on a message. The last one of each interceptor is `ended`."""


class Interceptors:
    def __init__(self, path: Path, watcher: Watcher) -> None:
        self._path = path.absolute()
        self._watcher = watcher
        self._loop = asyncio.get_running_loop()
        self._connected: list[Interceptor] = []
        self._numbers = itertools.count(1)
        self._listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with short_socket_path(str(self._path)) as address:
            self._listener.bind(address)
        os.chmod(self._path, 0o600)
        self._listener.listen(socket.SOMAXCONN)
        self._listener.setblocking(False)
        self._loop.add_reader(self._listener, self._accept)

    def settings(self, node: str) -> dict[str, str]:
        """Return what the interceptor of a node needs to connect."""
        return {"socket": str(self._path), "node": node}

    def close(self) -> None:
        self._loop.remove_reader(self._listener)
        self._listener.close()
        self._path.unlink(missing_ok=True)
        for interceptor in list(self._connected):
            self._end(interceptor)

    async def refresh(self, node: str | None = None) -> None:
        """Wait until a node, or all nodes, follow the current instructions."""
        if answers := self.instruct(node):
            await asyncio.wait(answers)

    def instruct(self, node: str | None = None) -> list[asyncio.Future[None]]:
        # An interceptor that has not introduced itself yet holds everything.
        known = [each for each in self._connected if each.node and node in (None, each.node)]
        return [self._instruct(each) for each in known]

    def read_all(self) -> None:
        """Handle the messages that have arrived, without waiting for the event loop."""
        for interceptor in list(self._connected):
            self._read(interceptor)

    def _instruct(self, interceptor: Interceptor) -> asyncio.Future[None]:
        number = next(self._numbers)
        answer = interceptor.answers[number] = self._loop.create_future()
        interceptor.send(watch=number, **self._watcher.instructions(interceptor.node))
        return answer

    def _accept(self) -> None:
        interceptor = Interceptor(Channel(self._listener.accept()[0]))
        self._connected.append(interceptor)
        self._loop.add_reader(interceptor.channel, self._read, interceptor)

    def _read(self, interceptor: Interceptor) -> None:
        messages = interceptor.channel.receive()
        if messages is None:
            self._end(interceptor)
        for message in messages or ():
            match message:
                case {"watching": number}:
                    interceptor.answers.pop(number).set_result(None)
                case {"node": node}:
                    interceptor.node = node
                    self._instruct(interceptor)
                case _:
                    self._watcher.handle(interceptor, message)

    def _end(self, interceptor: Interceptor) -> None:
        self._connected.remove(interceptor)
        self._loop.remove_reader(interceptor.channel)
        interceptor.channel.close()
        for answer in interceptor.answers.values():
            answer.set_result(None)
        self._watcher.handle(interceptor, {"ended": True})
