"""The times at which the clients of a closed loop join and leave, if their number ramps."""

import asyncio
from collections import deque
from collections.abc import Callable, Sequence

from planc_runtime.workloads.load_client import Client, LoadContext
from planc_runtime.workloads.schedulers import ClosedLoop


class ClientRamp:
    """The share of a ramp that one load process has. `dismiss` retires a client that never sent.

    A client joins when the line of the ramp reaches its number, and leaves when the line has
    fallen to the number below.
    """

    def __init__(self, run: LoadContext, dismiss: Callable[[], None]) -> None:
        self._run, self._dismiss = run, dismiss
        self._timers: dict[int, asyncio.TimerHandle] = {}
        self._departures: deque[float] = deque()

    def begin(self, joins: Sequence[Callable[[], None]], end: float) -> None:
        """Call each client's function at its time, unless the load has ended by then."""
        spec, began = self._run.spec, self._run.clock()
        ramp = spec.client_ramp
        assert ramp is not None
        first, last = int(ramp.start), int(ramp.end)
        step, loop = ramp.over / (abs(last - first) or 1), asyncio.get_running_loop()
        positions = range(spec.part, spec.clients, spec.parts)
        self._departures.extend(began + step * (first - e) for e in positions[::-1] if e >= last)
        for position, join in zip(positions, joins, strict=True):
            delay = step * max(0, position + 1 - first)
            action = join if began + delay < end else self._dismiss
            self._timers[position] = loop.call_later(
                min(delay, end - began), self._fire, position, action
            )

    def sheds(self, now: float) -> bool:
        """Return whether the client that would send next must leave instead."""
        if is_due := bool(self._departures) and self._departures[0] <= now:
            self._departures.popleft()
        return is_due

    def cancel(self) -> None:
        """Dismiss the clients that have not joined, because the load has ended early."""
        while self._timers:
            self._timers.popitem()[1].cancel()
            self._dismiss()

    def _fire(self, position: int, action: Callable[[], None]) -> None:
        del self._timers[position]
        if not self._run.done.done():
            action()


class RampedLoop(ClosedLoop):
    """A closed loop whose clients ask it before each operation, since they may have to leave."""

    def __init__(self, run: LoadContext) -> None:
        super().__init__(run)
        self._ramp = ClientRamp(run, super()._retire)

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._busy, self._end_time = len(clients), over
        self._ramp.begin([client.wake for client in clients], over)

    def stop(self) -> None:
        super().stop()
        self._ramp.cancel()

    def idle(self, client: Client, now: float) -> None:
        if self._think > 0:
            self._pause(client, now, self._think)
        else:
            self._send_or_retire(client, now)

    def _send_or_retire(self, client: Client, now: float) -> None:
        if self._ramp.sheds(now):
            self._retire()
        else:
            super()._send_or_retire(client, now)

    def _retire(self) -> None:
        super()._retire()
        if self._load.sent >= self._most:
            self._ramp.cancel()
