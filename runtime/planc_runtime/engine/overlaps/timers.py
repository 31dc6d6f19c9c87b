"""Recognition of the tables that a timer changes. A longer run has more of its ticks."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterable

from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.stages import Entry

_POLL = 0.25
LONGEST_PERIOD = 10.5
"""Seconds. A slower timer rarely fires both in a trial and in its confirmation."""


async def ticking(observer: Observer, tables: frozenset[str], seconds: float) -> frozenset[str]:
    """Return those that change in two pauses in a row. The first may still get a last job."""
    for _ in range(2):
        if tables:
            tables &= await _changed_in_pause(observer, seconds)
    return tables


async def _changed_in_pause(observer: Observer, seconds: float) -> set[str]:
    """One timer may delete what another has added, so the ends of the pause can look alike."""
    contents, sent, changed = await observer.read(), observer.effects.count(), set[str]()
    end = observer.now() + seconds
    while observer.now() < end:
        await asyncio.sleep(_POLL)
        earlier, contents = contents, await observer.read()
        changed |= observer.changed(earlier, contents, sent)
    return changed


def ignore_ticks(observer: Observer, tables: Collection[str], entries: Iterable[Entry]) -> None:
    """Stop comparing and awaiting some tables, even if a tick happened to follow a call."""
    observer.relevance.timed.update(tables)
    for entry in entries:
        own = entry.late.tables.difference(tables)
        entry.late = LateWork(own, entry.late.seconds if own else 0.0)
