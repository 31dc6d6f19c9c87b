"""Gate that tells a deliberate defect whether the condition to which it is restricted holds."""

import asyncio
from collections.abc import AsyncIterator, Hashable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import REFUSED, SERVED
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.run_interface import Run
from planc_vocabulary.controls.catalog import READS
from planc_vocabulary.controls.conditions import OVERLAP, RESTART, RETRY, SOMETIMES

PERIOD = 5
"""`sometimes` holds on one occasion out of this many."""
ANSWERS = SERVED | REFUSED
"""The replies after which a client has no reason to try again."""
_TURNS = 3
"""Turns of the event loop in which requests that were due at the same instant all begin."""


@dataclass(slots=True)
class _Flight:
    """The requests of one client that are under way: a single one, or a flow and its step."""

    requests: list[InterceptedRequest] = field(default_factory=list)
    overlapped: bool = False


class ConditionGate:
    def __init__(self, condition: str, run: Run) -> None:
        self._condition = condition
        self._run = run
        self._flights: dict[Hashable, _Flight] = {}
        self._occasions = 0
        self._subscribed_to: dict[int, str] = {}
        self._resumed: set[int] = set()
        self.has_held = not condition

    def holds(self, request: InterceptedRequest, reply: Reply | None) -> bool:
        """Return whether the defect may act. `reply` is None before the request is sent."""
        if self._condition == OVERLAP:
            return self._noted(self._flights[asyncio.current_task()].overlapped)
        if self._condition == RESTART:
            return self._noted(reply is not None and self._was_restarted(reply.display_node))
        if self._condition == RETRY:
            return self._noted(request.session.get((RETRY, request.name), False))
        if self._condition == SOMETIMES:
            self._occasions += 1
            return self._noted(self._occasions % PERIOD == 0)
        return True

    def holds_for_delivery(self, subscriber: int) -> bool:
        if self._condition == RESTART:
            return self._noted(self._was_restarted(self._subscribed_to.get(subscriber)))
        if self._condition == RETRY:
            is_first = subscriber in self._resumed
            self._resumed.discard(subscriber)
            return self._noted(is_first)
        return not self._condition

    def connected(self, subscriber: int, node: str) -> None:
        if subscriber in self._subscribed_to:
            self._resumed.add(subscriber)
        self._subscribed_to[subscriber] = node

    def answered(self, request: InterceptedRequest, reply: Reply) -> None:
        request.session[RETRY, request.name] = reply.reply_class not in ANSWERS

    @asynccontextmanager
    async def in_flight(self, request: InterceptedRequest) -> AsyncIterator[None]:
        """Track a request. A flow and its steps run in one task, and do not overlap each other."""
        if self._condition != OVERLAP:
            yield
            return
        task = asyncio.current_task()
        own = self._flights.setdefault(task, _Flight())
        own.requests.append(request)
        for other in self._flights.values():
            if other is not own and any(_conflict(request, each) for each in other.requests):
                own.overlapped = other.overlapped = True
        try:
            # A delay would create overlaps that the load does not produce, so no time passes here.
            for _ in range(_TURNS):
                await asyncio.sleep(0)
            yield
        finally:
            own.requests.pop()
            if not own.requests:
                del self._flights[task]

    def _was_restarted(self, name: str | None) -> bool:
        return any(node.display_name == name and node.starts > 1 for node in self._run.nodes())

    def _noted(self, holds: bool) -> bool:
        self.has_held |= holds
        return holds


def _conflict(one: InterceptedRequest, other: InterceptedRequest) -> bool:
    """Return whether two requests race. One without a key may concern any key."""
    if one.verb in READS and other.verb in READS:
        return False
    if not (one.origin.from_plan and other.origin.from_plan):
        return False
    return not one.keys or not other.keys or not one.keys.isdisjoint(other.keys)
