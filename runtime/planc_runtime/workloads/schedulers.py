"""Open-loop and closed-loop workload schedulers.

In an open loop, operations are due at predetermined times regardless of the system. Latency counts
from the due time, which avoids coordinated omission (Tene, "How NOT to measure latency"). `clients`
limits the operations in flight. An operation that waits for a free client for longer than its
timeout is dropped without being sent.

In a closed loop, each client sends its next operation when the previous one completes.
"""

import asyncio
import itertools
import math
from collections import deque
from collections.abc import Sequence
from functools import partial

from planc_runtime.workloads.load_client import Client, LoadContext
from planc_runtime.workloads.precise_timer import PreciseTimer
from planc_runtime.workloads.spec import Ramp

BACK_OFF = 0.01
"""Seconds that a closed-loop client waits after a failure. A dead cluster refuses immediately,
which would otherwise flood the history.
"""


class ClosedLoop:
    """Scheduler in which each client sends, waits for the response, thinks, and sends again."""

    def __init__(self, run: LoadContext) -> None:
        self._run = run
        self._load = run.load
        self._think = run.spec.think
        self._end_time = math.inf
        self._most = run.spec.most
        self._busy = 0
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
        self._send_or_retire(client, self._run.clock())

    def idle(self, client: Client, now: float) -> None:
        """See `Scheduler`."""
        if self._think > 0:
            self._pause(client, now, self._think)
        elif now < self._end_time and self._load.sent < self._most:
            self.until = self._end_time
            client.send_next(now, now)
        else:
            self._retire()

    def failed(self, client: Client, now: float) -> None:
        """See `Scheduler`."""
        self._pause(client, now, max(self._think, BACK_OFF))

    def _pause(self, client: Client, now: float, seconds: float) -> None:
        if now + seconds >= self._end_time:
            asyncio.get_running_loop().call_later(max(0.0, self._end_time - now), self._retire)
        else:
            client.wake(seconds)

    async def pace(self, rate: Ramp, began: float, seconds: float | None) -> None:
        """See `Scheduler`. A closed loop has no rate."""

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
        self._stopped = self._is_exact = False

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._clients = len(clients)
        self._idle.extend(clients)

    async def pace(self, rate: Ramp, began: float, seconds: float | None) -> None:
        """Dispatch operations at their due times, and record the scheduling lag."""
        timer = PreciseTimer(self._run.clock)
        self._is_exact = timer.exact
        try:
            times = map(partial(self._due_time, rate, began, seconds), itertools.count())
            await timer.each(itertools.takewhile(math.isfinite, times), self._on_due)
        finally:
            timer.close()
        self._exhausted()

    def _exhausted(self) -> None:
        """Handle the end of the schedule."""
        self.stop()

    def _due_time(self, rate: Ramp, began: float, seconds: float | None, done: int) -> float:
        """Return when an operation is due, or infinity if the load ends before it."""
        spec = self._run.spec
        if self._stopped or done >= spec.most:
            return math.inf
        offset = rate.when(spec.part + done * spec.parts)
        return began + offset if seconds is None or offset < seconds else math.inf

    def _on_due(self, due: float) -> None:
        if not self._stopped:
            self._run.load.offered += 1
            self._run.load.lags.append(max(0.0, self._run.clock() - due))
            self._offer(due)

    def _offer(self, due: float) -> None:
        self._due.append(due)
        if self._idle:
            client = self._take_idle()
            if self._is_exact:
                client.wake_now()
            else:
                client.wake()

    def _take_idle(self) -> Client:
        return self._idle.popleft()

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

    def _finish_if_idle(self) -> None:
        run = self._run
        if self._stopped and len(self._idle) == self._clients and not run.done.done():
            run.done.set_result(None)
