"""Extension of an invariant across services to each node of a cluster that its calls name.

The call as written decides whether the source can be read. Each node gets a check of its own, so
one that refuses or hangs does not disturb the others. Such a node is judged as in the final reads.
"""

import asyncio
from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.engine.calls.replica_finder import ReplicaFinder
from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.engine.clients.routes import nodes_of_loads
from planc_runtime.engine.evidence.refusing_followers import (
    may_be_silent,
    was_refused_before_faults,
)
from planc_runtime.engine.overload.patience import PATIENCE
from planc_runtime.engine.record.claims import AcrossServices, Polled
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.plan.statements.cross_service import Agrees, Appears

Check = Callable[[Appears | Agrees, SourceReader, str, float], Coroutine[Any, Any, Polled]]
"""It also gets the node that is checked, or "" for the calls as written, and its start."""

_RETRY_TIME = 0.5
"""Seconds after the main check in which a node that has failed a read may still answer."""


@dataclass(frozen=True, slots=True)
class AnswerRule:
    """The rule for the nodes that have to answer."""

    finder: ReplicaFinder
    oplog: OperationLog
    phases: RunPhases

    def missing(self, readers: Mapping[str, SourceReader]) -> dict[str, str]:
        """Return the last error of each node that has to answer, and has not."""
        faults = [each.record for each in self.finder.faults.all]
        nodes = [e for e in self.finder.topology.nodes() if e.display_name in readers]
        found = {}
        for node in nodes:
            query = readers[node.display_name].unanswered()
            if query is None or not node.running or may_be_silent(node, faults, self.phases):
                continue
            loads = (each for each in self.phases.workloads if each.on.name == node.cluster)
            limits = [nodes_of_loads(each, self.phases) for each in loads]
            if limits and all(each and node.name not in each for each in limits):
                continue
            peers = (readers[e.display_name] for e in nodes if e.cluster == node.cluster)
            serving = sum(not each.failing for each in peers)
            requests = (each for each in self.oplog.history if each.cluster == node.cluster)
            # Each shard may refuse the keys of the others, and all followers may refuse.
            if serving > 1 or (serving and not was_refused_before_faults(requests, faults)):
                found[node.display_name] = query.reason
        return found

    async def await_answer(self, reader: SourceReader) -> bool:
        """Give a node the time to start. A check under load has to end before its block does."""
        now = self.finder.context.now
        end = now() + (PATIENCE if self.phases.load_since is None else 0.0)
        while (query := reader.unanswered()) and now() < end:
            await asyncio.sleep(_RETRY_TIME)
            await reader.read(query.step)
        return query is None


async def with_replicas(
    wanted: Appears | Agrees,
    check: Check,
    reader: SourceReader,
    finder: ReplicaFinder,
    since: float,
    within: float,
    has_failed: Callable[[Polled], bool],
    answer_rule: AnswerRule | None,
) -> AcrossServices:
    """Poll for an invariant as written and, unless that `has_failed`, on each node."""
    deadline, variants = since + within, _variants(wanted, finder)
    readers = {node: reader.untracked() for node in variants}
    tasks = {n: asyncio.create_task(check(e, readers[n], n, since)) for n, e in variants.items()}
    try:
        main = await check(wanted, reader, "", since)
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
        found = {node: e.result() if e.done() else None for node, e in tasks.items()}
    finally:
        for task in tasks.values():
            task.cancel()
        await asyncio.gather(*tasks.values(), return_exceptions=True)
    if answer_rule is None:
        return AcrossServices(main, tuple(found.items()))

    async def check_late(node: str) -> None:
        if await answer_rule.await_answer(readers[node]):
            found[node] = await check(variants[node], readers[node], node, finder.context.now())

    if late := answer_rule.missing(readers):
        await run_concurrently(map(check_late, late))
        if finder.were_disturbed(since):
            return AcrossServices(main, were_nodes_disturbed=True)
    silent = tuple(answer_rule.missing(readers).items())
    return AcrossServices(main, tuple(found.items()), silent_nodes=silent)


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
