"""Extension of an invariant across services to each node of a cluster that its calls name.

The call as written decides whether the source can be read. Each node gets a check of its own, which
can only add a violation, so a follower that refuses or hangs does not disturb the others.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Mapping
from dataclasses import replace
from typing import Any

from planc_runtime.engine.calls.replica_finder import ReplicaFinder
from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.cross_service import Agrees, Appears
from planc_vocabulary.result_kinds import ResultKind

Check = Callable[[Appears | Agrees, SourceReader, str], Coroutine[Any, Any, Verdict]]
"""Its last argument is the node that is checked, or "" for the calls as written."""

_RETRY_TIME = 0.5
"""Seconds after the main check in which a node that has failed a read may still answer."""
_DIFFERENCES = (ResultKind.UNSTABLE, ResultKind.FIELDS_NOT_COMPARED, ResultKind.OVERLOAD)
_ADVICE = (
    "the client may read any node of the cluster; if only some must have the data, "
    "name them after `on`, or give the client `route leader`"
)


async def with_replicas(
    wanted: Appears | Agrees,
    check: Check,
    reader: SourceReader,
    finder: ReplicaFinder,
    deadline: float,
) -> Verdict:
    """Check an invariant as written and on each node, and return the worst verdict."""
    since, variants = finder.context.now(), _variants(wanted, finder)
    readers = {node: reader.untracked() for node in variants}
    tasks = {n: asyncio.create_task(check(e, readers[n], n)) for n, e in variants.items()}
    try:
        verdict = await check(wanted, reader, "")
        if not tasks or verdict.result is Result.FAILED:
            return verdict
        if finder.were_disturbed(since):
            note = "the nodes were not checked one by one, because a fault was active"
            return replace(verdict, measured=f"{verdict.measured}; {note}")
        waiting = list(tasks.values())
        while waiting:
            await asyncio.wait(waiting, timeout=_RETRY_TIME)
            # The main check may end early, but a node that is still starting has the whole bound.
            is_over = finder.context.now() >= deadline
            failing = {node for node in tasks if is_over and readers[node].failing}
            waiting = [e for node, e in tasks.items() if not (e.done() or node in failing)]
        return _worst(verdict, {n: e.result() if e.done() else None for n, e in tasks.items()})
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


def _worst(main: Verdict, by_node: Mapping[str, Verdict | None]) -> Verdict:
    found = {node: each for node, each in by_node.items() if each is not None}
    worse = [node for node, each in found.items() if each.result is Result.FAILED]
    if main.result is Result.PASSED:
        worse += [node for node, each in found.items() if each.kind in _DIFFERENCES]
    if worse:
        verdict = found[worse[0]]
        measured = f"on {worse[0]}, {verdict.measured}"
        return replace(verdict, measured=measured, evidence=[*verdict.evidence, _ADVICE])
    if main.result is not Result.PASSED:
        return main
    passed = [node for node, each in found.items() if each.result is Result.PASSED]
    groups = {"checked on": passed, "no result on": [e for e in by_node if e not in passed]}
    notes = (f"{label} {', '.join(nodes)}" for label, nodes in groups.items() if nodes)
    return replace(main, measured="; ".join((main.measured, *notes)))
