"""Classification of the test outcome of each source mutant, and its serialization for the
`source.json` report.
"""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum

from planc.execution.runner.result import RunResult
from planc.mutate.source.operators import Mutant


class MutantVerdict(StrEnum):
    """The values are stored in `source.json`."""

    FAILED = "failed"
    ERROR = "error"
    TIMED_OUT = "endless"
    INCONCLUSIVE = "can't tell"  # stored value
    SURVIVED = "not noticed"


@dataclass(frozen=True)
class MutantResult:
    mutant: Mutant
    verdict: MutantVerdict
    scenario: str = ""
    """The location and title of the scenario that did not pass."""
    reason: str = ""

    @property
    def killed(self) -> bool:
        return self.verdict not in (MutantVerdict.INCONCLUSIVE, MutantVerdict.SURVIVED)


def classify_run(mutant: Mutant, result: RunResult) -> MutantResult:
    """Return the verdict of a run with a mutant. An interrupted run counts as timed out."""

    def first_with(scenario_verdict: str, verdict: MutantVerdict) -> MutantResult | None:
        for each in result.outcomes:
            if each.verdict == scenario_verdict:
                # Later lines name files of the temporary copy.
                reason = each.because.partition("\n")[0]
                return MutantResult(mutant, verdict, f"{each.line}  {each.title}", reason)
        return None

    if failed := first_with("failed", MutantVerdict.FAILED):
        return failed
    if any(each.build_failed for each in result.outcomes):
        reason = "the build failed, so no scenario has tested it"
        return MutantResult(mutant, MutantVerdict.INCONCLUSIVE, reason=reason)
    if result.interrupted:
        names = [f"{each.line}  {each.title}" for each in result.progress.running.values()]
        names += [f"{each.line}  {each.title}" for each in result.outcomes if not each.ok]
        return MutantResult(mutant, MutantVerdict.TIMED_OUT, next(iter(names), "the run"))
    if error := first_with("error", MutantVerdict.ERROR):
        return error
    if inconclusive := first_with("inconclusive", MutantVerdict.INCONCLUSIVE):
        return inconclusive
    if result.status or not any(each.verdict == "passed" for each in result.outcomes):
        reason = result.progress.error or "not all scenarios reached a verdict"
        return MutantResult(mutant, MutantVerdict.INCONCLUSIVE, reason=reason)
    return MutantResult(mutant, MutantVerdict.SURVIVED)


def results_as_json(results: Sequence[MutantResult]) -> str:
    rows = [
        {
            **{name: getattr(each.mutant, name) for name in ("path", "line", "before", "after")},
            "noticed_by": each.scenario if each.killed else "",
            "verdict": each.verdict,
            "because": each.reason,
        }
        for each in results
    ]
    return json.dumps(rows, indent=2) + "\n"
