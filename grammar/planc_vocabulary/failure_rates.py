"""How often a saved finding failed in its replays, and how many passes therefore show a fix.

A finding records its rate in a tag, such as `failed-9-of-10`, so that every way to run it repeats
it often enough.
"""

import math
import re
from collections.abc import Iterable
from typing import NamedTuple

from planc_vocabulary.phrases import plural

UNCONFIRMED = "hunt-unconfirmed"
"""The tag of a finding that no replay has shown to fail. Its pass is inconclusive."""
_TAG = re.compile(r"failed-([1-9][0-9]?)-of-([1-9][0-9]?)")
_ACCEPTED_LUCK = 0.05
"""The chance that a scenario whose bug remains passes all its runs."""


class FailureRate(NamedTuple):
    failures: int
    runs: int

    @property
    def tag(self) -> str:
        return f"failed-{self.failures}-of-{self.runs}" if self.failures else UNCONFIRMED

    @property
    def passes_needed(self) -> int:
        """The number of passes in a row that are unlikely to be luck. It needs a failure."""
        # A few runs cannot show that a scenario always fails, so one more pass is assumed.
        chance_to_pass = 1 - self.failures / (self.runs + 1)
        return math.ceil(math.log(_ACCEPTED_LUCK) / math.log(chance_to_pass))

    def __str__(self) -> str:
        return f"{self.failures} of {plural(self.runs, 'run')}"


def rate_in(tags: Iterable[str]) -> FailureRate | None:
    """Return the rate that a scenario's tags record. Of several, the rarest failure counts."""
    matches = filter(None, map(_TAG.fullmatch, tags))
    rates = (FailureRate(int(each[1]), int(each[2])) for each in matches)
    possible = (each for each in rates if each.failures <= each.runs)
    return max(possible, key=lambda each: each.passes_needed, default=None)
