"""Computation of the lowest and highest value that a read of a counter may return under concurrent
updates.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import cached_property
from itertools import accumulate
from math import gcd

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.realtime_order import Moment, completion, invocation
from planc_runtime.history import Operation, Outcome

COUNTS = frozenset({"increment", "decrement"})
_MOST_SIZES = 128
"""The search for a possible sum takes longer with each distinct amount. With more amounts, or with
fractional ones, a read may return anything between the lowest and the highest possible value."""
_LARGEST_SUM = 1 << 16
"""In multiples of the amounts' greatest common divisor. The search needs one bit for each."""
_LARGEST_EXACT = 2**53
"""Above it, the prefix sums are rounded."""


class CounterBounds:
    """Prefix sums of one counter's changes, by invocation and by completion."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        changes = [(operation, amount_of(operation)) for operation in operations]
        self._invoked = _Sums((invocation(o), amount) for o, amount in changes)
        self._ended = _Sums((completion(o), amount) for o, amount in changes)
        self._changes = changes

    @cached_property
    def _by_size(self) -> dict[int, tuple[list[Moment], list[Moment]]]:
        return _moments_by_size(self._changes)

    def least(self, read: Operation) -> float:
        """Return the lower bound: of the concurrent and indeterminate changes, only decrements
        count.
        """
        return self._ended.gains(invocation(read)) + self._invoked.losses(completion(read))

    def most(self, read: Operation) -> float:
        return self._ended.losses(invocation(read)) + self._invoked.gains(completion(read))

    def can_exceed_least(self, read: Operation, excess: float) -> bool:
        """Return whether some of the changes that a read may include add up to this difference.

        It is true if the amounts are too many or too large to tell quickly.
        """
        if not self._by_size:
            return True
        # The changes that are left out add up to the rest. Rounding absorbs a fractional start.
        target = round(min(excess, self.most(read) - self.least(read) - excess), 6)
        if target <= 0 or self._invoked.volume > _LARGEST_EXACT:
            return True
        unit = gcd(*self._by_size)
        steps, rest = divmod(target, unit)
        if rest or steps > _LARGEST_SUM:
            return not rest
        sums, mask = 1, (2 << int(steps)) - 1
        for size, (invoked, ended) in self._by_size.items():
            count = bisect_left(invoked, completion(read)) - bisect_left(ended, invocation(read))
            count, batch = min(count, int(target) // size), 1
            # Batches of 1, 2, 4 and so on can form every count.
            while count > 0:
                sums |= (sums << size // unit * min(batch, count)) & mask
                count, batch = count - batch, batch * 2
        return bool(sums >> int(steps))

    def acknowledged(self, before: Moment) -> float:
        """Return the sum of the changes that were acknowledged before a moment."""
        return self._ended.gains(before) + self._ended.losses(before)

    def counted(self, read: Operation) -> bool:
        """Return whether any change was acknowledged before a read was invoked."""
        return self._ended.any(invocation(read))

    def first_acknowledged(self, read: Operation) -> Operation | None:
        """Return the first of the changes that a read must include."""
        acknowledged = (o for o, _ in self._changes if o.outcome is Outcome.OK)
        return next((o for o in acknowledged if completion(o) < invocation(read)), None)

    def begun_by(self, read: Operation) -> list[Operation]:
        """Return the changes that a read must or may include."""
        return [each for each, _ in self._changes if invocation(each) < completion(read)]

    def sums(self, read: Operation) -> list[str]:
        acknowledged = self.acknowledged(invocation(read))
        low, high = self.least(read) - acknowledged, self.most(read) - acknowledged
        return [
            f"changes acknowledged before it began: {acknowledged:+g}",
            f"changes concurrent with it or of unknown outcome: {low:+g} to {high:+g}",
        ]


class _Sums:
    """Separate prefix sums of a counter's increments and decrements over time."""

    def __init__(self, changes: Iterable[tuple[Moment, float]]) -> None:
        ordered = sorted(changes)
        self._moments = [moment for moment, _ in ordered]
        self._gains = list(accumulate((max(0.0, a) for _, a in ordered), initial=0.0))
        self._losses = list(accumulate((min(0.0, a) for _, a in ordered), initial=0.0))

    @property
    def volume(self) -> float:
        return self._gains[-1] - self._losses[-1]

    def gains(self, before: Moment) -> float:
        return self._gains[bisect_left(self._moments, before)]

    def any(self, before: Moment) -> bool:
        return bool(bisect_left(self._moments, before))

    def losses(self, before: Moment) -> float:
        return self._losses[bisect_left(self._moments, before)]


def _moments_by_size(
    changes: Sequence[tuple[Operation, float]],
) -> dict[int, tuple[list[Moment], list[Moment]]]:
    """Return the sorted invocations and completions by amount, if only some sums are possible."""
    sizes = {abs(amount) for _, amount in changes} - {0}
    if sizes == {1} or len(sizes) > _MOST_SIZES or not all(each % 1 == 0 for each in sizes):
        return {}
    groups: dict[int, list[Operation]] = defaultdict(list)
    for operation, amount in changes:
        if amount:
            groups[int(abs(amount))].append(operation)
    return {
        size: (sorted(map(invocation, group)), sorted(map(completion, group)))
        for size, group in groups.items()
    }


def amount_of(operation: Operation) -> float:
    amount = number(canonical(operation.args[1])) if len(operation.args) > 1 else 1
    return amount if operation.f == "increment" else -amount
