"""The rules of `let`, `set`, `for`, `repeat`, `pick` and `wait`, and of all that has a deadline.

They do no I/O, so the lines of a scenario, the actions of its blocks and the steps of a flow all
use them. A caller only fetches values beforehand, waits, and decides what a missing value ends.
"""

from collections.abc import Callable, Sequence
from random import Random
from typing import Any, SupportsFloat

from planc_runtime.interfaces.exchange import Quote
from planc_runtime.plan.expressions.expr import (
    NamedValue,
    cell_texts_of,
    describe,
    require_complete,
    value_of,
)
from planc_runtime.plan.expressions.type_errors import Source, origin_of_item, source_of, type_error
from planc_runtime.plan.expressions.written_cells import with_texts
from planc_runtime.plan.statements.expectations import drawn
from planc_runtime.plan.values.cell_texts import texts_at
from planc_runtime.plan.values.comparisons import with_type
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.ranges import require_single
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary import limits
lazy from planc_runtime.plan.expressions.empty_lists import (
    QuantifiedValue,
    has_quantifier,
    vacuous_part,
)
lazy from planc_runtime.plan.expressions.loop_items import loop_items

ROUNDING = 1e-6
"""Seconds that absorb the rounding errors in a sum of waits that just meets its deadline."""
POLL_INTERVAL = 0.1
"""Seconds between two attempts of a call, unless the plan gives them after `every`."""
_LONGEST_BACKOFF = 0.5
_SHORTEST_ROUND = 0.001
"""Seconds that a round of `repeat until` takes at least, so that simulated time reaches its end."""


def with_origin(
    found: Any, name: str, value: Any, scope: Scope, quotes: tuple[Quote, ...] = ()
) -> NamedValue:
    """Name the value of an expression, and keep what a later check must know about it."""
    if isinstance(found, bool) and ((part := vacuous_part(value, scope)) or has_quantifier(value)):
        return QuantifiedValue(found, name, quotes=quotes, vacuous_part=part)
    written = with_texts(found, cell_texts_of(value, scope))
    return NamedValue(written, name, quotes=quotes, source=source_of(value, scope))


def loop_values(values: Any, scope: Scope) -> Sequence[Any]:
    """Return what the name of a `for` stands for in each round."""
    found = value_of(values, scope)
    require_complete(found, values, scope)
    try:
        items = loop_items(found)
    except Missing as missing:
        if found is None:
            raise
        raise type_error(missing.message, scope, (values, found)) from None
    if items and (source := source_of(values, scope)) is not Source.PLAN:
        # The name must know that the system has chosen the types of its values.
        return [
            e if isinstance(e, NodeSet) else NamedValue(e, source=origin_of_item(source, at))
            for at, e in enumerate(items)
        ]
    if not (texts := cell_texts_of(values, scope)):
        return items
    return [with_texts(each, texts_at(texts, at)) for at, each in enumerate(items)]


def repetitions(times: Any, scope: Scope) -> int:
    """Return the number of rounds of `repeat N times`."""
    return int(check_limit(limits.REPEATS, _number(times, value_of(times, scope), scope)))


def picked(count: Any, weights: Sequence[Any], scope: Scope, rng: Random) -> list[int]:
    """Return the positions of the choices that a `pick` executes, in their order."""
    wanted = int(_number(count, value_of(count, scope), scope))
    left = {at: _number(each, value_of(each, scope), scope) for at, each in enumerate(weights)}
    positions: list[int] = []
    for _ in range(min(wanted, len(left))):
        positions += rng.choices(list(left), list(left.values()))
        del left[positions[-1]]
    return positions


def time_bound(within: Any, scope: Scope) -> float:
    """Return the seconds after `within` or `every`."""
    return check_limit(limits.TIME_BOUND, _number(within, value_of(within, scope), scope))


def length_of(duration: Any, scope: Scope, rng: Random | None = None) -> float:
    """Return the seconds of a `stays`, or with `rng` those of a `wait`, which can be a range."""
    found = value_of(duration, scope)
    amount = found if rng is None else drawn(found, rng)
    return check_limit(limits.DURATION, _number(duration, amount, scope))


def _number(expression: Any, found: Any, scope: Scope) -> float:
    if isinstance(found, bool) or not isinstance(found, float | int | SupportsFloat):
        require_single(found)
        message = f"`{describe(expression)}` is {with_type(found)}, but a number is needed"
        raise type_error(message, scope, (expression, found))
    return float(found)


class TimeBound:
    """The time of a `within`, which begins now. Whatever ends after it is too late."""

    def __init__(self, seconds: float, clock: Callable[[], float]) -> None:
        self.seconds = seconds
        self.since = clock()
        self.end = self.since + seconds
        self._clock = clock

    def left(self) -> float:
        return max(0.0, self.end - self._clock())

    def is_missed(self) -> bool:
        return self._clock() > self.end + ROUNDING


class Rounds(TimeBound):
    """The time of a `repeat until`, whose caller looks at the condition before each round."""

    _began = 0.0

    def begin_next(self) -> bool:
        """Begin a round, or return False if the time is over."""
        self._began = self._clock()
        return self._began < self.end

    def pause(self) -> float:
        """Return the seconds between the end of a round and the next look."""
        return max(0.0, self._began + _SHORTEST_ROUND - self._clock())


class Attempts(TimeBound):
    """The time of a call that `until`, `eventually` or `wait until` repeats.

    `every` is the plan's pause between two attempts, or None. planc's own pause doubles from
    `first_pause` up to its usual length, or beyond that if it `backs_off`.
    """

    def __init__(
        self,
        seconds: float,
        clock: Callable[[], float],
        every: Any,
        scope: Scope,
        *,
        first_pause: float = POLL_INTERVAL,
        backs_off: bool = False,
    ) -> None:
        super().__init__(seconds, clock)
        if every is None:
            self._pause = first_pause
            self._longest = _LONGEST_BACKOFF if backs_off else POLL_INTERVAL
        else:
            self._pause = self._longest = time_bound(every, scope)

    def pause(self) -> float:
        """Return the seconds to wait after an attempt that has not met the condition."""
        pause, self._pause = self._pause, min(2 * self._pause, self._longest)
        return min(pause, self.left())

    def is_over(self) -> bool:
        """Return whether the response to a further attempt would be too late."""
        return self.left() <= ROUNDING


class Looks(TimeBound):
    """The time of a `stays` that repeats its own requests. Its last look is at the end."""

    _has_reached_end = False

    def pause(self) -> float | None:
        """Return the seconds between a look and the next, or None if that look was the last."""
        if self._has_reached_end or not (left := self.left()):
            return None
        self._has_reached_end = left <= POLL_INTERVAL + ROUNDING
        return left if self._has_reached_end else POLL_INTERVAL
