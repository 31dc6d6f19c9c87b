"""Bounded log of the most recent network messages between simulated nodes.

A message is a datagram, or the data that a program writes to one connection at one instant. Traffic
of clients and of the observer is omitted; the history records client requests.

Segments that a partition stalls are logged as lost, and logged again when they are retransmitted.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from operator import attrgetter
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from planc_runtime.backends.sim.network_link import Link

MAX_MESSAGES = 10_000
"""Maximum number of messages that are kept per scenario."""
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
        from planc_runtime.interfaces.message_summary import summarize_message

        return {
            "t": round(self.sent, 6),
            "arrived": None if self.arrived is None else round(self.arrived, 6),
            "from": self.source,
            "to": self.target,
            "size": self.size,
            "text": self.about or summarize_message(self.beginning),
        }


class MessageLog:
    def __init__(self) -> None:
        self.nodes: set[str] = set()
        """The hosts between which messages are logged."""
        self.total = 0
        self._messages: deque[Message] = deque(maxlen=MAX_MESSAGES)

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
        return found

    def cut_off(self, links: Collection[tuple[str, str]], now: float) -> None:
        """Mark the messages that are in flight on these links as lost."""
        for message in self._messages:
            in_flight = message.arrived is not None and message.arrived > now
            if in_flight and (message.source, message.target) in links:
                message.arrived = None

    def since(self, time: float) -> list[Message]:
        """Return the messages that were sent at or after a time. Any thread may call this."""
        return [message for message in list(self._messages) if message.sent >= time]

    def rows(self) -> Iterator[dict[str, Any]]:
        """Yield the messages in the order in which they were sent."""
        for message in sorted(self._messages, key=attrgetter("sent")):
            yield message.as_json()
