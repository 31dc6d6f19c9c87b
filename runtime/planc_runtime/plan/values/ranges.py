"""The value of a range such as `1..5`."""

from dataclasses import dataclass

from planc_runtime.errors import CannotRun
from planc_runtime.plan.values.value_formatting import show


@dataclass(frozen=True, slots=True)
class Range:
    """A range with both of its ends. As an amount, it is sampled uniformly."""

    low: float
    high: float

    def whole_numbers(self) -> range | None:
        """Return the numbers from one end to the other, or None unless both are whole."""
        ends = (self.low, self.high)
        if all(isinstance(end, int | float) and end % 1 == 0 for end in ends):
            return range(int(self.low), int(self.high) + 1)
        return None

    def __repr__(self) -> str:
        return f"{show(self.low)}..{show(self.high)}"


def require_single(amount: object) -> None:
    """Raise CannotRun for a range in a place that cannot draw from it."""
    if isinstance(amount, Range):
        # The compiler accepts it, because the other scenarios of such a plan can run.
        message = f"a single value is needed in place of the range {amount}"
        raise CannotRun(message, help="write one of its values")
