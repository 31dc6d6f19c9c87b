"""Admission control for the runs of `planc hunt` on real servers.

A cluster mostly waits for timers, so a host can run more clusters than it has cores. Another run
starts only while the host has idle time. A run that depends on timing asks to be `alone`: it
shares the host only with runs that leave it mostly idle.
"""

from __future__ import annotations

import math
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from enum import IntEnum

from planc.hunt.host_load import Reading
from planc.hunt.trial_result import NOT_STARTED, UNFINISHED, TrialResult
from planc.runner.violation_classification import SAFETY
from planc_vocabulary.system_calls.resources import usable_cpus

PERIOD = 0.25
"""Seconds between two readings."""
SPACING = 0.75
"""Seconds between two admissions, so that the readings include the load of the previous run."""
_WINDOW = 2.0
"""The seconds over which the load is averaged."""
_MAX_BUSY, _MAX_BUSY_BESIDE_ALONE = 0.75, 0.35
"""The share of the CPUs in use above which no further run starts. The load of one run says little
about that of the next, because a cluster's start takes far more than its waits."""
_RUNS_TO_RECOVER, _SECONDS_TO_RECOVER = 10, 30.0
"""The number of runs, or their length, after which an overloaded host gets one more at once."""
_MEMORY_RESERVE = 256 << 20
_RUNS_PER_CORE = 4
_SEPARATE_CLUSTERS = ("local", "docker")
"""The backends that start a separate cluster on this host for each run."""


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


class Admission:
    """First-come queue of runs. Without `by_load`, the caller limits their number itself."""

    def __init__(self, read: Callable[[], Reading], *, by_load: bool = True) -> None:
        self._read = read
        self._by_load = by_load
        self._changed = threading.Condition()
        self._readings = deque([read()])
        self._waiting: list[Slot] = []
        self._running: list[Slot] = []
        self._last_admission = self._readings[0]
        self._memory_without_runs = self._readings[0].memory
        self._limit = math.inf
        """The number of concurrent runs. It falls after an overload and then recovers slowly."""
        self._can_start: dict[str, bool] = {}
        """For each scenario, whether a cluster has started. False if one has failed to alone."""

    @contextmanager
    def slot(
        self, *, alone: bool, cancelled: Callable[[], bool], priority: Priority = Priority.NORMAL
    ) -> Iterator[Slot | None]:
        """Wait for a run's turn. Yield None if it is cancelled first."""
        slot = Slot(alone, priority)
        try:
            yield slot if self._wait(slot, cancelled) else None
        finally:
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

    def run(
        self,
        start: Callable[[], TrialResult],
        cancelled: Callable[[], bool],
        *,
        alone: bool,
        may_repeat: bool = True,
        priority: Priority = Priority.NORMAL,
        scenario: str | None = None,
        on_failed_start: Callable[[TrialResult], None] = lambda _: None,
    ) -> TrialResult:
        """Execute a run in its turn. Repeat it alone if the others may have made it fail.

        A cluster that does not start says nothing about faults. Its run is repeated even without
        `may_repeat`, if it names a `scenario` that may be able to start.
        """
        with self.slot(alone=alone, cancelled=cancelled, priority=priority) as slot:
            if slot is None:
                return TrialResult(NOT_STARTED)
            result = start()
            slot.is_overloaded = result.is_overloaded
        if scenario is not None:
            # Until a run has ended, the others that execute may have started their clusters.
            if result.failed_to_start and self._can_start.get(scenario, slot.peak > 1):
                on_failed_start(result)
                return self._start_again(start, cancelled, scenario, result)
            self._record_start(scenario, result)
        is_crowded = may_repeat and slot.peak > 1 and result.is_overloaded
        # No lack of CPU time excuses a violation of safety.
        is_certain = any(each.concern == SAFETY for each in result.violations)
        if not is_crowded or is_certain or result.verdict in ("passed", "interrupted", "skipped"):
            return result
        repeated = self.run(start, cancelled, alone=True, may_repeat=False)
        is_finished = repeated.verdict not in ("interrupted", NOT_STARTED)
        if repeated.violations or (is_finished and not result.violations):
            return repeated
        outcome = f"`{result.violations[0].text}` failed" if result.violations else "it ran"
        again = "it did not fail alone" if is_finished else "there was no time to repeat it alone"
        reason = f"{outcome} while other runs overloaded the host, and {again}"
        return replace(result, verdict="inconclusive", violations=(), reason=reason)

    def _start_again(
        self,
        start: Callable[[], TrialResult],
        cancelled: Callable[[], bool],
        scenario: str,
        failed: TrialResult,
    ) -> TrialResult:
        repeated = self.run(start, cancelled, alone=True, may_repeat=False)
        self._record_start(scenario, repeated)
        # The end of the hunt must not hide that no cluster has ever started.
        is_open = repeated.verdict in UNFINISHED and not self._can_start.get(scenario)
        return failed if is_open else repeated

    def _record_start(self, scenario: str, result: TrialResult) -> None:
        if result.failed_to_start:
            self._can_start.setdefault(scenario, False)
        elif result.rounds or result.verdict in ("passed", "failed", "inconclusive"):
            self._can_start[scenario] = True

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
            # The later stages have their shares of the workers, so they need no order here.
            self._waiting.sort(key=lambda e: (min(e.priority, Priority.POINTS), not e.alone))
        while not cancelled():
            with self._changed:
                if self._waiting[0] is slot or self._is_entitled(slot):
                    self.sample()
                    if self._has_room(slot):
                        self._admit(slot)
                        return True
                self._changed.wait(PERIOD)
        return False

    def _admit(self, slot: Slot) -> None:
        self._last_admission = self._readings[-1]
        if not self._running:
            self._memory_without_runs = self._last_admission.memory
        self._waiting.remove(slot)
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

    def _has_room(self, slot: Slot) -> bool:
        running, now = len(self._running), self._readings[-1]
        if not running:
            return True
        needs_calm = slot.alone or any(each.alone for each in self._running)
        if not needs_calm and not self._by_load:
            return True
        memory_per_run = max(0.0, self._memory_without_runs - now.memory) / running
        if now.memory < _MEMORY_RESERVE + 2 * memory_per_run:
            return False
        if not needs_calm and self._is_entitled(slot):
            return True
        if running + 1 > self._limit or now.time - self._last_admission.time < SPACING:
            return False
        recent = next(each for each in self._readings if now.time - each.time <= SPACING)
        busy = max(_busy_share(self._readings[0], now), _busy_share(recent, now))
        return busy <= (_MAX_BUSY_BESIDE_ALONE if needs_calm else _MAX_BUSY)


def default_workers(backend: str) -> int:
    """Return the largest number of concurrent runs of a hunt."""
    cores = len(usable_cpus())
    if backend == "sim":
        return cores
    return _RUNS_PER_CORE * cores if backend in _SEPARATE_CLUSTERS else 1


def _busy_share(earlier: Reading, later: Reading) -> float:
    elapsed = later.time - earlier.time
    return (later.busy - earlier.busy) / elapsed if elapsed else 0.0
