"""The rule that gives each titled part of a scenario its verdict.

A part has the results of the checks that it began. What no part has begun, such as the check for
exits, decides only the verdict of the whole scenario.
"""

from collections.abc import Sequence
from typing import NamedTuple

from planc_runtime.results.manifest import DID_NOT_RUN
from planc_runtime.results.summary import PartSummary, ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, set_verdict
lazy from planc_runtime.results.reported_stories import failures_of


class PartResult(NamedTuple):
    summary: ScenarioSummary
    """The part as if it were a scenario. One that did not run is skipped."""
    has_run: bool

    @property
    def verdict(self) -> str:
        return self.summary.verdict.value if self.has_run else DID_NOT_RUN

    @property
    def doubt(self) -> str:
        """The reason why it is inconclusive, if it is."""
        return self.summary.because if self.summary.verdict is ScenarioVerdict.INCONCLUSIVE else ""


def judge_parts(summary: ScenarioSummary) -> None:
    """Share out the reasons of a finished run. One that is not at a part's line concerns all."""
    for part in summary.parts:
        part.is_judged = True
    for reason in summary.reasons:
        owners = [each for each in summary.parts if reason.line in each.statements]
        for part in owners or summary.parts:
            part.doubts.append(str(reason))


def part_results(whole: ScenarioSummary) -> list[PartResult]:
    return [PartResult(_as_scenario(part, whole), bool(part.line)) for part in whole.parts]


def has_result_of_its_own(whole: ScenarioSummary, parts: Sequence[PartResult]) -> bool:
    """Return whether the results of the parts would leave out something of the scenario's."""
    has_failure_outside = any(not each.part for each in failures_of(whole))
    return has_failure_outside or whole.verdict not in (each.summary.verdict for each in parts)


def _as_scenario(part: PartSummary, whole: ScenarioSummary) -> ScenarioSummary:
    summary = whole.model_copy(
        update={
            "title": part.title,
            "line": part.line or whole.line,
            "wall": part.wall,
            "expectations": [each for each in whole.expectations if each.part == part.title],
            "not_reached": [each for each in whole.not_reached if each.line in part.statements],
            "reasons": [],
            "excuses": [],
            "earlier_attempts": [],
            "parts": [],
            "clean_up": [],
        }
    )
    if not part.line:
        is_skipped = whole.verdict is ScenarioVerdict.SKIPPED or whole.is_unavailable
        because = whole.because if is_skipped else "the scenario ended before it"
        set_verdict(summary, Ending.SKIPPED, because)
    elif part.is_judged and whole.verdict is not ScenarioVerdict.INTERRUPTED:
        doubts = part.doubts if part.has_ended else ["the scenario ended before this part did"]
        set_verdict(summary, Ending.INCOMPLETE if doubts else Ending.COMPLETED, "; ".join(doubts))
        for first in failures_of(summary)[:1]:
            summary.because = f"{first.line}: {first.text}: {first.measured}"
        if whole.verdict is ScenarioVerdict.XFAILED and summary.verdict not in AS_EXPECTED:
            set_verdict(summary, Ending.EXPECTED_FAILURE, summary.because)
    return summary
