"""The states of an armed trigger, and of a call at which triggers hold a node."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from typing import Protocol

from planc_runtime.interfaces.io_steps import IoStep, StepPattern, Trigger
from planc_vocabulary.io_steps import Moment, Verb

QUIET = 0.05
"""Seconds without a step after which the other threads of a held node count as finished.

A crash at once would hide the bugs in which another thread acknowledges the operation.
"""
MAX_SETTLING = 0.2
"""The longest wait for that, because a node under load never becomes quiet."""
_MAX_PATTERNS = 200


class HeldCall(Protocol):
    """A call of a node that waits for a decision."""

    def proceed(self, *, refuse: bool, freeze: bool) -> None:
        """Execute the call, or fail it with ENOSPC.

        With `freeze`, hold all later steps of the node, and then call `Hold.executed`.
        """

    def thaw(self) -> None:
        """End the freeze."""


class Armed:
    """An `ArmedTrigger`."""

    def __init__(
        self, trigger: Trigger, now: Callable[[], float], refresh: Callable[[], Awaitable[None]]
    ) -> None:
        self.trigger = trigger
        self.seen: Counter[StepPattern] = Counter()
        self.copies: set[str] = set()
        self.is_released = False
        self.hold: Hold | None = None
        self._now = now
        self._refresh = refresh
        self._matches = 0
        self._last_step = 0.0
        self._step: asyncio.Future[IoStep] = asyncio.get_running_loop().create_future()

    def note(self, step: IoStep) -> None:
        """Take note of any step of the node."""
        self._last_step = max(self._last_step, step.time)
        if len(self.seen) < _MAX_PATTERNS or step.pattern in self.seen:
            self.seen[step.pattern] += 1
            if step.verb is Verb.RENAMES and any(map(self._is_own_file, step.texts[1:])):
                self.copies.add(step.label)

    def _is_own_file(self, path: str) -> bool:
        own = self.trigger.pattern
        is_named = not own.verb.is_message and own.label != "*"
        return is_named and own.matches(own.node, own.verb, [path], "")

    def fires_at(self, step: IoStep, content: bytes) -> bool:
        """Count a step at which the node can be held, and return whether it is the wanted one."""
        wanted = self.trigger
        if self.hold is not None or wanted.marker.encode() not in content:
            return False
        if not wanted.pattern.matches(step.node, step.verb, step.texts, step.peer):
            return False
        self._matches += 1
        return self._matches >= wanted.occurrence

    def reach(self, step: IoStep) -> None:
        if not self._step.done():
            self._step.set_result(replace(step, ordinal=self._matches))

    async def reached(self) -> IoStep:
        step = await asyncio.shield(self._step)
        is_before = self.trigger.moment is Moment.BEFORE
        while True:
            # A simulated node can be ahead of the world's clock, so `step.time` may be to come.
            quiet = min(self._last_step + QUIET, step.time + MAX_SETTLING)
            wait = (quiet if is_before else step.time) - self._now()
            if wait <= 1e-6:
                return step
            await asyncio.sleep(wait)

    async def release(self, *, refuse: bool = False) -> None:
        if not self.is_released:
            self.is_released = True
            if self.hold is not None:
                self.hold.leave(self, refuse=refuse)
            await self._refresh()


class Hold:
    """One call, which waits first for the triggers before it and then for those after it."""

    def __init__(self, step: IoStep, call: HeldCall, triggers: Sequence[Armed]) -> None:
        self._step = step
        self._call = call
        self._before = [each for each in triggers if each.trigger.moment is Moment.BEFORE]
        self._after = [each for each in triggers if each.trigger.moment is Moment.AFTER]
        self._refuse = False
        for each in triggers:
            each.hold = self

    def begin(self) -> None:
        for each in self._before:
            each.reach(self._step)
        if not self._before:
            self._proceed()

    def executed(self, time: float) -> None:
        """Report that the call has returned, and that the node is frozen."""
        for each in self._after:
            each.reach(replace(self._step, time=time))

    def node_ended(self) -> None:
        """Report the end of the node. Triggers after a call that never executed wait on."""
        if self._before:
            for each in self._after:
                each.hold = None
        else:
            self.executed(self._step.time)
        self._before, self._after = [], []

    def leave(self, armed: Armed, *, refuse: bool) -> None:
        if armed in self._before:
            self._before.remove(armed)
            self._refuse |= refuse and not self._step.verb.is_message
            if not self._before:
                self._proceed()
        elif armed in self._after:
            self._after.remove(armed)
            if not (self._before or self._after):
                self._call.thaw()

    def _proceed(self) -> None:
        self._call.proceed(refuse=self._refuse, freeze=bool(self._after))
