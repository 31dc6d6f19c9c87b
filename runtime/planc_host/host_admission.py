"""Admission control for the runs of `planc run` and `planc hunt` on real servers.

A cluster mostly waits for timers, so a host can run more clusters than it has cores. Another run
starts only while the host has idle time. A run that depends on timing asks to be `alone`: it
shares the host only with runs that leave it mostly idle.
"""

import math
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from enum import IntEnum

from planc_host.host_load import Reading
from planc_host.system_calls.resources import usable_cpus

PERIOD = 0.25
"""Seconds between two readings."""
SPACING = 0.75
"""Seconds between two admissions, so that the readings include the load of the previous run."""
_WINDOW = 2.0
"""The seconds over which the load is averaged."""
_MAX_BUSY, _MAX_BUSY_BESIDE_ALONE = 0.75, 0.35
"""The share of the CPUs in use above which no further run starts. The load of one run says little
about that of the next, because a cluster's start takes far more than its waits."""
_MAX_BUSY_FOR_A_START = 0.9
_RUNS_TO_RECOVER, _SECONDS_TO_RECOVER = 10, 30.0
"""The number of runs, or their length, after which an overloaded host gets one more at once."""
_MEMORY_RESERVE = 256 << 20
_RUNS_PER_CORE = 4
"""A cap for scenarios that look idle while they wait, and may all become busy at once."""


class Priority(IntEnum):
    """One run of each priority executes at any load, but none of the last during the opening."""

    OPENING = 0
    CONFIRMATION = 1
    POINTS = 2
    NORMAL = 3


@dataclass(eq=False)
class Slot:
    """One run's permission to execute."""

    alone: bool
    priority: Priority = Priority.NORMAL
    peak: int = 1
    """The largest number of runs that executed at once during this one."""
    readings: int = 0
    is_overloaded: bool = False
    """Whether the run has observed that a lack of CPU time may explain its result."""
    admitted: Reading | None = None


class HostAdmission:
    """First-come queue of runs. Without `by_load`, the caller limits their number itself."""

    def __init__(self, read: Callable[[], Reading], *, by_load: bool = True) -> None:
        self._read = read
        self._by_load = by_load
        self.is_one_at_a_time = False
        """Whether runs share a file, so that a further one would only wait for its turn."""
        self._changed = threading.Condition()
        self._readings = deque([read()])
        self._waiting: list[Slot] = []
        self._running: list[Slot] = []
        self._last_admission = self._readings[0]
        self._memory_without_runs = self._readings[0].memory
        self._limit = math.inf
        """The number of concurrent runs. It falls after an overload and then recovers slowly."""

    @contextmanager
    def slot(
        self, *, alone: bool, cancelled: Callable[[], bool], priority: Priority = Priority.NORMAL
    ) -> Iterator[Slot | None]:
        """Wait for a run's turn. Yield None if it is cancelled first."""
        slot = Slot(alone, priority)
        try:
            yield slot if self._wait(slot, cancelled) else None
        finally:
            self.release(slot)

    def has_room(self, *, is_light: bool = False, is_settled: bool = False) -> bool:
        """Return whether a further run may start now, for a caller that cannot wait in `slot`.

        `is_light` says that the run's load is known to fit, so that only its start needs room.
        `is_settled` says that the starts of all other runs are over, so that it need not wait.
        """
        with self._changed:
            self.sample()
            return self._has_room(Slot(alone=False), is_light=is_light, is_settled=is_settled)

    def admit(self) -> Slot:
        """Count a run that starts, until its slot is released."""
        with self._changed:
            self._admit(slot := Slot(alone=False))
        return slot

    def had_idle_time(self, slot: Slot) -> bool:
        """Return whether the host, on average since a run began, had room for another one."""
        with self._changed:
            since = slot.admitted or self._readings[0]
            return _busy_share(since, self._read()) <= _MAX_BUSY

    def release(self, slot: Slot) -> None:
        with self._changed:
            for slots in (self._waiting, self._running):
                if slot in slots:
                    slots.remove(slot)
            if slot.peak > 1 and slot.is_overloaded:
                self._limit = min(self._limit, slot.peak - 1)
            elif slot.readings and not slot.is_overloaded:
                seconds = slot.readings * PERIOD
                self._limit += max(1 / _RUNS_TO_RECOVER, seconds / _SECONDS_TO_RECOVER)
            self._changed.notify_all()

    def sample(self) -> None:
        """Take a reading if one is due. Running and waiting runs call this regularly."""
        with self._changed:
            last, now = self._readings[-1], self._read()
            if now.time - last.time < PERIOD:
                return
            self._readings.append(now)
            while now.time - self._readings[1].time >= _WINDOW:
                self._readings.popleft()
            for slot in self._running:
                slot.readings += 1

    def _wait(self, slot: Slot, cancelled: Callable[[], bool]) -> bool:
        with self._changed:
            self._waiting.append(slot)
            # Replays go first, or each would wait for a whole round of new schedules.
            # The later stages have their shares of the threads, so they need no order here.
            self._waiting.sort(key=lambda e: (min(e.priority, Priority.POINTS), not e.alone))
        while not cancelled():
            with self._changed:
                if self._waiting[0] is slot or self._is_entitled(slot):
                    self.sample()
                    if self._has_room(slot):
                        self._waiting.remove(slot)
                        self._admit(slot)
                        return True
                self._changed.wait(PERIOD)
        return False

    def _admit(self, slot: Slot) -> None:
        slot.admitted = self._last_admission = self._readings[-1]
        if not self._running:
            self._memory_without_runs = self._last_admission.memory
        self._running.append(slot)
        for each in self._running:
            each.peak = max(each.peak, len(self._running))
        self._changed.notify_all()

    def _is_entitled(self, slot: Slot) -> bool:
        others = [each for each in (*self._running, *self._waiting) if each is not slot]
        if slot.alone or (slot.priority >= Priority.POINTS and any(e.alone for e in others)):
            return False
        if slot.priority is Priority.NORMAL and any(e.priority is Priority.OPENING for e in others):
            return False
        return all(each.priority is not slot.priority for each in self._running)

    def _has_room(self, slot: Slot, *, is_light: bool = False, is_settled: bool = False) -> bool:
        running, now = len(self._running), self._readings[-1]
        if not running or self.is_one_at_a_time:
            return not running
        needs_calm = slot.alone or any(each.alone for each in self._running)
        if not needs_calm and not self._by_load:
            return True
        memory_per_run = max(0.0, self._memory_without_runs - now.memory) / running
        if now.memory < _MEMORY_RESERVE + 2 * memory_per_run:
            return False
        if not needs_calm and self._is_entitled(slot):
            return True
        spacing = PERIOD if is_settled else SPACING
        if running + 1 > self._limit or now.time - self._last_admission.time < spacing:
            return False
        recent = next(each for each in self._readings if now.time - each.time <= SPACING)
        if is_light:
            return _busy_share(recent, now) <= _MAX_BUSY_FOR_A_START
        busy = max(_busy_share(self._readings[0], now), _busy_share(recent, now))
        return busy <= (_MAX_BUSY_BESIDE_ALONE if needs_calm else _MAX_BUSY)


def most_clusters() -> int:
    """Return the largest number of clusters that run at once, however idle the host is."""
    return _RUNS_PER_CORE * len(usable_cpus())


def _busy_share(earlier: Reading, later: Reading) -> float:
    elapsed = later.time - earlier.time
    return (later.busy - earlier.busy) / elapsed if elapsed else 0.0
