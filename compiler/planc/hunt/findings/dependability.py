"""The comparison of how dependably two forms of a failure recur.

A smaller plan may fail once by luck, and would then be useless as a regression test.
"""

from dataclasses import dataclass

MIN_FAILURES = 2
"""One failed replay may be the same luck as the run for which the plan was chosen."""
_ABOUT_AS_OFTEN = 0.75
"""Ten replays cannot tell rates apart that are closer than this."""
_MIN_SECONDS = 0.001


@dataclass
class Runs:
    """The finished runs of one plan."""

    count: int = 0
    failures: int = 0
    seconds: float = 0.0

    def add(self, seconds: float, *, has_failed: bool) -> None:
        self.count += 1
        self.failures += has_failed
        self.seconds += max(seconds, _MIN_SECONDS)

    def is_as_dependable_as(self, original: Runs) -> bool:
        """Return whether this plan fails about as often for the time that it takes.

        For example, 4 failures in 10 runs of 10 s are as good as 8 in 10 runs of 20 s.
        """
        if self.failures < MIN_FAILURES:
            return False
        if self.failures == self.count:
            return True
        per_second = self.failures / self.seconds
        return per_second >= _ABOUT_AS_OFTEN * original.failures / original.seconds
