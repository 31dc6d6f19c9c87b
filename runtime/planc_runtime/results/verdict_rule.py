"""The rule that derives a scenario's verdict from its results, its reasons and its ending.

The engine, the pytest plug-in and a hunt each learn something about a run. They report that as a
result, a reason or an ending, and none of them chooses a verdict.

A hunt and the choice between the two runs call `verdict_of` with the kinds of reasons that they
tolerate.
"""

from collections.abc import Collection, Iterable
from enum import Enum, auto

from planc_runtime.history.verdict import Result as Result
from planc_runtime.results.summary import Reason, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import ResultKind


class Ending(Enum):
    """The way in which a run ended."""

    UNDECIDED = auto()
    """It has not ended yet."""
    COMPLETED = auto()
    """Nothing ended it early, so its results and reasons alone decide."""
    FAILED_STEP = auto()
    """A step failed, or the nodes exceeded the run's budget."""
    INCOMPLETE = auto()
    """It ended before it had the evidence for a pass, as after `abort when`."""
    SKIPPED = auto()
    """The plan excludes the backend, or pytest skipped it."""
    UNSUPPORTED = auto()
    """It needs a program or a capability that is missing."""
    REFUSED = auto()
    """The backend denied the nodes a feature that they asked for."""
    ERROR = auto()
    INTERRUPTED = auto()
    EXPECTED_FAILURE = auto()
    """It failed, and the whole scenario is marked as a known bug."""
    UNEXPECTED_PASS = auto()
    """It passed, although it is marked as a known bug."""


AS_EXPECTED = (ScenarioVerdict.PASSED, ScenarioVerdict.XFAILED)
"""The verdicts of a run that did what its plan says."""
JUDGED = (*AS_EXPECTED, ScenarioVerdict.INCONCLUSIVE, ScenarioVerdict.FAILED)
"""The verdicts that say something about the system under test, if the backend could run it."""
_WHATEVER_THE_RESULTS = {
    # A process that is killed leaves this verdict behind, so it must not be a pass.
    Ending.UNDECIDED: ScenarioVerdict.INTERRUPTED,
    Ending.INTERRUPTED: ScenarioVerdict.INTERRUPTED,
    Ending.SKIPPED: ScenarioVerdict.SKIPPED,
    # The nodes' behaviour after a refusal or an error is not representative.
    Ending.REFUSED: ScenarioVerdict.INCONCLUSIVE,
    Ending.ERROR: ScenarioVerdict.ERROR,
    Ending.FAILED_STEP: ScenarioVerdict.FAILED,
    Ending.EXPECTED_FAILURE: ScenarioVerdict.XFAILED,
    Ending.UNEXPECTED_PASS: ScenarioVerdict.FAILED,
}


def verdict_of(
    results: Collection[Result],
    reasons: Iterable[Reason],
    ending: Ending,
    *,
    tolerated: Collection[ResultKind] = (),
) -> ScenarioVerdict:
    """Return the verdict of a run. Reasons of a `tolerated` kind do not keep it from passing."""
    if ending in _WHATEVER_THE_RESULTS:
        return _WHATEVER_THE_RESULTS[ending]
    if Result.FAILED in results:
        return ScenarioVerdict.FAILED
    has_reason = any(each.kind not in tolerated for each in reasons)
    is_cut_short = ending in (Ending.INCOMPLETE, Ending.UNSUPPORTED)
    if is_cut_short or Result.INCONCLUSIVE in results or has_reason:
        return ScenarioVerdict.INCONCLUSIVE
    return ScenarioVerdict.XFAILED if Result.XFAILED in results else ScenarioVerdict.PASSED


def is_judged(summary: ScenarioSummary) -> bool:
    """Return whether the verdict of a run says something about the system under test."""
    return summary.verdict in JUDGED and not summary.is_unavailable


def set_verdict(
    summary: ScenarioSummary, ending: Ending, because: str, *, has_all_results: bool = True
) -> None:
    """Store the verdict and its explanation. No other code assigns the verdict of a summary.

    The results count only once all are in, because the last checks may find that they are void.
    """
    results = [each.result for each in summary.expectations if has_all_results]
    summary.verdict, summary.because = verdict_of(results, summary.reasons, ending), because
    summary.context = []
