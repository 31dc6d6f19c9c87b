"""Bounded log of the network messages between simulated nodes.

A message is a datagram, or the data that a program writes to one connection at one instant. Traffic
of clients and of the observer is omitted; the history records client requests.

Segments that a partition stalls are logged as lost, and logged again when they are retransmitted.

Only the end of a run tells which messages matter, because a check of the history can find a failure
long after it happened. Until then, the earlier messages are held in compressed blocks.
"""

import pickle
import zlib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, fields
from operator import attrgetter
from typing import Any

lazy from planc_runtime.backends.sim.networking.network_link import Link
lazy from planc_runtime.interfaces.message_selection import Focus, nearest
lazy from planc_runtime.interfaces.message_summary import summarize_message

MAX_MESSAGES = 10_000
"""Maximum number of messages that are stored per scenario."""
MAX_HELD_BYTES = 32 * 1024 * 1024
"""Maximum size of the compressed blocks. The earliest stay, because the first failure matters."""
_BLOCK = 250
"""Number of messages that are compressed, and later stored or left out, together."""
_MAX_PREFIX = 512
"""Number of leading bytes that are kept of each message."""


@dataclass(slots=True)
class Message:
    sent: float
    arrived: float | None
    """None if the message was lost."""
    source: str
    target: str
    beginning: bytes
    size: int
    about: str = ""
    """A description for a message without content."""

    def add(self, data: bytes, arrived: float | None) -> None:
        """Append data that was written at the same instant."""
        self.beginning += data[: max(0, _MAX_PREFIX - len(self.beginning))]
        self.size += len(data)
        self.arrived = arrived

    def as_json(self) -> dict[str, Any]:
        return {
            "t": round(self.sent, 6),
            "arrived": None if self.arrived is None else round(self.arrived, 6),
            "from": self.source,
            "to": self.target,
            "size": self.size,
            "text": self.about or summarize_message(self.beginning),
        }


_FIELDS = attrgetter(*(each.name for each in fields(Message)))
_SENT = attrgetter("sent")


@dataclass(frozen=True, slots=True)
class _Block:
    first: int
    """The number of messages before it."""
    start: float
    packed: bytes

    @classmethod
    def of(cls, first: int, messages: Sequence[Message]) -> _Block:
        packed = zlib.compress(pickle.dumps(list(map(_FIELDS, messages))), 1)
        return cls(first, min(map(_SENT, messages)), packed)

    def messages(self) -> list[Message]:
        return [Message(*each) for each in pickle.loads(zlib.decompress(self.packed))]


class MessageLog:
    def __init__(self) -> None:
        self.nodes: set[str] = set()
        """The hosts between which messages are logged."""
        self.total = 0
        self._messages: list[Message] = []
        """The latest messages, which can still grow or be lost."""
        self._earlier: list[_Block] = []
        self._held_bytes = 0

    def between_nodes(self, link: Link) -> bool:
        """Return whether a link's traffic is logged. A node's loopback traffic is not."""
        nodes = self.nodes
        return link.source in nodes and link.target in nodes and link.source != link.target

    def note(
        self, link: Link, sent: float, arrived: float | None, data: bytes, about: str = ""
    ) -> Message:
        """Log a message."""
        found = Message(
            sent, arrived, link.source, link.target, data[:_MAX_PREFIX], len(data), about
        )
        self._messages.append(found)
        self.total += 1
        if self.total % _BLOCK == 0 and self.total > MAX_MESSAGES:
            self._compress_oldest()
        return found

    def _compress_oldest(self) -> None:
        if self._held_bytes < MAX_HELD_BYTES:
            block = _Block.of(self.total - len(self._messages), self._messages[:_BLOCK])
            self._earlier.append(block)
            self._held_bytes += len(block.packed)
        del self._messages[:_BLOCK]

    def cut_off(self, links: Collection[tuple[str, str]], now: float) -> None:
        """Mark the messages that are in flight on these links as lost."""
        for message in self._messages:
            in_flight = message.arrived is not None and message.arrived > now
            if in_flight and (message.source, message.target) in links:
                message.arrived = None

    def since(self, time: float) -> list[Message]:
        """Return the messages that were sent at or after a time. Any thread may call this."""
        return [message for message in list(self._messages) if message.sent >= time]

    def rows(self, focus: Focus) -> Iterator[dict[str, Any]]:
        """See `RecordsMessages`."""
        kept: list[Message] = []
        omitted: dict[int, int] = {}
        end = 0
        for block in self._blocks_near(focus):
            messages = sorted(block.messages(), key=_SENT)
            if block.first > end:
                omitted[id(messages[0])] = block.first - end
            end = block.first + len(messages)
            kept += messages
        for message in sorted(kept, key=_SENT):
            gap = {"omitted": omitted[id(message)]} if id(message) in omitted else {}
            yield message.as_json() | gap

    def _blocks_near(self, focus: Focus) -> list[_Block]:
        latest, first = self._messages, self.total - len(self._messages)
        starts = range(0, len(latest), _BLOCK)
        blocks = self._earlier + [_Block.of(first + at, latest[at : at + _BLOCK]) for at in starts]
        if self.total <= MAX_MESSAGES:
            return blocks
        # The last block always stays, because a gap is noted in the message that follows it.
        places = nearest([each.start for each in blocks[:-1]], focus, MAX_MESSAGES // _BLOCK - 1)
        return [*(blocks[at] for at in places), blocks[-1]]
