"""A recording of the steps of all nodes."""

from collections import Counter
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace

from planc_runtime.interfaces.io_steps import BlindSpot, IoStep, TracedSteps

MAX_STEPS = 20_000


class Trace:
    """A `StepTrace`. `refresh` makes the nodes report what they have done, and adapt to the end."""

    def __init__(
        self, marker: str, spots: Iterable[BlindSpot], refresh: Callable[[], Awaitable[None]]
    ) -> None:
        self.marker = marker
        self.is_open = True
        self.spots = dict.fromkeys(spots)
        self._refresh = refresh
        self._steps: list[IoStep] = []
        self._truncated = False

    def add(self, step: IoStep) -> None:
        if len(self._steps) < MAX_STEPS:
            self._steps.append(step)
        else:
            self._truncated = True

    async def read(self) -> TracedSteps:
        if self.is_open:
            await self._refresh()
        steps = sorted(self._steps, key=lambda step: step.time)
        return TracedSteps(_numbered(steps), tuple(self.spots), self._truncated)

    async def close(self) -> None:
        if self.is_open:
            await self._refresh()
            self.is_open = False
            await self._refresh()


def _numbered(steps: list[IoStep]) -> tuple[IoStep, ...]:
    """Count as a trigger does. A pattern can also match steps with other labels."""
    patterns = dict.fromkeys(step.pattern for step in steps)
    seen: Counter[object] = Counter()
    marked: Counter[object] = Counter()
    numbered = []
    for step in steps:
        for pattern in patterns:
            if pattern.matches(step.node, step.verb, step.texts, step.peer):
                seen[pattern] += 1
                marked[pattern] += step.marked
        own = step.pattern
        numbered.append(replace(step, ordinal=seen[own], marked_ordinal=marked[own] * step.marked))
    return tuple(numbered)
