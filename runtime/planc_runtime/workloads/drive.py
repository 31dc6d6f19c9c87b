"""Open-loop and closed-loop workload schedulers.

In an open loop, operations are due at predetermined times regardless of the system. Latency counts
from the due time, which avoids coordinated omission (Tene, "How NOT to measure latency"). `clients`
limits the operations in flight. An operation that waits for a free client for longer than its
timeout is dropped without being sent.

In a closed loop, each client sends its next operation when the previous one completes.
"""

from __future__ import annotations

import asyncio
import gc
import itertools
import math
import random
from collections import deque
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Sequence
from contextlib import AbstractContextManager, asynccontextmanager, nullcontext
from contextvars import Context
from functools import partial
from typing import Any

from planc_runtime.history.history import History
from planc_runtime.interfaces.client import Connection, ReturnsHome
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.bursts import Bursts
from planc_runtime.workloads.fault_rules import FaultReader
from planc_runtime.workloads.load_client import Client, LoadContext, LoadStats
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.precise_timer import PreciseTimer
from planc_runtime.workloads.spec import FaultRule, LoadSpec, Ramp
from planc_runtime.workloads.volleys import Volleys, VolleySource

BACK_OFF = 0.01
"""Seconds that a closed-loop client waits after a failure. A dead cluster refuses immediately,
which would otherwise flood the history.
"""
_OTHERS = 5
"""One in this many operations bypasses a favoured client, so that each node still gets some."""
_UNFINISHED = 0.7
"""The part of an operation's usual duration in which it seldom ends."""


async def drive(
    spec: LoadSpec,
    connections: Sequence[Connection],
    hosts: Sequence[Context],
    *,
    history: History,
    clock: Callable[[], float],
    rng: random.Random,
    values: Iterator[int],
    processes: Iterator[int],
    seconds: float | None,
    until: asyncio.Future[float] | None = None,
    homings: Sequence[ReturnsHome | None] = (),
    volleys: Volleys | None = None,
    faults: FaultReader | None = None,
) -> LoadStats:
    """Run a workload for a number of seconds or until its operation limit, and return its counters.

    It ends early when `until` completes; that future's result is the end time on `clock`.
    `connections`, `hosts` and any `homings` have one entry per client, and each client's operations
    run in the context of its host. `values` and `processes` are counters that all workloads of a
    scenario share. Operations in flight at the end are awaited until they complete or time out.
    """
    load = LoadStats(spec.name)
    async with _gc_frozen(), asyncio.TaskGroup() as tasks:
        done = asyncio.get_running_loop().create_future()
        arguments = OperationGenerator(spec, rng, values, clock, faults)
        run = LoadContext(spec, history.columns, clock, arguments, processes, load, tasks, done)
        if spec.bursts is not None:
            run.bursts = Bursts(spec.bursts, arguments, load.bursts)
        scheduler = ClosedLoop(run) if spec.rate is None else OpenLoop(run)
        seats = zip(connections, hosts, homings or [None] * len(hosts), strict=True)
        clients = [Client(run, scheduler, *seat) for seat in seats]
        began = clock()
        scheduler.begin(clients, math.inf if seconds is None else began + seconds)
        if until is not None:
            until.add_done_callback(lambda _: scheduler.stop())
        try:
            if isinstance(scheduler, OpenLoop) and spec.rate is not None:
                pace = scheduler.pace(spec.rate, began, seconds)
                with scheduler.sending(volleys, min(spec.rate.start, spec.rate.end)):
                    await (pace if until is None else _run_until(until, pace))
            await done
        finally:
            done.cancel()
    load.outcomes[Outcome.OK] = sum(client.served_ok for client in clients)
    load.seconds = seconds if seconds is not None else clock() - began
    if until is not None and until.done() and not until.cancelled():
        load.seconds = max(0.0, until.result() - began)
    if spec.rate is None:
        load.offered = load.sent
    return load


