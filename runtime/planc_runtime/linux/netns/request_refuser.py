"""Filter of the switch that answers HTTP requests with an error, in place of their server."""

from dataclasses import dataclass
from typing import NamedTuple

from planc_runtime.backend_support.refused_requests import Refusals, RefusedRequest
from planc_runtime.linux.netns.tcp_segments import ACK, FIN, SYN, Segment, segment_of


class Frames(NamedTuple):
    to_server: list[bytes]
    to_client: list[bytes]


@dataclass(slots=True)
class _Connection:
    request: RefusedRequest
    expected: int
    """The sequence number of the client's next byte."""
    own: int
    """That of the server's next byte."""


class RequestRefuser:
    """The filter of one fault for the frames from one host to another."""

    def __init__(self, share: float, status: int, only: int | None, seed: str) -> None:
        self.refusals = Refusals(share, status, seed)
        self._only = only
        self._refused: dict[tuple[int, int], _Connection] = {}
        self._passed: dict[tuple[int, int], int] = {}
        """The end of the data that each connection has delivered. A retransmission of that data
        must pass too, because its request may have taken effect."""

    def carry(self, frame: bytes) -> Frames:
        segment = segment_of(frame)
        if segment is None or self._only not in (None, segment.ports[1]):
            return Frames([frame], [])
        ports = segment.ports
        if segment.flags & SYN:
            self._refused.pop(ports, None)
            self._passed.pop(ports, None)
        elif ports in self._refused:
            return Frames([], self._answers(segment))
        elif (
            segment.size > 0 and segment.offset_from(self._passed.get(ports, segment.sequence)) >= 0
        ):
            if request := self.refusals.choose(segment.data):
                self._refused[ports] = _Connection(request, segment.sequence, segment.acknowledged)
                return Frames([segment.as_reset()], self._answers(segment))
            self._passed[ports] = segment.sequence + segment.size
        return Frames([frame], [])

    def _answers(self, segment: Segment) -> list[bytes]:
        """The response acknowledges the request's end, so the client asks again if it is lost."""
        if segment.size <= 0:
            return []
        connection = self._refused[segment.ports]
        if 0 <= (known := -segment.offset_from(connection.expected)) < segment.size:
            connection.request.receive(segment.data[known:])
            connection.expected += segment.size - known
        if not connection.request.is_complete:
            return [segment.answer(connection.own, connection.expected, ACK)]
        response = self.refusals.response
        return [segment.answer(connection.own, connection.expected, ACK | FIN, response)]
