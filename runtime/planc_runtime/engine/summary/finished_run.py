"""A finished run of a scenario, and the rules for which of its results bind the other run."""

from dataclasses import dataclass, replace

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.judge.exposure import OVERLAPS, UNASKED_SIDE
from planc_runtime.engine.record.claims import Strength
from planc_runtime.engine.record.recovery import UNRECOVERED
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import (
    ExpectationSummary,
    ScenarioSummary,
    ScenarioVerdict,
)
from planc_runtime.results.verdict_rule import Ending, is_judged, verdict_of
from planc_vocabulary.result_kinds import ResultKind

_OF_TIMING = frozenset(
    {
        ResultKind.NOT_EXECUTED,
        ResultKind.FAULT_NOT_APPLIED,
        ResultKind.FAULT_WITHOUT_EFFECT,
        ResultKind.FAULT_WITHOUT_LOAD,
    }
)
"""The gaps between clumps can cause these, and none is a sign of a bug."""
_OF_CONDITIONS = frozenset(
    {
        ResultKind.CHECK,
        ResultKind.MISSED_DEADLINE,
        ResultKind.STEP,
        ResultKind.USER_CODE,
        ResultKind.NOT_REJECTED,
    }
)


@dataclass(frozen=True, slots=True)
class FinishedRun:
    summary: ScenarioSummary
    notes: RunNotes

    @property
    def has_verdict(self) -> bool:
        return is_judged(self.summary)

    def binding_verdict(self, *, overloaded: bool) -> ScenarioVerdict:
        """Return the verdict on the results of a stress run that no declared run can overrule."""
        results = [
            e.result for e in self.summary.expectations if self.binds(e, overloaded=overloaded)
        ]
        # A measure may expect that every request is refused.
        harmless = _OF_TIMING | ({ResultKind.WORKLOAD_REJECTED} if self.notes.is_partial else set())
        return verdict_of(results, self.summary.reasons, Ending.COMPLETED, tolerated=harmless)

    def with_failures(self, config: ScenarioConfig) -> ScenarioConfig:
        """Tell the declared run of the failures of this stress run, so that it waits less."""
        if traits_of(config.options.backend).simulated:
            return config  # It waits for free.
        failures = [
            each
            for each in self.summary.expectations
            if each.result is Result.FAILED and each.kind is not ResultKind.RACE_ERRORS
            if self.binds(each, overloaded=self.notes.turned_away > 0)
        ]
        outages = [(*each.data[UNRECOVERED],) for each in failures if UNRECOVERED in each.data]
        has_failed = len(outages) < len(failures)
        return replace(config, has_failed_before=has_failed, earlier_outages=frozenset(outages))

    def binds(self, found: ExpectationSummary, *, overloaded: bool) -> bool:
        """`overloaded` says that the clumps made the service turn requests away."""
        if found.kind is ResultKind.ABORTED:
            return self.notes.is_running_system
        if self.lacks_evidence(found):
            return False
        is_condition = self.notes.claims.get(found.line, Strength.CONDITION) is Strength.CONDITION
        relies_on_service = is_condition and found.kind in _OF_CONDITIONS
        return not (overloaded and (relies_on_service or found.kind is ResultKind.FLOWS_STOPPED))

    def lacks_evidence(self, found: ExpectationSummary) -> bool:
        """Return whether an expectation missed only something that the other run may show."""
        if self.notes.claims.get(found.line) is Strength.WITNESS:
            return found.result is not Result.PASSED
        needs_stress = found.data.get(OVERLAPS) == 0 or UNASKED_SIDE in found.data
        return found.kind is ResultKind.VACUOUS and not needs_stress
