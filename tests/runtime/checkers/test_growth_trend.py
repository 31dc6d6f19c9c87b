"""Series whose cause is known, judged as a `repeat 10 times` with its extra rounds judges them."""

from itertools import accumulate
from random import Random

import pytest

from planc_runtime.checkers.growth_trend import Trend, trend_of

ROUNDS = range(40)
LEAKS = {
    "steady": lambda r: list(ROUNDS),
    "every third round": lambda r: [i // 3 for i in ROUNDS],
    "most rounds": lambda r: list(accumulate(int(r.random() < 0.8) for _ in ROUNDS)),
    "noisy": lambda r: [i + r.randint(0, 6) for i in ROUNDS],
    "spikes": lambda r: [i + 50 * (r.random() < 0.1) for i in ROUNDS],
    "after a burst": lambda r: [100 if i < 3 else i for i in ROUNDS],
    "behind a pool": lambda r: [min(20 * i, 100) + i for i in ROUNDS],
}
HEALTHY = {
    "constant": lambda r: [7] * 40,
    "noise": lambda r: [r.random() for _ in ROUNDS],
    "step": lambda r: sorted(r.choices([3, 9], [1, 4], k=40)),
    "pool of 10": lambda r: [min(i, 10) for i in ROUNDS],
    "noisy pool of 20": lambda r: [min(i, 20) + r.randint(0, 2) for i in ROUNDS],
    "garbage collection": lambda r: [i % 7 for i in ROUNDS],
}


def outcomes(make):
    for seed in range(30):
        samples = make(Random(seed))
        is_settled = any(trend_of(samples[:n]) is Trend.SETTLED for n in range(10, 41))
        yield Trend.LEVEL if is_settled else trend_of(samples)


@pytest.mark.parametrize("name", [*LEAKS, *HEALTHY])
def test_a_series_is_never_misjudged_and_seldom_unclear(name):
    right = Trend.GROWING if name in LEAKS else Trend.LEVEL
    found = list(outcomes((LEAKS | HEALTHY)[name]))
    assert set(found) <= {right, Trend.UNCLEAR}
    assert found.count(right) >= 27


@pytest.mark.parametrize("samples", [[], [1, 1, 1, 1], [1, 2, 4, 3, 5], [1, 2, 3, 4, 5, 5]])
def test_a_short_series_may_decide_nothing(samples):
    assert trend_of(samples) is Trend.UNCLEAR
