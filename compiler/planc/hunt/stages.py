"""The stages of a hunt as its threads see them, and the loop in which the threads share them."""

import math
import threading
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass

_POLL_SECONDS = 0.25
"""A stage can become due because time has passed, which no other thread announces."""


@dataclass(frozen=True, eq=False)
class Stage:
    step: Callable[[], bool]
    """Does one piece of the stage's work, usually one run. Returns False if none is due."""
    share: float
    """The share of the threads that the stage gets while the other stages have work too."""


def quota(share: float, threads: int) -> int:
    return math.ceil(share * threads)


class Dispatcher:
    """Gives a free thread to the first stage that has work and is below its share, or else to the
    first that has work.
    """

    def __init__(self, stages: Sequence[Stage], threads: int) -> None:
        self._stages = stages
        self._threads = threads
        self._changed = threading.Condition()
        self._running: Counter[Stage] = Counter()
        self._busy = self._steps = 0
        self._is_over = False

    def work(self) -> None:
        """Run steps until no stage has work and no other thread can create any."""
        while True:
            with self._changed:
                if self._is_over:
                    return
                self._busy += 1
                steps_before = self._steps
            has_run = False
            try:
                has_run = self._step_within_share() or any(map(self._step, self._stages))
            finally:
                with self._changed:
                    self._busy -= 1
                    self._steps += has_run
                    if self._steps == steps_before and self._busy:
                        self._changed.wait(_POLL_SECONDS)
                    else:
                        self._is_over |= self._steps == steps_before
                        self._changed.notify_all()

    def _step_within_share(self) -> bool:
        return any(self._step(each, quota(each.share, self._threads)) for each in self._stages)

    def _step(self, stage: Stage, limit: float = math.inf) -> bool:
        with self._changed:
            if self._running[stage] >= limit:
                return False
            self._running[stage] += 1
        try:
            return stage.step()
        finally:
            with self._changed:
                self._running[stage] -= 1
