"""Schedules that showed new states are kept, and tried again with a small change."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from random import Random

from planc.hunt.base_scenario import Start
from planc.hunt.plan_printer import Case
from planc.hunt.schedule import Strike, in_order
from planc.hunt.trial_generator import SEEDS

_ANEW = 0.5
"""The share of schedules that are drawn as without a guide."""
_LATEST = 30


class Guide:
    def __init__(self, anew: Callable[[Start, Random], Case]) -> None:
        self._anew = anew
        self.states: set[str] = set()
        self._kept: list[tuple[Case, int]] = []

    def learn(self, case: Case, states: set[str]) -> None:
        if new := states - self.states:
            self.states |= new
            self._kept = [*self._kept[-_LATEST:], (case, len(new))]

    def draw(self, start: Start, random: Random) -> Case:
        if not self._kept or random.random() < _ANEW:
            return self._anew(start, random)
        [case] = random.choices(*zip(*self._kept, strict=True))
        strikes = in_order(_moved(each, random) for each in case.strikes)
        return replace(
            case, strikes=strikes, seed=random.choice((case.seed, random.randrange(SEEDS)))
        )


def _moved(strike: Strike, random: Random) -> Strike:
    if not strike.lasts or random.random() < 0.6:
        return strike
    at = strike.at if strike.chained else max(1, strike.at + random.randint(-200, 200))
    return replace(strike, at=at, lasts=max(1, int(strike.lasts * random.uniform(0.5, 1.3))))
