"""Watcher that announces when a node is ready for its clients again after a restart or a fault."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from math import inf

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.probes.readiness import Readiness
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.notifier import Notifier
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults

_POLL = 0.1
_LONGEST_POLL = 0.5
"""Seconds between two probes of a node that starts slowly. A probe may run a command."""
_WARM_UP = 0.5
"""Seconds that a ready node gets to find its peers. The default probe only sees an open port."""


@dataclass(slots=True)
class Recoveries:
    counts: Counter[str] = field(default_factory=Counter)
    """How often each node has become ready again."""
    retries: Counter[str] = field(default_factory=Counter)
    """How often it has been time for the clients that got no answer from a node to try it again."""
    changed: Notifier = field(default_factory=Notifier)


@dataclass(slots=True)
class _Backoff:
    """The times after a heal at which clients try a node again: after 0.5 s, 1 s, 2 s and so on.

    A fault also silences nodes that it does not name, such as the followers of a paused leader. And
    a node that is ready may still leave requests unanswered while it catches up.
    """

    healed: float = inf
    delay: float = _WARM_UP

    def is_due(self, healed: float, now: float) -> bool:
        if healed != self.healed:
            self.healed, self.delay = healed, _WARM_UP
        is_due = now >= healed + self.delay
        while now >= healed + self.delay:
            self.delay *= 2
        return is_due


class _NodeFaults:
    """What the faults so far mean for a node. Each poll asks, so it is kept until they change."""

    def __init__(self, node: ClusterNode, faults: ActiveFaults) -> None:
        self._node, self._faults = node, faults
        self._known, self._own = 0, 0
        self._unhealed: list[tuple[ActiveFault, float | None]] = []
        """The faults whose end may still change, with the end that they had."""
        self._last_heal = inf

    def last_heal(self) -> float:
        """Return when the last fault ended, or infinity if another one has begun since then."""
        self._update()
        return self._last_heal

    def disruptions(self) -> int:
        """Count the events that may have driven clients away. The first start is not one."""
        self._update()
        return max(0, self._node.starts - 1) + self._own

    def is_undisturbed(self) -> bool:
        self._update()
        active = (each for each, end in self._unhealed if end is None)
        return self._node.running and not any(self._node in each.nodes for each in active)

    def _update(self) -> None:
        faults = self._faults.all
        if len(faults) == self._known and all(e.record.end == end for e, end in self._unhealed):
            return
        self._known, self._own = len(faults), sum(self._node in each.nodes for each in faults)
        self._unhealed = [
            (e, e.record.end) for e in faults if e.record.end is None or not e.record.healed
        ]
        healed = max((e.record.end for e in faults if e.record.end is not None), default=inf)
        self._last_heal = inf if any(each.record.start > healed for each in faults) else healed


@dataclass(frozen=True, slots=True)
class RecoveryWatcher:
    context: EvalContext
    faults: ActiveFaults
    readiness: Readiness

    @asynccontextmanager
    async def watching(
        self, nodes: Sequence[ClusterNode], seconds: float | None, *, leaders_only: bool = False
    ) -> AsyncIterator[Recoveries]:
        """Count the recoveries of some nodes during a load of this length."""
        recoveries, end = Recoveries(), self.context.now() + (inf if seconds is None else seconds)
        tasks = [
            asyncio.create_task(self._watch(node, recoveries, end, leaders_only)) for node in nodes
        ]
        try:
            yield recoveries
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def _watch(
        self, node: ClusterNode, recoveries: Recoveries, end: float, leaders_only: bool
    ) -> None:
        announced, pause, backoff = 0, _POLL, _Backoff()
        faults = _NodeFaults(node, self.faults)
        while True:
            await asyncio.sleep(pause)
            disruptions = faults.disruptions()
            if not faults.is_undisturbed() or (
                leaders_only and "leader" in node.service.roles and node.role != "leader"
            ):
                pause = _POLL
            elif disruptions == announced:
                pause = _POLL
                if backoff.is_due(faults.last_heal(), self.context.now()):
                    recoveries.retries[node.name] += 1
                    recoveries.changed.notify_all()
            elif not await self.readiness.passes_probe(node):
                pause = min(1.5 * pause, _LONGEST_POLL)
            else:
                await asyncio.sleep(max(0.0, min(_WARM_UP, (end - self.context.now()) / 2)))
                if faults.disruptions() == disruptions and faults.is_undisturbed():
                    announced = disruptions
                    recoveries.counts[node.name] += 1
                    recoveries.changed.notify_all()
