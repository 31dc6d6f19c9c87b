"""What the timeline knows about the values of a plan, without running it."""

from collections.abc import Sequence
from typing import Protocol, Self

from planc import model as m
from planc.model.blocks import statements_of

Bounds = tuple[float, float]
"""The lowest and the highest value of a number."""


class Values(Protocol):
    """The values of the names at one place of a scenario. An instance never changes."""

    def bounds(self, number: m.Expression) -> Bounds | None:
        """Return the bounds of a number or a duration, or None if they are unknown."""

    def target_count(self, fault: m.FaultInjection) -> int | None:
        """Return the number of nodes that a fault affects, or None if it is unknown."""

    def after(self, statement: m.Statement) -> Self:
        """Return the values on the line after a statement, which may have defined names."""

    def inside(
        self, use: m.FaultUse, declared: m.FaultDeclaration
    ) -> tuple[Sequence[m.Statement], Self]:
        """Return the statements of `steps` or a `fault`, and the values that they see."""

    def in_each_round(self, loop: m.For) -> Sequence[Self] | None:
        """Return the values in each round of a loop, or None unless its items are known."""

    def in_any_round(self, loop: m.For) -> tuple[Self, int | None]:
        """Return the values that all rounds of a loop share, and their number if it is known."""


class Constants:
    """The values that the compiler has folded, and the constant arguments of `steps` and faults."""

    def bounds(self, number: m.Expression) -> Bounds | None:
        match number:
            case m.Constant(value=value) | m.Reference(known=True, value=value):
                return (value, value) if isinstance(value, int | float) else None
            case m.Interval():
                low, high = self.bounds(number.low), self.bounds(number.high)
                return (low[0], high[1]) if low and high else None
            case m.Spread():
                center, spread = self.bounds(number.center), self.bounds(number.spread)
                return (center[0] - spread[1], center[1] + spread[1]) if center and spread else None
        return None

    def target_count(self, fault: m.FaultInjection) -> int | None:
        return None

    def after(self, statement: m.Statement) -> Self:
        return self

    def inside(
        self, use: m.FaultUse, declared: m.FaultDeclaration
    ) -> tuple[Sequence[m.Statement], Self]:
        return statements_of(use, declared), self

    def in_each_round(self, loop: m.For) -> Sequence[Self] | None:
        return None

    def in_any_round(self, loop: m.For) -> tuple[Self, int | None]:
        if isinstance(loop.values, m.Interval) and (ends := self.bounds(loop.values)):
            return self, int(ends[1] - ends[0]) + 1
        return self, None
