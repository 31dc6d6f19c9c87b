"""The explanation of a verdict that has no story, such as a pass or an error."""

from dataclasses import dataclass

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.plain_text import in_short
from planc_runtime.results.reported_stories import failures_of
from planc_runtime.results.summary import (
    ScenarioSummary,
    ScenarioVerdict,
)
from planc_vocabulary.phrases import plural


@dataclass(frozen=True, slots=True)
class Explanation:
    expected: str
    measured: str
    why: str


def explain_verdict(summary: ScenarioSummary) -> Explanation:
    """Explain a scenario's verdict, as far as the stories of its failures do not."""
    if summary.is_unavailable:
        return Explanation("", "nothing: it could not run here", summary.because)
    match summary.verdict:
        case ScenarioVerdict.PASSED:
            return _passed(summary)
        case ScenarioVerdict.FAILED if failures_of(summary):
            return Explanation("", "", "")
        case ScenarioVerdict.FAILED if summary.known_bug:
            return Explanation("that the known bug makes it fail", "it did not", in_short(summary))
        case ScenarioVerdict.INCONCLUSIVE | ScenarioVerdict.XFAILED if failures_of(summary):
            return Explanation("", "", in_short(summary))
        case ScenarioVerdict.INCONCLUSIVE:
            expected = "that every fault is applied and every expectation is decided"
            return Explanation(expected, _faults_in_short(summary), in_short(summary))
        case ScenarioVerdict.SKIPPED:
            return Explanation("", "nothing: it was not run", in_short(summary))
        case ScenarioVerdict.INTERRUPTED:
            return Explanation("that the run reaches the end", "it did not", in_short(summary))
    return Explanation("that the scenario can be run", "it could not be run", in_short(summary))


def _passed(summary: ScenarioSummary) -> Explanation:
    number = len(summary.expectations)
    expected = plural(number, "expectation") if number else "that every step succeeds"
    operations = sum(load.operations for load in summary.workloads)
    measured = "all of them held" if number > 1 else "it held" if number else "every step did"
    if operations:
        # The operations of a load are no steps, and many of them may have failed.
        measured += (
            f"{', over' if number else '; the loads sent'} {plural(operations, 'operation')}"
        )
    return Explanation(expected, measured, _faults_in_short(summary))


def _faults_in_short(summary: ScenarioSummary) -> str:
    held = sum(fault.hold is InjectionStatus.INSTALLED for fault in summary.faults)
    if not summary.faults:
        return "no fault was requested"
    if held == len(summary.faults):
        proven = "and verified" if held == 1 else "and each was verified"
        return f"{plural(held, 'fault')} applied {proven}"
    return f"{held} of {plural(len(summary.faults), 'fault')} applied"
