"""Drive load: open loop or closed loop, and say honestly what was offered.

Open loop: operations are due at times set beforehand, whatever the system does, and their latency
counts from that time, so that a stall is seen by all who would have waited (no coordinated
omission; Tene, "How NOT to measure latency"). `clients` bounds how many can be under way; what
waits for a free client grows old, and is given up, never sent, once it is older than its timeout.
Closed loop: each client sends its next operation when it has the answer to the one before.
"""

from __future__ import annotations

import asyncio
import gc
import itertools
import math
import random
from collections import deque
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Sequence
from contextlib import asynccontextmanager
from contextvars import Context
from typing import Any

from planc_runtime.history.history import History
from planc_runtime.interfaces.client import Connection
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.alarm import Alarm
from planc_runtime.workloads.arguments import Arguments
from planc_runtime.workloads.client import Client, Load, Run
from planc_runtime.workloads.spec import LoadSpec, Ramp

BACK_OFF = 0.01
"""Seconds that a closed-loop client waits after a failure: a dead cluster refuses at once, and
would otherwise fill the history with nothing."""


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
) -> Load:
    """Run a workload for so many seconds, or until its operations are done; returns the load.

    It ends earlier when `until` is done, whose result is the moment on the clock.

    `connections` and `hosts` go by client: each client's operations run in the context of its
    host. `values` and `processes` number values and processes and are shared by all workloads of
    a scenario. Operations under way at the end are waited for: their clients time them out.
    """
    load = Load(spec.name)
    async with _nothing_looked_through(), asyncio.TaskGroup() as tasks:
        done = asyncio.get_running_loop().create_future()
        arguments = Arguments(spec, rng, values, clock)
        run = Run(spec, history.columns, clock, arguments, processes, load, tasks, done)
        turns = ClosedLoop(run) if spec.rate is None else OpenLoop(run)
        pairs = zip(connections, hosts, strict=True)
        clients = [Client(run, turns, connection, host) for connection, host in pairs]
        began = clock()
        turns.begin(clients, math.inf if seconds is None else began + seconds)
        if until is not None:
            until.add_done_callback(lambda _: turns.stop())
        try:
            if isinstance(turns, OpenLoop) and spec.rate is not None:
                pace = turns.pace(spec.rate, began, seconds)
                await (pace if until is None else _unless(until, pace))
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
async def _nothing_looked_through() -> AsyncIterator[None]:
    """Keep the collector of garbage from all that is there before a load.

    To look through it takes some ten milliseconds, in which nothing is sent.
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
    """Every client asks, waits for the answer, thinks, asks again."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._load = run.load
        self._think = run.spec.think
        self._over = math.inf
        self._most = run.spec.most
        self._busy = 0
        self.until = -math.inf
        """See `Turns`."""

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._busy, self._over = len(clients), over
        if not self._think:
            self.until = over
        for client in clients:
            client.wake()

    def stop(self) -> None:
        """Let every client end with what it has under way."""
        self._over = self.until = -math.inf

    def turn(self, client: Client) -> None:
        """See `Turns`."""
        self._ask(client, self._run.clock())

    def free(self, client: Client, now: float) -> None:
        """See `Turns`."""
        if self._think > 0:
            client.wake(self._think)
        elif now < self._over and self._load.sent < self._most:
            client.ask(now, now)
        else:
            self._rest()

    def failed(self, client: Client, now: float) -> None:
        """See `Turns`."""
        client.wake(max(self._think, BACK_OFF))

    def _ask(self, client: Client, now: float) -> None:
        if now < self._over and self._load.sent < self._most:
            client.ask(now, now)
        else:
            self._rest()

    def _rest(self) -> None:
        """See whether it was the last client that had anything to do."""
        self._busy -= 1
        if not self._busy and not self._run.done.done():
            self._run.done.set_result(None)


class OpenLoop:
    """Operations are due at their times, and go to the client that has been free the longest."""

    until = -math.inf
    """See `Turns`."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._idle: deque[Client] = deque()
        self._due: deque[float] = deque()
        self._clients = 0
        self._all_given = False

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._clients = len(clients)
        self._idle.extend(clients)

    async def pace(self, rate: Ramp, began: float, seconds: float | None) -> None:
        """Hand out operations at the times they are due, and note how late that was."""
        run, alarm, most = self._run, Alarm(self._run.clock), self._run.spec.most

        def times() -> Iterator[float]:
            for done, count in enumerate(itertools.count(run.spec.part, run.spec.parts)):
                offset = math.inf if done == most else rate.when(count)
                if self._all_given or offset >= (math.inf if seconds is None else seconds):
                    return
                yield began + offset

        def offer(due: float) -> None:
            if self._all_given:
                return
            run.load.offered += 1
            run.load.lags.append(max(0.0, run.clock() - due))
            self._due.append(due)
            if self._idle:
                client = self._idle.popleft()
                if alarm.exact:
                    client.go()
                else:
                    client.wake()

        try:
            await alarm.each(times(), offer)
        finally:
            alarm.close()
        self.stop()

    def stop(self) -> None:
        """Let no more operations be due."""
        self._all_given = True
        self._see_whether_done()

    def turn(self, client: Client) -> None:
        """Let a client take what is due, oldest first; what is too old is given up."""
        self.free(client, self._run.clock())

    def free(self, client: Client, now: float) -> None:
        """See `Turns`."""
        while self._due:
            intended = self._due.popleft()
            if now - intended <= self._run.spec.timeout:
                client.ask(intended, now)
                return
            client.give_up(intended, now)
        self._idle.append(client)
        self._see_whether_done()

    failed = free
    """What is due does not wait for a client to recover."""

    def _see_whether_done(self) -> None:
        run = self._run
        if self._all_given and len(self._idle) == self._clients and not run.done.done():
            run.done.set_result(None)


async def _unless(over: asyncio.Future[float], work: Coroutine[Any, Any, None]) -> None:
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
