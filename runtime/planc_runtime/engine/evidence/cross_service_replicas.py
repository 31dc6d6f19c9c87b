"""Extension of an invariant across services to each node of a cluster that its calls name.

The call as written decides whether the source can be read. Each node gets a check of its own, which
can only add a violation, so a follower that refuses or hangs does not disturb the others.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import replace
from typing import Any

from planc_runtime.engine.calls.replica_finder import ReplicaFinder
from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.engine.record.claims import AcrossServices, Polled
from planc_runtime.plan.cross_service import Agrees, Appears

Check = Callable[[Appears | Agrees, SourceReader, str], Coroutine[Any, Any, Polled]]
"""Its last argument is the node that is checked, or "" for the calls as written."""

_RETRY_TIME = 0.5
"""Seconds after the main check in which a node that has failed a read may still answer."""


async def with_replicas(
    wanted: Appears | Agrees,
    check: Check,
    reader: SourceReader,
    finder: ReplicaFinder,
    deadline: float,
    has_failed: Callable[[Polled], bool],
) -> AcrossServices:
    """Poll for an invariant as written and, unless that `has_failed`, on each node."""
    since, variants = finder.context.now(), _variants(wanted, finder)
    readers = {node: reader.untracked() for node in variants}
    tasks = {n: asyncio.create_task(check(e, readers[n], n)) for n, e in variants.items()}
    try:
        main = await check(wanted, reader, "")
        if not tasks or has_failed(main):
            return AcrossServices(main)
        if finder.were_disturbed(since):
            return AcrossServices(main, were_nodes_disturbed=True)
        waiting = list(tasks.values())
        while waiting:
            await asyncio.wait(waiting, timeout=_RETRY_TIME)
            # The main check may end early, but a node that is still starting has the whole bound.
            is_over = finder.context.now() >= deadline
            failing = {node for node in tasks if is_over and readers[node].failing}
            waiting = [e for node, e in tasks.items() if not (e.done() or node in failing)]
        nodes = tuple((node, e.result() if e.done() else None) for node, e in tasks.items())
        return AcrossServices(main, nodes)
    finally:
        for task in tasks.values():
            task.cancel()
        await asyncio.gather(*tasks.values(), return_exceptions=True)


def _variants(wanted: Appears | Agrees, finder: ReplicaFinder) -> dict[str, Appears | Agrees]:
    if isinstance(wanted, Appears):
        return {node: replace(wanted, query=e) for node, e in finder.calls(wanted.query).items()}
    first, second = finder.calls(wanted.first), finder.calls(wanted.second)
    # A node that answers both calls is compared with itself, because it may hold a shard.
    return {
        node: replace(
            wanted, first=first.get(node, wanted.first), second=second.get(node, wanted.second)
        )
        for node in first | second
    }
