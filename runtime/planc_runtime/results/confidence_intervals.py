"""Wilson score confidence interval for a proportion, such as a failure rate."""

import math

Z_95 = 1.959963984540054
"""The quantile of the normal distribution for a two-sided 95 % interval."""


def wilson(hits: int, trials: int, z: float = Z_95) -> tuple[float, float]:
    """Return Wilson's score interval (1927) for a proportion, or (0, 1) without trials.

    Unlike the normal approximation, it stays inside [0, 1] and is informative when no trial or
    every trial is a hit, which is the usual case in testing.
    """
    if trials == 0:
        return (0.0, 1.0)
    share = hits / trials
    weight = 1 + z * z / trials
    centre = (share + z * z / (2 * trials)) / weight
    spread = z / weight * math.sqrt(share * (1 - share) / trials + z * z / (4 * trials * trials))
    return (max(0.0, centre - spread), min(1.0, centre + spread))
