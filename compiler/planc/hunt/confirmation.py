"""From a failure to a find: made small, written down, and seen to fail again and again."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cache

from planc.hunt.executor import Unusable
from planc.hunt.findings import Finds, Found
from planc.hunt.plan_printer import Case
from planc.hunt.shrinker import shrink
from planc.hunt.trial_result import Tried
from planc.runner.violations import Violation

REPLAYS = 10
"""On `sim` all of them must fail. On real servers they tell the rate, and one is enough."""
_REAL_RUNS = 12
"""That may be spent on making a failure of real servers smaller: each takes its real time."""


@dataclass(frozen=True)
class Confirmer:
    run: Callable[..., Tried]
    """See `Trying.run`."""
    finds: Finds
    exact: bool
    """Whether the same plan is the same run."""

    def found_before(self, case: Case, broken: Violation) -> str | None:
        """Return the plan of an earlier hunt that breaks the same today."""
        for path, text in self.finds.kept(case, broken):
            try:
                tries = range(1 if self.exact else 3)
                if any(self.run(case, text, path).breaks(broken) for _ in tries):
                    return path
            except Unusable:
                """It was edited, or what it uses: that is for `planc check` to tell."""
        return None

    def confirmed(self, case: Case, broken: Violation) -> Found | None:
        """Return the find, which is written; None where the failure does not come again."""

        @cache
        def fails(smaller: Case) -> bool:
            if not self.exact and fails.cache_info().misses > _REAL_RUNS:
                return False
            if case.start.guesses(broken.text) and len(smaller.steps) < len(case.steps):
                # Nodes may well disagree where an operator has done half of the work.
                return False
            try:
                return bool(self.run(smaller).breaks(broken))
            except Unusable:
                return False

        for each in dict.fromkeys((shrink(case, fails, broken.text), case)):
            if (found := self._replayed(each, broken)) is not None:
                self.finds.keep(found)
                return found
        return None

    def _replayed(self, case: Case, broken: Violation) -> Found | None:
        found = self.finds.draft(case, broken)
        failed: list[Tried] = []
        for _ in range(REPLAYS):
            if (tried := self.run(case, found.text, found.path)).breaks(broken):
                failed.append(tried)
            elif self.exact:
                return None
        if not failed:
            return None
        # What is told is what this schedule does, not the one that it was made of.
        broken = failed[0].breaks(broken) or broken
        rate = [] if self.exact else [f"It failed in {len(failed)} of {REPLAYS} runs."]
        text = self.finds.worded(case, broken, found.path, [*failed[0].story, *rate])
        return replace(found, text=text, broken=broken)
