"""A key-value store with a change feed, served by grpclib. It keeps its changes in a file."""

from __future__ import annotations

import asyncio
import json
import os
import time
from pathlib import Path
from typing import Any

from google.protobuf import descriptor_pb2, message_factory, timestamp_pb2
from grpclib import GRPCError, Status
from grpclib.const import Cardinality, Handler
from grpclib.health.service import Health
from grpclib.server import Server

_FILES = descriptor_pb2.FileDescriptorSet.FromString(
    Path(__file__).with_name("store.binpb").read_bytes()
).file
_TIMESTAMP = descriptor_pb2.FileDescriptorProto.FromString(timestamp_pb2.DESCRIPTOR.serialized_pb)
_TYPES = message_factory.GetMessages([_TIMESTAMP, *_FILES])
Key, Entry, PutRequest, WatchRequest = (
    _TYPES[f"example.store.{name}"] for name in ("Key", "Entry", "PutRequest", "WatchRequest")
)


class Store:
    def __init__(self, journal: Path, planted: frozenset[str]) -> None:
        self._planted = planted
        self._changes: list[Any] = []
        self._latest: dict[str, Any] = {}
        self._changed = asyncio.Event()
        journal.touch()
        for line in journal.read_text().splitlines():
            self._apply(*json.loads(line))
        self._journal = journal.open("a")

    def __mapping__(self) -> dict[str, Handler]:
        unary, stream = Cardinality.UNARY_UNARY, Cardinality.UNARY_STREAM
        return {
            "/example.store.Store/Get": Handler(self.get, unary, Key, Entry),
            "/example.store.Store/Put": Handler(self.put, unary, PutRequest, Entry),
            "/example.store.Store/Watch": Handler(self.watch, stream, WatchRequest, Entry),
        }

    async def get(self, stream: Any) -> None:
        request = await stream.recv_message()
        if request.key not in self._latest:
            raise GRPCError(Status.NOT_FOUND, "the key has no value")
        await stream.send_message(self._latest[request.key])

    async def put(self, stream: Any) -> None:
        request = await stream.recv_message()
        if request.HasField("expected"):
            if self._latest.get(request.key, Entry()).value != request.expected:
                raise GRPCError(Status.FAILED_PRECONDITION, "the value differs")
            if "racy_compare" in self._planted:
                await asyncio.sleep(0.05)
        change = (request.key, request.value.hex(), time.time_ns())
        if "no_journal" not in self._planted:
            self._journal.write(json.dumps(change) + "\n")
            self._journal.flush()
            os.fsync(self._journal.fileno())
        await stream.send_message(self._apply(*change))

    async def watch(self, stream: Any) -> None:
        request = await stream.recv_message()
        position = len(self._changes) if "no_replay" in self._planted else request.after
        await stream.send_initial_metadata()
        while True:
            while position >= len(self._changes):
                await self._changed.wait()
            position += 1
            if (entry := self._changes[position - 1]).key == request.key:
                await stream.send_message(entry)

    def _apply(self, key: str, value: str, nanoseconds: int) -> Any:
        entry = Entry(key=key, value=bytes.fromhex(value), revision=len(self._changes) + 1)
        entry.written.FromNanoseconds(nanoseconds)
        self._changes.append(entry)
        self._latest[key] = entry
        self._changed.set()
        self._changed = asyncio.Event()
        return entry


async def main(node: Any) -> None:
    server = Server([Store(Path(node.data, "journal"), frozenset(node.planted)), Health()])
    await server.start(node.ip, node.ports["rpc"])
    await server.wait_closed()