@asynccontextmanager
async def _gc_frozen() -> AsyncIterator[None]:
    """Exclude existing objects from garbage collection during a workload.

    Scanning them takes about ten milliseconds, during which nothing is sent.
    """
    if not gc.isenabled():
        yield
        return
    gc.freeze()
    try:
        yield
    finally:
        gc.unfreeze()


class ClosedLoop:
    """Scheduler in which each client sends, waits for the response, thinks, and sends again."""

    def __init__(self, run: LoadContext) -> None:
        self._run = run
        self._load = run.load
        self._think = run.spec.think
        self._end_time = math.inf
        self._most = run.spec.most
        self._busy = 0
        self._thinking: dict[Client, tuple[asyncio.Handle, float]] = {}
        """The timer of each client that pauses, and its time."""
        self._early: dict[Client, float] = {}
        """Seconds by which a burst has shortened a client's last pause, and lengthens its next."""
        self.until = -math.inf
        """See `Scheduler`."""

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._busy, self._end_time = len(clients), over
        if not self._think:
            self.until = over
        for client in clients:
            client.wake()

    def stop(self) -> None:
        """Start no more operations, and let those in flight finish."""
        self._end_time = self.until = -math.inf

    def on_wake(self, client: Client) -> None:
        """See `Scheduler`."""
        self._thinking.pop(client, None)
        self._send_or_retire(client, self._run.clock())

    def idle(self, client: Client, now: float) -> None:
        """See `Scheduler`."""
        if self._think > 0:
            pause = self._think + self._early.pop(client, 0.0)
            self._thinking[client] = client.wake(pause), now + pause
        elif now < self._end_time and self._load.sent < self._most:
            self.until = self._end_time
            client.send_next(now, now)
        else:
            self._retire()

    def failed(self, client: Client, now: float) -> None:
        """See `Scheduler`."""
        client.wake(max(self._think, BACK_OFF))

    def hurry(self, bursts: Bursts, now: float) -> None:
        """See `Scheduler`. Without pauses, the next client that gets a response joins the burst."""
        self.until = -math.inf
        if self._thinking:
            waiting = self._thinking.items()
            client, (timer, due) = next(reversed(waiting) if bursts.keeps_client else iter(waiting))
            if now < due < self._end_time and bursts.admit(due - now):
                timer.cancel()
                del self._thinking[client]
                self._early[client] = due - now
                client.wake()

    def _send_or_retire(self, client: Client, now: float) -> None:
        if now < self._end_time and self._load.sent < self._most:
            client.send_next(now, now)
        else:
            self._retire()

    def _retire(self) -> None:
        """Retire a client, and finish the workload if it was the last one."""
        self._busy -= 1
        if not self._busy and not self._run.done.done():
            self._run.done.set_result(None)


