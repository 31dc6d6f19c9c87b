"""The result of a scenario that was stopped before it had all of its runs."""

from collections.abc import Sequence

from planc_runtime.engine.attempts import Attempt, ScenarioOutcome
from planc_runtime.results.summary import ScenarioVerdict
from planc_runtime.results.verdict_rule import Ending, set_verdict
from planc_vocabulary.phrases import plural
from planc_vocabulary.scenario_runs import Run

_UNFINISHED = "the scenario was interrupted before all of its runs had ended"


def after_interrupt(attempts: Sequence[Attempt]) -> ScenarioOutcome:
    """Return the first failure that no further run would overrule, or else an interrupted run."""
    if failed := next((each for each in attempts if _has_failed_for_good(each, attempts[0])), None):
        return ScenarioOutcome.of(failed).amended(remarks=[*failed.summary.remarks, _UNFINISHED])
    outcome = ScenarioOutcome.of(attempts[-1]).amended()
    if outcome.summary.verdict is not ScenarioVerdict.INTERRUPTED:
        count = outcome.summary.failure_count
        found = f", after it had found {plural(count, 'failure')}" if count else ""
        set_verdict(outcome.summary, Ending.INTERRUPTED, _UNFINISHED + found)
    return outcome


def _has_failed_for_good(attempt: Attempt, first: Attempt) -> bool:
    summary, notes = attempt.summary, attempt.notes
    has_leftovers = notes.began_with_data and not first.notes.began_with_data
    # A comparison run, or one with fresh keys, decides whether the service is to blame.
    if summary.verdict is not ScenarioVerdict.FAILED or notes.refused or has_leftovers:
        return False
    binding = attempt.binding_verdict(overloaded=notes.turned_away > 0)
    return summary.run is not Run.STRESS or binding is ScenarioVerdict.FAILED
