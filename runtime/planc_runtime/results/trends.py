"""Data types for the trend of each measured metric over recent runs, as stored in the
`summary.json` of a run.
"""

from planc_runtime.results.json_record import Record


class Comparison(Record):
    """The recent runs relative to a set of reference runs. It is empty if there are too few."""

    before: float | None = None
    """The median of the reference runs."""
    ratio: float | None = None
    interval: tuple[float, float | None] | None = None
    """The 95 % confidence interval of the ratio. An unbounded end is None."""
    change: str = ""
    """Both medians with their unit: "from 12 ms to 31 ms"."""
    by_seed: bool = False
    """True if the seed alone may explain the difference. A replay on sim is not a new sample."""


class MeasureTrend(Comparison):
    """The values that one expectation measured in recent runs, relative to earlier runs."""

    plan: str
    scenario: str
    title: str = ""
    text: str
    unit: str
    better: str
    """"lower" or "higher"."""
    runs: int
    now: float
    """The median of the recent runs."""
    last: float
    """The value of this run."""
    lately: float | None = None
    """The best of the last three runs, divided by the worst run before the last five."""
    jump: float | None = None
    """The ratio by which the newest runs lie outside the range of all earlier runs."""
    since_first: Comparison | None = None
    """The comparison with the first runs, once there are other runs in between."""
