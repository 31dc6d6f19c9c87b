"""Cost of the messages that subscribers receive, which the budget of a run limits.

A delivery costs a node one event, but planc parses, records and checks it, which takes far longer.
Deliveries that the load explains are free, so that fan-out and the replay of a backlog are never
charged, however many subscribers there are.
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

_FREE_PER_REQUEST = 2
"""Each connection may carry this many messages for each request of the run so far."""
_NEW_MESSAGE = 0.2
"""The cost of a message that does not repeat an earlier one. It may be data from before the run."""
_SHOWN = 60
"""The number of characters of a message that a verdict shows."""
_REFRESH_EVERY = 100
"""The number of charged deliveries between two counts of the requests, which visit all links."""


@dataclass(slots=True)
class _Connection:
    deliveries: int = 0
    charged: set[int] = field(default_factory=set)
    """The hashes of the messages that were not free."""


class DeliveryCosts:
    def __init__(self, count_requests: Callable[[], float]) -> None:
        self._count_requests = count_requests
        self._connections: defaultdict[int, _Connection] = defaultdict(_Connection)
        self._free = 0.0
        self._until_refresh = 0
        self.total = 0
        self.latest = ""
        """The node and the text of the latest message that was not free."""

    @property
    def subscribers(self) -> int:
        return len(self._connections)

    def connect(self, subscriber: int) -> None:
        self._connections[subscriber] = _Connection()

    def record(self, subscriber: int, node: str, message: Any) -> float:
        """Count a delivery and return its cost, which is 1 for a repeated message."""
        connection = self._connections[subscriber]
        connection.deliveries += 1
        self.total += 1
        if connection.deliveries > self._free:
            if not self._until_refresh:
                self._free = _FREE_PER_REQUEST * self._count_requests()
            self._until_refresh = (self._until_refresh - 1) % _REFRESH_EVERY
        if connection.deliveries <= self._free:
            return 0.0
        text = str(message)
        self.latest = f"{node} -> subscriber {subscriber}  {text[:_SHOWN]!r}"
        if hash(text) in connection.charged:
            return 1.0
        connection.charged.add(hash(text))
        return _NEW_MESSAGE
