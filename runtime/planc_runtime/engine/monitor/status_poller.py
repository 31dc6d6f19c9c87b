"""Poller that observes every running node at a fixed period, and reads its status if that is due.

It stores the latest status on the node, updates the `Observations`, and wakes the tasks that are
waiting for a condition. A status is read in every period while something depends on it, and
otherwise once a second. A line that reads a status has the next poll brought forward.

While a scenario on real nodes only waits, nothing depends on a node that the wait does not read.
Such a node is polled again when the wait ends, so that no later line can tell the difference.
"""

import asyncio
import contextlib
import math
from collections import defaultdict
from collections.abc import AsyncIterator, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.probes.status import StatusProbe
from planc_runtime.engine.state.node_observation_history import Observations, Visibility
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.statements.status_reads import StatusRead
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeView
from planc_vocabulary.scenario_facts import Facts, Feature
lazy from planc_runtime.engine.monitor.status_log import StatusLog

SIMULATED_PERIOD = 0.05
"""Seconds between two polls of a node, in virtual time on `sim` and in real time elsewhere."""
REAL_PERIOD = 0.1
IDLE_PERIOD = 1.0
"""Seconds between two polls of a status on which nothing depends."""
EARLY_LOOKS = (0.0125, 0.0375, 0.0875)
"""The seconds after which a wait on real nodes looks again within its first period."""
FIRST_STATUS_TIMEOUT = 5.0
"""Seconds to wait for the first status of a node that has just started."""
SILENCE_GRACE = 2.0
"""Seconds to wait for a node that did not respond to a poll, if a line needs its status."""
_STILL_SILENT = 0.25
"""Seconds without a response after which a node whose last poll failed is not awaited."""


@dataclass(slots=True)
class _Polls:
    """The progress of one node's polls, which are numbered in the order in which they begin."""

    begun: int = 0
    begun_at: float = -math.inf
    ended: int = 0
    """The highest number of a poll that has ended."""
    as_of: float = -math.inf
    """The time at which that poll began."""
    wanted: int = 0
    """The number of the poll that a line waits for."""
    has_rested: bool = False
    """Whether a rest has left out a poll since the last one."""
    pause: asyncio.Future[None] | None = None

    def end_pause(self) -> None:
        if self.pause is not None and not self.pause.done():
            self.pause.set_result(None)

    async def wait_for_next(self, seconds: float) -> None:
        loop = asyncio.get_running_loop()
        self.pause = loop.create_future()
        timer = loop.call_later(seconds, self.end_pause)
        try:
            await self.pause
        finally:
            timer.cancel()


