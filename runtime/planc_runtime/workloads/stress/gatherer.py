"""Gatherer that holds back the due operations of a load until they form a clump.

Operations are only ever delayed, so the load never gets ahead of its declaration.
"""

import asyncio
import math
from collections import deque
from collections.abc import Callable
from itertools import islice, pairwise, takewhile
from random import Random

from planc_runtime.workloads.fault_state import Disturbance, FaultReader
from planc_runtime.workloads.spec import LoadSpec
from planc_runtime.workloads.stress.clumps import (
    CHANGES,
    LONGEST_LEAD,
    Clump,
    ClumpSource,
    Slot,
    draw_fault_clump,
)
from planc_runtime.workloads.stress.dispatcher import Dispatcher, Turn
from planc_runtime.workloads.stress.generator import ClumpGenerator
from planc_vocabulary.load_rules import LONG_SESSIONS

_LONGEST_HOLD = 0.16
"""Seconds for which a clump gathers, unless a load is so slow that a pair needs longer."""
_LONGEST_HOLD_ALONE = 0.05
"""The same for a single client, which races with no other and may be keeping a lease alive."""
_LONGEST_SAVING = 3.0
"""Seconds before a fault from which every second operation may be saved for its clump."""
_JITTER = 0.02
_CALM = 0.1
"""The last part of a load has no clumps, so that later steps find no backlog of planc's making."""
_BEAT = 0.29
"""Seconds between the clumps that several loads or processes send together."""

BeatRandom = Callable[[int], Random]
"""Returns the random stream of a beat, which is the same in every load and process."""


class Gatherer:
    def __init__(
        self,
        spec: LoadSpec,
        dispatcher: Dispatcher,
        generator: ClumpGenerator,
        faults: FaultReader,
        rng: Random,
        beats: BeatRandom | None,
    ) -> None:
        self._spec, self._dispatcher, self._generator = spec, dispatcher, generator
        self._faults, self._rng, self._beats = faults, rng, beats
        self._clients = len(range(spec.part, spec.clients, spec.parts))
        self._source = ClumpSource(rng, long_sessions=LONG_SESSIONS in spec.rules)
        self._most = 2 if spec.pairs_only else None
        self._end = self._calm_from = math.inf
        self._slots: deque[Slot] = deque()
        self._held: list[Turn] = []
        self._timer: asyncio.TimerHandle | None = None
        self._before_faults: dict[float, deque[Slot]] = {}
        self._has_saved = self._has_clumped = False
        self._fault_edges, self._beat = faults().begun + faults().ended, 0

    def begin(self, now: float, end: float) -> None:
        self._end, self._calm_from = end, end - min(1.0, _CALM * (end - now))

    def offer(self, due: float, now: float, interval: float) -> None:
        """Take a due operation. `interval` is the usual number of seconds until the next one."""
        state = self._faults()
        # A short fault must meet load, and so must the moment after it.
        is_at_edge = state.begun + state.ended > self._fault_edges
        self._fault_edges = state.begun + state.ended
        hold = self._longest_hold(interval)
        coming = next((each for each in state.upcoming if now < each.at < self._end), None)
        # Faults and beats could take every operation of a slow load, so one clump comes first.
        may_save = not is_at_edge and self._has_clumped
        self._has_saved = may_save and self._save_for_fault(due, now, coming, interval)
        if self._has_saved:
            return
        is_urgent = is_at_edge or self._dispatcher.is_behind or now + interval >= self._calm_from
        if may_save and not is_urgent and self._save_for_beat(due, now, interval):
            return
        if not self._slots:
            self._slots.extend(self._next_clump())
        self._held.append(Turn(due, self._slots.popleft()))
        # A slow load sends a clump in parts, and keeps together those that should overlap.
        overlapping = sum(
            1 for _ in takewhile(lambda e: not e.awaits, islice(self._slots, 1, None))
        )
        needed = 1 + overlapping if self._slots and self._slots[0].awaits else 1
        if is_urgent or not self._slots or len(self._held) + needed > self._room(hold, interval):
            # A fixed period could always miss the same periodic work of the service.
            is_exact = is_urgent or self._spec.rate is None
            self.flush(0.0 if is_exact else self._rng.uniform(0, min(interval / 2, _JITTER)))
        elif self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(hold, self.flush)

    def flush(self, delay: float = 0.0) -> None:
        """Release the clump that is being gathered."""
        if self._timer is not None:
            self._timer.cancel()
        held, self._held, self._timer = self._held, [], None
        for turn, successor in pairwise(held):
            turn.successor = successor
        if held:
            self._has_clumped |= len(held) > 1 or self._clients == 1 or self._spec.rate is None
            self._dispatcher.release(held[0], delay)

    def _longest_hold(self, interval: float) -> float:
        if self._spec.rate is None:
            return interval * self._clients
        return _LONGEST_HOLD_ALONE if self._clients == 1 else max(_LONGEST_HOLD, 1.5 * interval)

    def _room(self, hold: float, interval: float) -> int:
        """Return how many operations can be held at a time."""
        room = self._clients if self._spec.rate is None else 1 + int(hold / interval)
        return min(room, self._most or room)

    def _next_clump(self) -> list[Slot]:
        # Clients without pauses overlap anyway, and each clump lowers their throughput.
        if self._spec.rate is None and not self._spec.think and self._rng.random() < 0.8:
            return [Slot(Clump())]
        return self._source.draw(self._generator.shapes)

    def _save_for_fault(
        self, due: float, now: float, coming: Disturbance | None, interval: float
    ) -> bool:
        if coming is None or (at := coming.at) - now > _LONGEST_SAVING:
            return False
        if at not in self._before_faults:
            drawn = draw_fault_clump(
                self._rng,
                self._clients,
                interrupts=coming.interrupts,
                reads=self._generator.shapes is not CHANGES,
            )
            self._before_faults = {at: deque(drawn[: self._most])}
        slots = self._before_faults[at]
        duration = self._dispatcher.usual_duration(self._generator.interruptible)
        if not duration:
            return False
        left = at - now - LONGEST_LEAD * duration
        if left <= interval + _JITTER:
            self.flush()
        if not slots:
            # It would take the client of an operation that was saved for this moment.
            is_in_the_way = left <= _JITTER and duration < 2 * interval
            if is_in_the_way:
                self._dispatcher.release(Turn(due, Slot(Clump())), at - now + interval / 2)
            return is_in_the_way
        if self._spec.rate is None:
            is_needed = left <= self._spec.think
        elif left <= min(_LONGEST_HOLD, len(slots) * interval):
            is_needed = True
        else:
            is_needed = not self._has_saved and left <= (2 * len(slots) - 1) * interval
        if is_needed:
            slot = slots.popleft()
            self._dispatcher.release(
                Turn(due, slot), at - now - slot.offset * duration + slot.delay
            )
        return is_needed

    def _save_for_beat(self, due: float, now: float, interval: float) -> bool:
        # A slow load skips beats, so that most of its operations remain for its own clumps.
        every = 2 ** math.ceil(math.log2(max(1.0, 2.5 * interval / _BEAT)))
        beat, longest = every * math.ceil(now / _BEAT / every), min(interval, _LONGEST_HOLD)
        if self._beats is None or beat == self._beat or beat * _BEAT - now > longest:
            return False
        self._beat, shared = beat, self._beats(beat)
        clump = Clump(key_point=shared.random())
        offset = shared.choice((0, 1)) * self._rng.random() * self._dispatcher.usual_duration()
        self._dispatcher.release(Turn(due, Slot(clump)), beat * _BEAT - now - offset)
        return True
