"""Scheduler of a stress run, in which operations become due as declared and are sent in clumps."""

import asyncio
import math
from collections.abc import Callable, Iterator, Sequence
from random import Random

from planc_runtime.workloads.drive import Sender
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.load_client import Client, LoadContext, Scheduler
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.schedulers import BACK_OFF, OpenLoop
from planc_runtime.workloads.spec import LoadSpec
from planc_runtime.workloads.stress.dispatcher import Dispatcher, Turn
from planc_runtime.workloads.stress.gatherer import BeatRandom, Gatherer
from planc_runtime.workloads.stress.generator import ClumpGenerator
lazy from planc_runtime.workloads.client_ramp import ClientRamp


class ClumpSender(Sender):
    def __init__(
        self, rng_of_part: Callable[[int], Random], beats: BeatRandom, *, is_alone: bool
    ) -> None:
        self._rng_of_part, self._beats, self._is_alone = rng_of_part, beats, is_alone

    def generator(
        self,
        spec: LoadSpec,
        rng: Random,
        values: Iterator[int],
        clock: Callable[[], float],
        faults: FaultReader | None,
        total: float,
    ) -> OperationGenerator:
        return ClumpGenerator(spec, rng, values, clock, faults, total)

    def scheduler(self, run: LoadContext, faults: FaultReader | None) -> Scheduler:
        spec, generator, rng = run.spec, run.arguments, self._rng_of_part(run.spec.part)
        assert isinstance(generator, ClumpGenerator)
        assert faults is not None
        dispatcher = Dispatcher(run, generator, rng)
        beats = None if self._is_alone and spec.parts == 1 else self._beats
        gatherer = Gatherer(spec, dispatcher, generator, faults, rng, beats)
        return (_ClosedLoop if spec.rate is None else _OpenLoop)(run, dispatcher, gatherer)


class _OpenLoop(OpenLoop):
    def __init__(self, run: LoadContext, dispatcher: Dispatcher, gatherer: Gatherer) -> None:
        super().__init__(run)
        self._dispatcher, self._gatherer = dispatcher, gatherer
        self._began, self._end = run.clock(), math.inf

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._clients, self._end = len(clients), over
        self._dispatcher.begin(clients)
        self._gatherer.begin(self._began, over)

    def _offer(self, due: float) -> None:
        spec = self._run.spec
        assert spec.rate is not None
        rate = spec.rate.due(due - self._began + 1) - spec.rate.due(due - self._began)
        self._gatherer.offer(due, self._run.clock(), spec.parts / (rate or 1.0))

    def stop(self) -> None:
        self._gatherer.flush()
        self._dispatcher.hurry()
        super().stop()

    def _exhausted(self) -> None:
        self._gatherer.flush()
        super().stop()

    def on_wake(self, client: Client) -> None:
        self._dispatcher.send(client)

    def idle(self, client: Client, now: float) -> None:
        self._after(self._dispatcher.ended(client, now, succeeded=True), now, 0.0)

    def failed(self, client: Client, now: float) -> None:
        self._after(self._dispatcher.ended(client, now, succeeded=False), now, BACK_OFF)

    def _after(self, turn: Turn, now: float, back_off: float) -> None:
        self._finish_if_idle()

    def _finish_if_idle(self) -> None:
        if self._stopped and self._dispatcher.is_empty and not self._run.done.done():
            self._run.done.set_result(None)


class _ClosedLoop(_OpenLoop):
    """Each response makes one operation due, where an open loop has a timer."""

    _cycles = 0
    """The number of clients that would still be sending or thinking in the declared load."""
    _ramp: ClientRamp | None = None

    def begin(self, clients: Sequence[Client], over: float) -> None:
        super().begin(clients, over)
        self._cycles = len(clients)
        if self._run.spec.client_ramp is None:
            for _ in clients:
                self._on_due(self._began)
        else:
            self._ramp = ClientRamp(self._run, self._retire)
            self._ramp.begin([lambda: self._on_due(self._run.clock())] * len(clients), over)

    def stop(self) -> None:
        super().stop()
        if self._ramp is not None:
            self._ramp.cancel()

    def _retire(self) -> None:
        self._cycles -= 1
        self._stopped |= not self._cycles
        self._gatherer.flush()
        self._finish_if_idle()

    def _after(self, turn: Turn, now: float, back_off: float) -> None:
        # The time for which the operation was held counts as thinking, which keeps the rate.
        pause = max(self._run.spec.think - (turn.began - turn.due), back_off)
        if pause > 0 and not self._stopped:
            delay = min(pause, self._end - now)
            asyncio.get_running_loop().call_later(delay, self._on_due, now + pause)
        else:
            self._on_due(now)

    def _on_due(self, due: float) -> None:
        run = self._run
        if self._stopped or due >= self._end or run.load.offered >= run.spec.most:
            self._retire()
            if self._ramp is not None and due < self._end:
                self._ramp.cancel()
            return
        if self._ramp is not None and self._ramp.sheds(due):
            self._retire()
            return
        run.load.offered += 1
        cycle = run.spec.think + self._dispatcher.usual_duration()
        self._gatherer.offer(due, run.clock(), cycle / self._clients)
