"""Times and durations that a plan states only within bounds."""

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Time:
    """A time or a duration in seconds. Calls and other single actions count as instant."""

    earliest: float
    latest: float
    """Infinite if the plan states no limit."""
    estimate: float
    """A finite value for the tools that need one number. `Guesses` determines it."""

    @classmethod
    def of(cls, seconds: float) -> Time:
        return cls(seconds, seconds, seconds)

    @property
    def exact(self) -> float | None:
        """The only possible value, or None if there are several."""
        return self.earliest if self.earliest == self.latest else None

    def __add__(self, other: Time) -> Time:
        return Time(
            self.earliest + other.earliest,
            self.latest + other.latest,
            self.estimate + other.estimate,
        )

    def __mul__(self, count: Time) -> Time:
        # Zero times infinity is not a number, but any number of instant rounds takes no time.
        latest = self.latest * count.latest if self.latest and count.latest else 0.0
        return Time(self.earliest * count.earliest, latest, self.estimate * count.estimate)


ZERO = Time.of(0.0)


def last_of(times: Sequence[Time]) -> Time:
    """Return the time at which all of some concurrent statements have ended."""
    return Time(
        max((each.earliest for each in times), default=0.0),
        max((each.latest for each in times), default=0.0),
        max((each.estimate for each in times), default=0.0),
    )


def one_of(times: Sequence[Time]) -> Time:
    """Return the duration of a choice between branches. The estimate is that of the longest."""
    longest = last_of(times)
    shortest = min((each.earliest for each in times), default=0.0)
    return Time(shortest, longest.latest, longest.estimate)


@dataclass(frozen=True)
class Guesses:
    """What an estimate assumes where the plan leaves a time open. The defaults suit a diagram."""

    place_in_range: float = 0.5
    """The value of `1s..3s`, from 0 for its low end to 1 for its high end."""
    share_of_deadline: float = 1.0
    """How much of its `within` a wait for a condition takes."""
    unknown_wait: float = 2.0
    """The seconds of a wait or an exploration whose duration only a run shows."""
    unknown_length: float = 2.0
    """The seconds of such a `run`, `over` or fault."""
    unknown_rounds: int = 1
    """The rounds of a loop whose count only a run shows."""
    statement: float = 0.0
    """The seconds before each statement. A tiny value keeps instant statements in order."""
