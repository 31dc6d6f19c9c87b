"""Who said what to whom: the messages between the nodes of a scenario, the newest of them.

A message is what a program writes at one instant to one connection, or a datagram. Clients and the
observer are left out: what they ask stands in the history.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from planc_runtime.interfaces.message_summary import summarize_message

if TYPE_CHECKING:
    from planc_runtime.backends.sim.link import Link

KEPT = 10_000
"""Messages of one scenario."""
_BEGINNING = 512
"""Bytes of a message that are kept for its text."""


@dataclass(slots=True)
class Message:
    sent: float
    arrived: float | None
    """None where it was lost."""
    source: str
    target: str
    beginning: bytes
    size: int
    about: str = ""
    """What it is where it has no content."""

    def add(self, data: bytes, arrived: float | None) -> None:
        """Take more that was written at the same instant."""
        self.beginning += data[: max(0, _BEGINNING - len(self.beginning))]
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


class Messages:
    def __init__(self) -> None:
        self.nodes: set[str] = set()
        """Between whom messages are kept."""
        self.total = 0
        self._kept: deque[Message] = deque(maxlen=KEPT)

    def between_nodes(self, link: Link) -> bool:
        """Say whether what goes over a link is kept: not what a node tells itself."""
        nodes = self.nodes
        return link.source in nodes and link.target in nodes and link.source != link.target

    def note(
        self, link: Link, sent: float, arrived: float | None, data: bytes, about: str = ""
    ) -> Message:
        """Keep a message."""
        found = Message(
            sent, arrived, link.source, link.target, data[:_BEGINNING], len(data), about
        )
        self._kept.append(found)
        self.total += 1
        return found

    def cut_off(self, links: Collection[tuple[str, str]], now: float) -> None:
        """Note that what was on its way over these links is lost."""
        for message in self._kept:
            on_its_way = message.arrived is not None and message.arrived > now
            if on_its_way and (message.source, message.target) in links:
                message.arrived = None

    def rows(self) -> Iterator[dict[str, Any]]:
        """Yield them in the order in which they were sent."""
        for message in sorted(self._kept, key=lambda each: each.sent):
            yield message.as_json()
