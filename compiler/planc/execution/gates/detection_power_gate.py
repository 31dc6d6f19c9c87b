"""Quality gate that requires each history checker to detect a minimum fraction of deliberately
injected anomalies.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from planc.execution.gates.threshold_checks import at_least, gate
from planc_runtime.results.confidence_intervals import wilson
from planc_runtime.results.detection_power import power_of
from planc_runtime.results.percentages import percent
from planc_runtime.results.quality_gate_results import Gate, GateVerdict
from planc_runtime.results.summary import ScenarioSummary


@dataclass(slots=True)
class ExpectationPower:
    """The injected anomalies of one expectation, summed over all runs of its scenario."""

    line: str
    text: str
    detected: int = 0
    injected: int = 0

    @property
    def share(self) -> float:
        return self.detected / self.injected if self.injected else 0.0

    def __str__(self) -> str:
        if not self.injected:
            return "no anomaly could be injected"
        low, high = wilson(self.detected, self.injected)
        counted = f"{percent(self.share)}, {self.detected} of {self.injected}"
        return f"{counted} (95 % interval {percent(low)} to {percent(high)})"


def power(summaries: Sequence[ScenarioSummary], share: float) -> Gate:
    """Evaluate the power of the weakest expectation on a history."""
    required = f"at least {percent(share)} by each expectation on a history"
    powers = _weakest_first(summaries)
    if not powers:
        return gate("power", GateVerdict.INCONCLUSIVE, "no expectation on a history held", required)
    below = [
        f"{each.line}  {each.text}: {each}"
        for each in powers
        if not each.injected or at_least(each.detected, each.injected, share) is GateVerdict.FAILED
    ]
    verdict = GateVerdict.FAILED if below else GateVerdict.PASSED
    return gate("power", verdict, f"{powers[0]}, the weakest of {len(powers)}", required, below)


def _weakest_first(summaries: Sequence[ScenarioSummary]) -> list[ExpectationPower]:
    totals: dict[tuple[str, str, str], ExpectationPower] = {}
    for summary in summaries:
        for each in summary.expectations:
            if (measured := power_of(each.data)) is not None:
                key = (summary.plan, each.line, each.text)
                total = totals.setdefault(key, ExpectationPower(each.line, each.text))
                total.detected += measured.detected
                total.injected += measured.injected
    return sorted(totals.values(), key=lambda each: each.share)
