"""Volleys: operations that are sent just before a scheduled fault, so that it interrupts them.

A fast service under an even load is idle nearly all the time. A crash would then never fall between
two steps of an operation, and a lost connection would never cause a retry.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from planc_vocabulary.faults import INTERRUPTING

_SIZE = 8
_GAP = 0.9
"""Seconds between volleys, except before an interrupting fault. A plan may poll with calls."""
_LONGEST_LEAD = 0.25
"""Seconds before a fault at which a volley may begin."""
_HEAD_STARTS = (1.6, 2.2, 1.25, 4.0)
"""The leads of the operations that are answered in time, in usual durations. The fault then meets
the work that follows a response, such as a job or a relay, at several stages too.
"""
_AHEAD = 0.1
"""The seconds of its load that they may amount to. More would leave a backlog that the plan does
not wait for.
"""


@dataclass(frozen=True, slots=True)
class VolleySource:
    """A running load that can send volleys."""

    clients: int
    duration: Callable[[], float]
    """Returns the usual seconds of the operations that it would send, or 0 if none is known."""
    send_one: Callable[[], None]
    send_ahead: Callable[[], None] | None = None
    """Sends an operation that should end before the fault."""
    rate: float = 0.0
    """Its operations per second."""


@dataclass(slots=True)
class Volleys:
    """The running loads of a scenario, as its faults see them."""

    kinds: frozenset[str]
    """The kinds of faults and steps before which a volley is sent."""
    _due: list[float] = field(default_factory=list)
    """The times of the recent and the coming volleys."""
    _sources: list[VolleySource] = field(default_factory=list)
    imminent: int = 0
    """The number of faults that are about to come."""

    @contextmanager
    def sent_by(self, source: VolleySource) -> Iterator[None]:
        self._sources.append(source)
        try:
            yield
        finally:
            self._sources.remove(source)

    async def approach(self, seconds: float, kinds: set[str]) -> None:
        """Wait for a fault's time, at which each operation of a volley is at another stage."""
        loop = asyncio.get_running_loop()
        due = loop.time() + seconds
        is_frequent = INTERRUPTING.isdisjoint(kinds) and any(abs(due - t) < _GAP for t in self._due)
        if is_frequent or self.kinds.isdisjoint(kinds):
            await asyncio.sleep(seconds)
            return
        self._due = [due, *(each for each in self._due if each > loop.time() - _GAP)]
        await asyncio.sleep(max(0.0, seconds - _LONGEST_LEAD))
        timers = []
        for source in self._sources:
            lead, size = min(source.duration(), due - loop.time()), min(source.clients, _SIZE)
            times = [due - lead * (place + 0.5) / size for place in range(size if lead > 0 else 0)]
            timers += [loop.call_at(each, source.send_one) for each in times]
            if source.send_ahead is not None and lead > 0:
                starts = _HEAD_STARTS[: int(source.rate * _AHEAD)]
                ahead = [at for each in starts if (at := due - lead * each) >= loop.time()]
                timers += [loop.call_at(each, source.send_ahead) for each in ahead]
        self.imminent += 1
        try:
            await asyncio.sleep(max(0.0, due - loop.time()))
        finally:
            self.imminent -= 1
            for timer in timers:
                timer.cancel()
