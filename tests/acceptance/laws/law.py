"""A law of verdicts, and the pairs of cases on which it is tested."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from enum import StrEnum
from random import Random

from .case import Case, Way

type Cases = tuple[Case, Case]
type Variation = Callable[[Random], Cases]
"""Draws two cases that differ in one way."""


class Verdict(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    ERROR = "error"
    REFUSED = "refused"
    """The plan does not compile."""


class Demand(StrEnum):
    STAYS_FAILED = "if the first fails, the second does not pass"
    FAILS_ALIKE = "if either fails, the other does not pass"
    SAME_VERDICT = "both have the same verdict"


@dataclass(frozen=True)
class Law:
    name: str
    statement: str
    demand: Demand
    variations: Mapping[str, Variation]
    real_time_variations: Mapping[str, Variation]
    """The variations that need real processes, and so take seconds."""

    def draw(self, variation: str, seed: int, number: int) -> Pair:
        """Return a pair that depends on no other variation or number."""
        name = f"{self.name}/{variation}/{number}"
        vary = {**self.variations, **self.real_time_variations}[variation]
        return Pair(self, name, *vary(Random(f"{seed}/{name}")))


@dataclass(frozen=True)
class Pair:
    law: Law
    name: str
    first: Case
    second: Case

    def is_broken_by(self, first: Verdict, second: Verdict) -> bool:
        if self.law.demand is Demand.STAYS_FAILED:
            return (first, second) == (Verdict.FAILED, Verdict.PASSED)
        # A busy host can make any run of real processes inconclusive.
        if self.law.demand is Demand.FAILS_ALIKE or self.second.way is Way.LOCAL:
            return {first, second} == {Verdict.FAILED, Verdict.PASSED}
        return first != second


def named(*variations: Variation) -> dict[str, Variation]:
    return {variation.__name__.replace("_", "-"): variation for variation in variations}
