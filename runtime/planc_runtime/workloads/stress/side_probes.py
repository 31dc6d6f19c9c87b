"""Side probes: the requests by which a stress run works on each side of a divided cluster.

The clients of a load cannot do that. They follow their route, and all of them may be waiting for
the old leader. Each node therefore gets a reader and a writer of its own, which never leave it.
They take their operations from the load's generator, so they use its keys and obey its rules.
"""

import asyncio
import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from contextvars import Context
from dataclasses import dataclass, field, replace
from functools import partial
from random import Random
from typing import NamedTuple

from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.load_client import Client, LoadContext, LoadStats
from planc_runtime.workloads.schedulers import ClosedLoop
from planc_runtime.workloads.stress.generator import ClumpGenerator

_PERIOD = 0.1
_SLOWING = 0.02
"""The period is at least this part of a division's age, so that a long one adds few requests."""
_AFTER_UNKNOWN = 0.7
"""Seconds from a change with an unknown outcome to the next. Each makes the checks more lenient."""
_READS_AT_RETURN = 3
"""Each of them races with the message that tells the node of its successor."""
_LAST_RETURN = 0.3
"""Seconds after the load in which its block ends the faults that have no duration."""


class Assignment(NamedTuple):
    """The nodes that the probes ask."""

    divided: tuple[str, ...] = ()
    returning: tuple[str, ...] = ()
    """The nodes whose fault is ending at this moment. They are asked once."""


@dataclass(slots=True)
class Assignments:
    """The channel from the engine to the probes, which may run in another process."""

    latest: Assignment = field(default_factory=Assignment)
    listener: Callable[[Assignment], None] | None = None

    def publish(self, assignment: Assignment) -> None:
        self.latest = assignment
        if self.listener is not None:
            self.listener(assignment)


class _Prober(Client):
    """A client with one node and one job. It is a session of its own."""

    changes = is_busy = was_served = False
    sent_at = rests_until = -math.inf

    def _send(self, name: str, args: tuple[object, ...], now: float) -> None:
        # The load waits for tasks, but not for operations on the fast path.
        self.defer(self._connection.invoke(name, args))

    def ended(self, reply: Reply) -> None:
        self.is_busy, self.was_served = False, reply.succeeded
        if self.changes and reply.outcome is Outcome.UNKNOWN:
            self.rests_until = self.sent_at + _AFTER_UNKNOWN
        super().ended(reply)


class SideProbes(ClosedLoop):
    """The scheduler of the probes of one load."""

    def __init__(
        self,
        run: LoadContext,
        connect: Callable[[str], Connection],
        hosts: Sequence[Context],
        rng: Random,
    ) -> None:
        assert isinstance(run.arguments, ClumpGenerator)
        # The timeouts of probes must not make the load look overloaded.
        done = asyncio.get_running_loop().create_future()
        super().__init__(replace(run, load=LoadStats(run.spec.name), done=done))
        self._load_done, self._generator = run.done, run.arguments
        self._connect, self._hosts, self._rng = connect, hosts, rng
        self._probers: dict[tuple[str, bool, int], _Prober] = {}
        self._divided: tuple[str, ...] = ()
        self._since, self._end_time = 0.0, math.inf
        self._changed = asyncio.Event()

    async def accompany(self, assignments: Assignments) -> int:
        """Send probes until the load has ended, and return their number."""
        self._load_done.add_done_callback(self._wind_down)
        assignments.listener = self._follow
        self._follow(assignments.latest)
        try:
            while (now := self._run.clock()) < self._end_time:
                period = max(_PERIOD, _SLOWING * (now - self._since))
                if not self._load_done.done():
                    # In a fixed order, every reserved key could go to the same side.
                    for node in self._rng.sample(self._divided, len(self._divided)):
                        self._ask(node, changes=False)
                        self._ask(node, changes=True, gap=1.5 * period)
                elif not self._divided:
                    break
                self._changed.clear()
                with suppress(TimeoutError):
                    async with asyncio.timeout(period if self._divided else None):
                        await self._changed.wait()
        finally:
            assignments.listener = None
            self._run.done.cancel()
        return self._load.sent

    def _wind_down(self, _: object) -> None:
        self._end_time = self._run.clock() + _LAST_RETURN
        self._changed.set()

    def _follow(self, assignment: Assignment) -> None:
        self._divided, self._since = assignment.divided, self._run.clock()
        for node in assignment.returning:
            for number in range(_READS_AT_RETURN):
                self._ask(node, changes=False, number=1 + number)
            self._ask(node, changes=True, number=1)
        self._changed.set()

    def _ask(self, node: str, *, changes: bool, number: int = 0, gap: float = 0.0) -> None:
        if not self._run.spec.probing_operations(changes=changes):
            return
        if (prober := self._probers.get((node, changes, number))) is None:
            host = self._hosts[len(self._probers) % len(self._hosts)]
            prober = _Prober(self._run, self, self._connect(node), host)
            prober.changes, self._probers[node, changes, number] = changes, prober
        now = self._run.clock()
        if not prober.is_busy and now >= max(prober.rests_until, prober.sent_at + gap):
            prober.is_busy, prober.sent_at = True, now
            prober.wake()

    def on_wake(self, client: Client) -> None:
        """See `Scheduler`."""
        assert isinstance(client, _Prober)
        if not self._run.done.done():
            now, probe = self._run.clock(), self._generator.probe
            choose = partial(probe, changes=client.changes, is_served=client.was_served)
            client.send_next(now, now, choose)

    def idle(self, client: Client, now: float) -> None:
        """A prober waits for the next period."""

    failed = idle
