"""A connection to one Kafka broker, on aiokafka's protocol layer.

aiokafka's producer resends a record after an error, and no setting prevents that. It also
follows the advertised listeners, which in a Compose file often name `localhost`.
"""

from dataclasses import dataclass
from typing import Any

from aiokafka.conn import AIOKafkaConnection
from aiokafka.errors import for_code
from aiokafka.protocol.api import Request, RequestStruct, Response
from aiokafka.protocol.metadata import MetadataRequest_v5, MetadataResponse_v5
from aiokafka.protocol.offset import OffsetRequest
from aiokafka.protocol.types import Array, Boolean, Int16, Int32, Schema, String

TOPIC = "planc"
EARLIEST, LATEST = -2, -1
CONSUMER, DEBUGGER = -1, -2
"""The replica ids of a request. A debugger also sees records that are not replicated yet."""
_UNKNOWN_TOPIC = 3
_FROM_LEADER = (0, 5, 78)
"""The codes of a leader's response. With 5 or 78, it does not know its high watermark yet."""
_PARTITION = Array(
    ("error_code", Int16),
    ("partition", Int32),
    ("leader", Int32),
    ("leader_epoch", Int32),
    ("replicas", Array(Int32)),
    ("isr", Array(Int32)),
    ("offline_replicas", Array(Int32)),
)
_TOPIC = Array(
    ("error_code", Int16),
    ("topic", String("utf-8")),
    ("is_internal", Boolean),
    ("partitions", _PARTITION),
)


class _MetadataResponse(Response):  # type: ignore[misc]
    """Version 7, which aiokafka lacks. Its epoch distinguishes a leader from a deposed one."""

    API_KEY, API_VERSION = 3, 7
    _earlier = MetadataResponse_v5.SCHEMA
    SCHEMA = Schema(*zip(_earlier.names, (*_earlier.fields[:-1], _TOPIC), strict=True))


class _MetadataStruct(RequestStruct):  # type: ignore[misc]
    API_KEY, API_VERSION = 3, 7
    RESPONSE_TYPE = _MetadataResponse
    SCHEMA = MetadataRequest_v5.SCHEMA


class _MetadataRequest(Request[_MetadataStruct]):  # type: ignore[misc]
    API_KEY = 3

    def build(self, request_struct_class: Any) -> Any:
        return request_struct_class([TOPIC], False)


@dataclass(frozen=True, slots=True)
class Metadata:
    """One broker's view of the cluster and of the topic's partition."""

    brokers: int
    exists: bool = False
    leader: int = -1
    epoch: int = -1
    replicas: int = 0
    in_sync: int = 0


class Connection:
    def __init__(self, address: str, port: int) -> None:
        self._address, self._port = address, port
        self._connection: Any = None

    @property
    def is_open(self) -> bool:
        return self._connection is not None and bool(self._connection.connected())

    async def open(self) -> None:
        if not self.is_open:
            await self.close()
            connection = AIOKafkaConnection(self._address, self._port, client_id="planc")
            await connection.connect()
            self._connection = connection

    async def send(self, request: Any, *, expect_response: bool = True) -> Any:
        try:
            return await self._connection.send(request, expect_response)
        except BaseException:
            # A broker responds in order, so an abandoned request would delay all later ones.
            await self.close()
            raise

    async def metadata(self) -> Metadata:
        await self.open()
        response = await self.send(_MetadataRequest())
        [(code, _, _, partitions)] = response.topics
        if code == _UNKNOWN_TOPIC:
            return Metadata(len(response.brokers))
        check(code)
        _, _, leader, epoch, replicas, in_sync, _ = min(partitions, key=lambda each: each[1])
        return Metadata(len(response.brokers), True, leader, epoch, len(replicas), len(in_sync))

    async def is_leader(self) -> bool:
        """Return whether this broker acts as the leader. The metadata does not give its own id."""
        return (await self._list_offset(CONSUMER, LATEST))[0] in _FROM_LEADER

    async def offset(self, replica: int, which: int) -> int:
        code, offset = await self._list_offset(replica, which)
        check(code)
        return offset

    async def _list_offset(self, replica: int, which: int) -> tuple[int, int]:
        response = await self.send(OffsetRequest(replica, 0, [(TOPIC, [(0, which)])]))
        [(_, [(_, code, _, offset, *_)])] = response.topics
        return code, offset

    async def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()


def check(code: int) -> None:
    """Raise the driver's exception for the error code of a response."""
    if code:
        raise for_code(code)()
