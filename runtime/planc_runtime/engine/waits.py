"""The error of a wait whose condition did not become true in time."""

from __future__ import annotations

from typing import TYPE_CHECKING

from planc_runtime.engine import conditions
from planc_runtime.engine.monitor.condition_sample import Sample
from planc_runtime.engine.verdicts.expectation_kinds import WaitTimedOut
from planc_runtime.errors import Inconclusive, PlancError

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


def not_in_time(last: Sample, seconds: float, since: float, stage: Stage) -> PlancError:
    """Return a failure with the last observed values, or the reason why the wait is
    inconclusive.
    """
    seen = "; ".join(conditions.evidence(last))
    if last.unseen:
        return Inconclusive(f"the condition could not be evaluated within {seconds:g} s: {seen}")
    told = f"the condition did not become true within {seconds:g} s"
    if excuse := stage.strain.excuse(since):
        return Inconclusive(f"inconclusive: {told}, {excuse}: {seen}")
    return WaitTimedOut(f"{told}: {seen}")
