"""The repetition of a run whose result cannot stand, and the account of the one it replaces."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.engine.scenario_config import Refusal, RefusedLoad, ScenarioConfig
from planc_runtime.engine.scenario_folder import (
    exchange,
    reset_folder,
    set_aside,
    writing,
)
from planc_runtime.engine.single_run import run_once
from planc_runtime.engine.state.run_notes import IS_REFUSAL
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.history.verdict import Result
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.additions import Added
from planc_vocabulary.result_kinds import Routine
from planc_vocabulary.scenario_runs import Run

_DISCARDED, _EARLIER = "discarded", "earlier"
_PATIENT_RUNS = 2
"""How often a stress run is repeated with the whole wait, to meet the outage that it cut short."""
_LEFTOVERS = (
    "the declared run found data of the stress run, and was repeated with new keys; keep the "
    "service's data in `{node.data}` to avoid that"
)
_AWAITED = Routine(
    "the stress run was repeated to wait for the end of an outage, which had exceeded the limit "
    "on `recovery` only in that run"
)
_NOT_SEEN_AGAIN = (
    "a repetition of the stress run did not show its outage again, so a race may cause it; run "
    "the scenario without its limit on `recovery` to see whether that outage ends"
)
_USED_UP = "the scenario was repeated, because its load ends in the same refusals without faults"
_NOT_USED_UP = Routine(
    "a comparison run of the declared load without faults did not end in these refusals"
)
_NO_COMPARISON = "no comparison run could check whether the load alone ends in these refusals"


@dataclass(frozen=True, slots=True)
class RepeatedRuns:
    config: ScenarioConfig
    parameters: Mapping[str, Any]
    new_summary: Callable[[], ScenarioSummary]

    def with_pairs(self, first: FinishedRun) -> FinishedRun:
        """Provoke races with clumps that a limiter or a pool is more likely to accept."""
        reset_folder(self.config.folder)
        second = self._run(replace(self.config, run=Run.STRESS, pairs_only=True))
        because = first.summary.because.partition("\n")[0]
        remark = (
            f"the stress run was repeated with pairs, because the service turned away "
            f"{first.notes.turned_away:,} requests of larger clumps, and that run ended with: "
            f"{because}"
        )
        _supersede(first.summary, second.summary, remark)
        second.notes.remarks.insert(0, remark)
        second.notes.is_partial = True
        return second

    def with_fresh_keys(self, declared: FinishedRun, config: ScenarioConfig) -> FinishedRun:
        """Repeat a declared run that has found the data of the stress run."""
        set_aside(config.folder, _DISCARDED, keeping=Run.STRESS)
        again = self._run(replace(config, fresh_keys=True))
        _supersede(declared.summary, again.summary, _LEFTOVERS)
        return again

    def with_patience(self, first: FinishedRun, *, fresh_keys: bool) -> FinishedRun:
        """Repeat a stress run that has deferred an outage, and return the run that counts.

        That remains the undecided one unless a repetition fails or waits out the same outage.
        Otherwise, a race would have to happen twice to be found.
        """
        config = replace(self.config, run=Run.STRESS, fresh_keys=fresh_keys)
        folder = config.folder
        for _ in range(_PATIENT_RUNS):
            set_aside(folder, _EARLIER)
            again = self._run(config)
            binding = again.binding_verdict(overloaded=again.notes.turned_away > 0)
            decides = again.has_verdict and (
                binding is ScenarioVerdict.FAILED or first.notes.deferred <= again.notes.awaited
            )
            exchange(folder, _EARLIER, replacing=Run.STRESS if decides else None)
            if decides:
                _supersede(first.summary, again.summary, _AWAITED)
                again.notes.remarks.insert(0, _AWAITED)
                return again
            _supersede(again.summary, first.summary, _NOT_SEEN_AGAIN)
        return first

    def usual_refusals(self, summary: ScenarioSummary, runs: Sequence[FinishedRun]) -> set[Refusal]:
        """Return the refusals by which alone a scenario has failed, if its load causes them all."""
        failures = [each for each in summary.expectations if each.result is Result.FAILED]
        loads = [each for run in runs for each in run.notes.refused]
        loads = [each for each in loads if each.refusal not in self.config.usual_refusals]
        if not (loads and failures and all(IS_REFUSAL in each.data for each in failures)):
            return set()
        folder, options = self.config.folder, self.config.options
        # A held cluster needs this very run, and a running system keeps its damage.
        is_exact = options.hold_fd is not None or not options.strategy.compares_without_faults
        if is_exact or any(each.notes.is_running_system for each in runs):
            summary.remarks.append(_NO_COMPARISON)
        else:
            comparison, wanted = self._comparison(loads), {each.refusal for each in loads}
            remark = _NOT_USED_UP if comparison.has_verdict else _NO_COMPARISON
            _supersede(comparison.summary, summary, remark)
            if wanted <= comparison.notes.confirmed:
                return wanted
        with writing(folder):
            summary.write(folder)
        return set()

    def replace_refused(self, failed: ScenarioSummary, summary: ScenarioSummary) -> None:
        _supersede(failed, summary, _USED_UP)
        with writing(self.config.folder):
            summary.write(self.config.folder)

    def _comparison(self, loads: Sequence[RefusedLoad]) -> FinishedRun:
        """Run the scenario without faults. Nobody sees its checks, which may rely on them."""
        folder, options = self.config.folder, self.config.options
        whole = replace(options.strategy, stop_at=None)
        quiet = replace(options, progress=None, debug=False, strategy=whole, coverage=False)
        self.config.show_phase(Phase.CHECK, "a comparison run without faults")
        set_aside(folder, _EARLIER)
        try:
            return self._run(replace(self.config, options=quiet, comparison_of=tuple(loads)))
        finally:
            exchange(folder, _EARLIER, replacing=None)

    def _run(self, config: ScenarioConfig) -> FinishedRun:
        return run_once(config, self.parameters, self.new_summary())


def _supersede(discarded: ScenarioSummary, summary: ScenarioSummary, remark: str) -> None:
    """Account for a run that was repeated, because the system has received its requests."""
    load = Counter({Added.DISCARDED: sum(each.operations for each in discarded.workloads)})
    summary.added = Counter(summary.added) + Counter(discarded.added) + load
    summary.wall += discarded.wall
    summary.clean_up = [*discarded.clean_up, *summary.clean_up]
    summary.remarks = list(dict.fromkeys([remark, *summary.remarks]))
