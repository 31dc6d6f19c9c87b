"""Client of a Kafka topic. Each instance talks to one broker, and sends a record at most once."""

import asyncio
import json
from typing import Any

from aiokafka.errors import for_code
from aiokafka.producer.message_accumulator import BatchBuilder
from aiokafka.protocol.admin import CreateTopicsRequest
from aiokafka.protocol.fetch import FetchRequest
from aiokafka.protocol.produce import ProduceRequest
from aiokafka.record import MemoryRecords

from planc_libraries.async_connections import before_request
from planc_libraries.kafka_connection import (
    CONSUMER,
    DEBUGGER,
    EARLIEST,
    LATEST,
    TOPIC,
    Connection,
    check,
)
from planc_libraries.message_encoding import decode, encode
from planc_runtime.clients.python import Refused

NOT_APPENDED = (10, 18, 19, 21, 29, 87)
"""The errors that precede the append: a record or batch that is too large, too few replicas,
invalid `acks`, no authorization and an invalid record. A leader that is deposed while it waits for
its followers responds with NOT_LEADER_OR_FOLLOWER, so that outcome is unknown."""
_TOPIC_EXISTS = 36
_TIMEOUT_MS = 30_000
_BATCH_BYTES = 1 << 22


class Topic:
    def __init__(self, endpoint: Any) -> None:
        self._params = endpoint.params
        self._connection = Connection(endpoint.ip, endpoint.port)
        acks = str(self._params.get("acks", "all"))
        if acks not in ("all", "-1", "0", "1"):
            raise ValueError(f'`acks` is {acks}, but it must be "all", 1 or 0')
        self._acks = -1 if acks == "all" else int(acks)
        self._is_leader = False

    async def create(self) -> bool:
        """Create the topic, unless it exists. It has at most as many replicas as brokers run."""
        metadata = await before_request(self._connection.metadata())
        if not metadata.exists:
            await self._create(metadata.brokers)
        while not (metadata.exists and metadata.leader >= 0):
            await asyncio.sleep(0.05)
            metadata = await self._connection.metadata()
        return True

    async def add(self, element: Any) -> None:
        batch = BatchBuilder(_BATCH_BYTES, 0)
        batch.append(timestamp=None, key=None, value=encode(element))
        request = ProduceRequest(None, self._acks, _TIMEOUT_MS, [(TOPIC, [(0, batch._build())])])
        await before_request(self._find_leader())
        response = await self._connection.send(request, expect_response=self._acks != 0)
        if self._acks != 0:
            [(_, [(_, code, *_)])] = response.topics
            if code in NOT_APPENDED:
                raise Refused(for_code(code).message)
            check(code)

    async def read(self) -> list[Any]:
        """Return the leader's records in order.

        A consumer sees only replicated records. The read waits for the others, because they would
        seem to be lost.
        """
        self._is_leader = False
        await before_request(self._find_leader())
        offset = await self._connection.offset(CONSUMER, EARLIEST)
        end = await self._connection.offset(DEBUGGER, LATEST)
        found: list[Any] = []
        while offset < end:
            request = FetchRequest(500, 1, _BATCH_BYTES, 0, [(TOPIC, [(0, offset, _BATCH_BYTES)])])
            [(_, [(_, code, *_, data)])] = (await self._connection.send(request)).topics
            check(code)
            records = MemoryRecords(data)
            while records.has_next():
                batch = records.next_batch()
                if not batch.is_control_batch:
                    found += [decode(each.value) for each in batch if each.offset >= offset]
                offset = batch.next_offset
        return found

    async def close(self) -> None:
        await self._connection.close()

    async def _find_leader(self) -> None:
        """Raise unless the broker was the leader at the previous request, or is the leader now."""
        if self._is_leader and self._connection.is_open:
            return
        self._is_leader = False
        if not (await self._connection.metadata()).exists:
            # As with automatic creation, a topic that was lost comes back empty.
            await self.create()
        self._is_leader = await self._connection.is_leader()
        if not self._is_leader:
            raise ConnectionRefusedError("not the leader")

    async def _create(self, brokers: int) -> None:
        params = self._params
        replicas = min(int(params.get("replication_factor", 3)), brokers)
        settings = {
            "min.insync.replicas": min(int(params.get("min_insync_replicas", 2)), replicas),
            "unclean.leader.election.enable": bool(params.get("unclean_leader_election")),
            **({"flush.messages": 1} if params.get("fsync") else {}),
        }
        configs = [(name, json.dumps(value)) for name, value in settings.items()]
        request = CreateTopicsRequest([(TOPIC, 1, replicas, [], configs)], _TIMEOUT_MS, False)
        [(_, code, message)] = (await self._connection.send(request)).topic_errors
        if code not in (0, _TOPIC_EXISTS):
            raise Refused(message or for_code(code).message)
