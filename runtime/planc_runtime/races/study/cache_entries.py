"""The entries in which Redis keeps the answer to a read, and the time at which they expire.

planc only watches Redis and asks it.
"""

import asyncio
import os
import re
from collections import defaultdict
from collections.abc import AsyncIterator, Iterable
from contextlib import AsyncExitStack, asynccontextmanager, closing, suppress
from dataclasses import dataclass, field
from math import inf
from typing import Any, NamedTuple

from planc_runtime.clients.credentials import of_launch
from planc_runtime.clients.redis.protocol import ErrorString, ReplyParser, encode_command
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.backend import ReportsListeners
from planc_runtime.races.record.attempts import CacheUse
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.stack.services import Services
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.serial_runs import Runner
from planc_vocabulary.products import REDIS

_TIMEOUT, _CHUNK = 5.0, 1 << 16
_FETCHES = frozenset({"GET", "MGET", "HGET", "HMGET", "HGETALL", "LRANGE", "SMEMBERS", "EXISTS"})
_DATABASE = re.compile(r"\[(\d+) ")
_WORD = re.compile(r'"((?:[^"\\]|\\.)*)"')
_NO_KEY, _NO_EXPIRY = -2, -1


class _Key(NamedTuple):
    machine: str
    database: str
    name: bytes


@dataclass(slots=True)
class CacheEntries:
    runner: Runner
    services: Services
    _other_keys: dict[StudiedCall, set[_Key]] = field(default_factory=dict)
    """The reads whose answers Redis keeps, each with its keys that have no answer, as a session."""

    async def learn(self, stage: Stage, reads: Iterable[StudiedCall]) -> None:
        """Call this after a write. The first read then stores an entry, and the second uses it."""
        for read in (each for each in reads if each not in self._other_keys):
            if not (first := await self._keys_of(stage, read)):
                continue
            second = await self._keys_of(stage, read)
            stored = {key for key, use in first.items() if not use.is_only_fetched}
            entries = {key for key in stored & second.keys() if second[key].is_only_fetched}
            # A key that only the first read uses may be a further cache behind this one.
            if entries and first.keys() <= second.keys():
                self._other_keys[read] = second.keys() - entries

    async def uses_of(self, stage: Stage, read: StudiedCall) -> list[CacheUse]:
        """Send a cached read, and return how it uses its entries."""
        if (other_keys := self._other_keys.get(read)) is None:
            return []
        uses = await self._keys_of(stage, read)
        return [use for key, use in uses.items() if key not in other_keys]

    async def _keys_of(self, stage: Stage, read: StudiedCall) -> dict[_Key, CacheUse]:
        """Send a read, and return the keys that it names. Any refusal of Redis leaves none."""
        if not (servers := list(filter(self._is_redis, self.services.topology.nodes()))):
            return {}
        with suppress(OSError, ValueError):
            async with AsyncExitStack() as stack:
                monitors = [await stack.enter_async_context(_connected(e)) for e in servers]
                for monitor in monitors:
                    await monitor.ask("MONITOR")
                await self.runner.sender.send(stage.call_of(read))
                keys: dict[_Key, CacheUse] = {}
                for node, monitor in zip(servers, monitors, strict=True):
                    keys |= await _monitored_keys(node, monitor)
                return keys
        return {}

    def _is_redis(self, node: ClusterNode) -> bool:
        world = self.services.topology.world
        if node.external or not node.running or node.machine not in self.services.stores:
            return False
        if node.placement.ports:
            return REDIS.port in node.placement.ports.values()
        open_ports = world.listeners(node.machine) if isinstance(world, ReportsListeners) else ()
        return any(each.endswith(f":{REDIS.port}") for each in open_ports)


@dataclass(slots=True)
class _Connection:
    """Its methods raise OSError or ValueError."""

    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    _parser: ReplyParser = field(default_factory=ReplyParser)
    _replies: list[Any] = field(default_factory=list)

    async def ask(self, *words: str | bytes) -> Any:
        self.writer.write(encode_command(words))
        return await self.next_reply()

    async def next_reply(self) -> Any:
        while not self._replies:
            async with asyncio.timeout(_TIMEOUT):
                data = await self.reader.read(_CHUNK)
            if not data:
                raise ConnectionResetError
            self._replies += self._parser.values(data)
        if isinstance(reply := self._replies.pop(0), ErrorString):
            raise ValueError(reply)
        return reply


@asynccontextmanager
async def _connected(node: ClusterNode) -> AsyncIterator[_Connection]:
    async with asyncio.timeout(_TIMEOUT):
        connection = _Connection(*await asyncio.open_connection(node.placement.address, REDIS.port))
    with closing(connection.writer):
        if node.launch and (password := of_launch(REDIS, node.launch).password):
            await connection.ask("AUTH", password)
        yield connection


async def _monitored_keys(node: ClusterNode, monitor: _Connection) -> dict[_Key, CacheUse]:
    commands, end = defaultdict[_Key, set[str]](set), os.urandom(8).hex()
    async with _connected(node) as connection:
        await connection.ask("ECHO", end)
        while end not in (line := await monitor.next_reply()):
            if (database := _DATABASE.search(line)) and (words := _WORD.findall(line)):
                # Any argument may be a key, and Redis knows which ones are.
                for word in words[1:]:
                    name = word.encode("ascii").decode("unicode_escape").encode("latin-1")
                    commands[_Key(node.machine, database[1], name)].add(words[0].upper())
        keys = {}
        for key, names in commands.items():
            await connection.ask("SELECT", key.database)
            if (left := await connection.ask("PTTL", key.name)) != _NO_KEY:
                keys[key] = CacheUse(names <= _FETCHES, inf if left == _NO_EXPIRY else left / 1000)
        return keys