class OpenLoop:
    """Scheduler that gives each due operation to the client that has been idle the longest."""

    until = -math.inf
    """See `Scheduler`."""

    def __init__(self, run: LoadContext) -> None:
        self._run = run
        self._idle: deque[Client] = deque()
        self._due: deque[float] = deque()
        self._clients = 0
        self._favourite: Client | None = None
        self._stopped = False
        self._time_of: Callable[[int], float] = lambda done: math.inf
        self._early = self._hurried = 0
        """The operations that were sent early and are not yet due, and the number of all."""
        self._added = 0
        """The operations of volleys, which are outside the schedule."""

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._clients = len(clients)
        self._idle.extend(clients)
        shape = self._run.spec.bursts
        self._favourite = clients[0] if shape is not None and shape.favours_client else None

    def _take_idle(self) -> Client:
        favourite = self._favourite
        if favourite is not None and self._run.load.offered % _OTHERS and favourite in self._idle:
            self._idle.remove(favourite)
            return favourite
        return self._idle.popleft()

    async def pace(self, rate: Ramp, began: float, seconds: float | None) -> None:
        """Dispatch operations at their due times, and record the scheduling lag."""
        run, timer, most = self._run, PreciseTimer(self._run.clock), self._run.spec.most

        def time_of(done: int) -> float:
            """Return when an operation is due, or infinity if the load ends before it."""
            if self._stopped or done >= most:
                return math.inf
            offset = rate.when(run.spec.part + done * run.spec.parts)
            return began + offset if seconds is None or offset < seconds else math.inf

        def offer(due: float) -> None:
            if self._early:
                self._early -= 1
                return
            if self._stopped:
                return
            run.load.offered += 1
            run.load.lags.append(max(0.0, run.clock() - due))
            self._due.append(due)
            if self._idle:
                client = self._take_idle()
                if timer.exact:
                    client.wake_now()
                else:
                    client.wake()

        self._time_of = time_of
        try:
            times = map(time_of, itertools.count())
            await timer.each(itertools.takewhile(math.isfinite, times), offer)
        finally:
            timer.close()
        self.stop()

    def stop(self) -> None:
        """Stop offering operations."""
        self._stopped = True
        self._finish_if_idle()

    def on_wake(self, client: Client) -> None:
        """Give a client the oldest due operation, dropping those that have timed out."""
        self.idle(client, self._run.clock())

    def idle(self, client: Client, now: float) -> None:
        """See `Scheduler`."""
        while self._due:
            intended = self._due.popleft()
            if now - intended <= self._run.spec.timeout:
                client.send_next(intended, now)
                return
            client.give_up(intended, now)
        self._idle.append(client)
        self._finish_if_idle()

    failed = idle
    """An open loop does not back off after a failure."""

    def hurry(self, bursts: Bursts, now: float) -> None:
        """See `Scheduler`."""
        due = self._time_of(self._run.load.offered - self._added)
        if self._due or not self._idle or not now < due < math.inf or not bursts.admit(due - now):
            return
        self._run.load.offered += 1
        self._early += 1
        self._hurried += 1
        self._due.append(now)
        # Neighbouring clients use different nodes, and a race may need one node or two.
        place = -1 if bursts.keeps_client else self._hurried % len(self._idle)
        self._idle[place].wake()
        del self._idle[place]

    def sending(self, volleys: Volleys | None, rate: float) -> AbstractContextManager[None]:
        """Send volleys in this context, unless the plan fixes the number of operations."""
        bursts = self._run.bursts
        if volleys is None or bursts is None or self._run.spec.limit is not None:
            return nullcontext()
        send_one = partial(self._add_one, bursts)
        spares = FaultRule.SPARED_COUNTERS in self._run.spec.fault_rules
        duration = partial(bursts.volley_duration, _UNFINISHED if spares else 1.0)
        # One that is slower than usual would leave a spared counter with an unknown outcome.
        is_sent_ahead = self._run.spec.sends_ahead and not spares
        send_ahead = partial(send_one, ahead=True) if is_sent_ahead else None
        # An unknown outcome ends a session, and no check compares two sessions.
        shape = self._run.spec.bursts
        senders = self._clients // 3 if shape and shape.keeps_sessions else self._clients
        return volleys.sent_by(VolleySource(max(1, senders), duration, send_one, send_ahead, rate))

    def _add_one(self, bursts: Bursts, *, ahead: bool = False) -> None:
        if self._idle and not self._due and not self._stopped:
            bursts.owed_to_volley.append(ahead)
            self._added += 1
            self._run.load.offered += 1
            self._due.append(self._run.clock())
            if self._idle[0] is self._favourite:
                self._idle.rotate(-1)
            self._idle.popleft().wake_now()

    def _finish_if_idle(self) -> None:
        run = self._run
        if self._stopped and len(self._idle) == self._clients and not run.done.done():
            run.done.set_result(None)


async def _run_until(over: asyncio.Future[float], work: Coroutine[Any, Any, None]) -> None:
    """Do something until it is done or over."""
    task = asyncio.ensure_future(work)
    try:
        await asyncio.wait((task, over), return_when=asyncio.FIRST_COMPLETED)
    finally:
        if not task.done():
            task.cancel()
            await asyncio.wait((task,))
    if not task.cancelled():
        task.result()