@dataclass(eq=False, repr=False)
class Observer:
    world: World
    recorder: Recorder
    observations: Observations
    status_probe: StatusProbe
    log_timestamps: LogTimestamps
    exits: UnexpectedExits

    def __post_init__(self) -> None:
        self._period = SIMULATED_PERIOD if traits_of(self.world.name).simulated else REAL_PERIOD
        self._tasks: dict[ClusterNode, asyncio.Task[None]] = {}
        self._rounds: dict[ClusterNode, asyncio.Lock] = {}
        self._polls: defaultdict[ClusterNode, _Polls] = defaultdict(_Polls)
        self._closed = False
        config = self.recorder.config
        self._follows_all = _needs_earlier_statuses(facts := config.declaration.facts)
        needs_each_change = Feature.CHANGED in facts.features or config.strategy.stores_each_status
        self._may_rest = self.world.real_time and not needs_each_change
        self._is_resting = False
        self._log: StatusLog | None = None

    def watch(self, node: ClusterNode) -> None:
        """Start polling a node, unless it is already being polled."""
        if node not in self._tasks:
            name = f"observe {node.display_name}"
            self._rounds[node] = asyncio.Lock()
            self._tasks[node] = asyncio.create_task(self._watch(node), name=name)

    def unwatched(self, node: ClusterNode) -> contextlib.AbstractAsyncContextManager[None]:
        """Return a block during which nothing is recorded about a node that has been started."""
        return self._rounds[node]

    async def close(self) -> None:
        # A user's status function may swallow the cancellation, and the loop must still end.
        self._closed = True
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)
        await self.status_probe.close()
        if self._log is not None:
            self._log.store_all()
        for node in self._tasks:
            self.log_timestamps.record_size(node)
            node.forget()

    def check_exits(self) -> None:
        """Check all nodes for unexpected exits once more."""
        for node in self._tasks:
            self.exits.check(node)

    async def wait_for_first_status(self, nodes: Sequence[ClusterNode]) -> None:
        """Wait briefly until every running node has reported a status, so that roles are known."""
        with_status = [node for node in nodes if node.service.status is not None]
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(FIRST_STATUS_TIMEOUT):
                while any(node.running and not node.known for node in with_status):
                    await self.observations.polled.wait()

    async def poll_now(self, nodes: Collection[NodeView]) -> None:
        """Poll some nodes, so that a check sees their current state. Without any, no task runs."""
        running = [node for node in self._tasks if node in nodes and node.running]
        await asyncio.gather(*(self.poll(node) for node in running))

    async def refresh(self, reads: Iterable[StatusRead], since: float) -> None:
        """Wait for a new poll of some nodes, unless their last one began after `since`.

        The node's own task polls it. A second request would queue behind the periodic one, and a
        caller that is cancelled would take their connection with it.
        """
        began = self.world.now()
        awaited: list[tuple[ClusterNode, int, bool]] = []
        for node, is_required in dict.fromkeys(reads):
            if not isinstance(node, ClusterNode) or not self._is_polled(node):
                continue
            if (polls := self._polls[node]).as_of <= since:
                polls.wanted = polls.begun + 1
                polls.end_pause()
                awaited.append((node, polls.wanted, is_required))
        while awaited := [each for each in awaited if self._is_awaited(*each, began)]:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self._period):
                    await self.observations.polled.wait()

    @contextlib.asynccontextmanager
    async def resting(self) -> AsyncIterator[None]:
        """Poll only what is read during a block, and catch up with the other nodes at its end."""
        self._is_resting = self._may_rest
        try:
            yield
        finally:
            self._is_resting = False
        skipped = [StatusRead(node, False) for node, e in self._polls.items() if e.has_rested]
        if skipped:
            # A poll may be this old at any other time too.
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self._period):
                    await self.refresh(skipped, math.inf)

    @contextlib.contextmanager
    def hurrying(self, nodes: Collection[NodeView]) -> Iterator[None]:
        """Poll the nodes of a wait more often at first, because most conditions soon hold."""
        loop = asyncio.get_running_loop()
        timers = [
            loop.call_later(delay, polls.end_pause)
            for node, polls in self._polls.items()
            if self.world.real_time and node in nodes
            for delay in EARLY_LOOKS
        ]
        try:
            yield
        finally:
            for timer in timers:
                timer.cancel()

    def _is_polled(self, node: ClusterNode) -> bool:
        is_watched = node in self._tasks and not self._tasks[node].done()
        return is_watched and node.running and node.service.status is not None

    def _is_awaited(self, node: ClusterNode, number: int, is_required: bool, began: float) -> bool:
        if not self._is_polled(node):
            return False
        polls, now = self._polls[node], self.world.now()
        is_due = polls.ended < number
        if is_required and now - began < SILENCE_GRACE:
            return is_due or self.observations.visibility(node) is Visibility.SILENT
        hangs = polls.begun > polls.ended and now - polls.begun_at >= _STILL_SILENT
        return is_due and not (node.probe_error and hangs)

    async def poll(self, node: ClusterNode) -> None:
        """Poll a node now, and discard its status if it does not respond."""
        if node.service.status is None:
            return
        incarnation, polls = node.starts, self._polls[node]
        number = polls.begun = polls.begun + 1
        began = polls.begun_at = self.world.now()
        node.is_status_read = polls.has_rested = False
        try:
            status, error = await self.status_probe.read_status(node), None
        except (ProbeFailed, Missing, OSError) as failure:
            status, error = None, str(failure)
        if number < polls.ended:
            return
        polls.ended, polls.as_of = number, began
        if error is not None:
            self._forget(node, error)
        elif node.running and node.starts == incarnation:
            self._update(node, status)

    def _forget(self, node: ClusterNode, error: str) -> None:
        known = node.known
        node.forget(error)
        if known and self._log is not None:
            self._log.lost(node)
            self.observations.polled.notify_all()

    async def _watch(self, node: ClusterNode) -> None:
        clock, polls = self.world.now, self._polls[node]
        while not self._closed:
            began = clock()
            async with self._rounds[node]:
                if node.running and node.service.status is not None and self._is_due(node):
                    await self.poll(node)
                if self._log is not None:
                    self._log.store_if_due(node)
                self.log_timestamps.record_size(node)
                self.exits.check(node)
                self.observations.note(node)
            # A condition may also depend on files, logs or time, so it is evaluated after every
            # poll.
            self.observations.polled.notify_all()
            # Nodes that wake together cost a wait one evaluation. Beside a load they are spread.
            elapsed = clock() - (0.0 if self._is_resting else began)
            if polls.wanted <= polls.begun or not self._is_polled(node):
                await polls.wait_for_next(max(self._period - elapsed % self._period, 0.001))

    def _is_due(self, node: ClusterNode) -> bool:
        """Return whether a node's status is to be read in this period.

        Routing, faults and the checks of recovery use roles, whatever the plan's lines read.
        """
        polls = self._polls[node]
        is_followed = self._follows_all or bool(node.service.roles)
        if not node.known or (is_followed and not self._is_resting):
            return True
        polls.has_rested = is_followed
        is_read = node.is_status_read or self.observations.watchers[node] > 0
        is_old = self.world.now() - polls.begun_at >= IDLE_PERIOD
        return is_read or is_old or polls.wanted > polls.begun

    def _update(self, node: ClusterNode, status: Any) -> None:
        role, unclear = self.status_probe.role_of(node, status)
        if (
            unclear
            and role == "follower"
            and not self.observations.role_seen(node.cluster, "leader")
        ):
            # No leader has been recognized yet, so this node could be one.
            role = None
        was_known = node.known
        changed = node.learn(status, role)
        self.observations.answered(node, unclear)
        if changed:
            node.record_changes(self.world.now())
            self._log = self._log or StatusLog(self.recorder, self.world.now)
            self._log.changed(node, status, was_known=was_known)
            self.recorder.remark(*_substitutes(node, status))
            self.observations.polled.notify_all()
        self.observations.record_role(node)
        if changed:
            self.observations.changed(by_poll=True)


def _needs_earlier_statuses(facts: Facts) -> bool:
    """Return whether a line of a scenario may use a status that it cannot ask for in time.

    A fault on a timeline does not wait for a poll, and an `eventually` asks what held before the
    fault. `changed` compares with the time before its line, and Python can read any node.
    """
    reads_around_faults = bool(facts.faults) and Feature.STATUS in facts.features
    return reads_around_faults or not facts.features.isdisjoint((Feature.CHANGED, Feature.PYTHON))


def _substitutes(node: ClusterNode, status: Any) -> Iterator[str]:
    """A bundled server has a status field for each parameter that a host may not support."""
    if node.launch and node.service.folder == BUNDLED_FOLDER and isinstance(status, dict):
        for name, wanted in node.launch.info.params.items():
            if (used := status.get(name, wanted)) != wanted:
                yield f"{node.service.name} used the {name} {used}, as the host lacks {wanted}"
