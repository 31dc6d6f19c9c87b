"""The repetition of a run whose result cannot stand, and the account of the one it replaces."""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace

from planc_runtime.engine.attempts import Attempt, Decision, ScenarioOutcome
from planc_runtime.engine.record.recovery import IS_REFUSAL
from planc_runtime.engine.scenario_config import RefusedLoad, ScenarioConfig
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.additions import Added
from planc_vocabulary.result_kinds import Routine
from planc_vocabulary.scenario_runs import Run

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


def with_pairs(stress: Attempt, config: ScenarioConfig) -> Decision[Attempt]:
    """Provoke races with clumps that a limiter or a pool is more likely to accept."""
    again = yield replace(config, run=Run.STRESS, pairs_only=True)
    because = stress.summary.because.partition("\n")[0]
    remark = (
        f"the stress run was repeated with pairs, because the service turned away "
        f"{stress.notes.turned_away:,} requests of larger clumps, and that run ended with: "
        f"{because}"
    )
    notes = replace(again.notes, remarks=[remark, *again.notes.remarks], is_partial=True)
    return replace(again, summary=_instead_of(stress.summary, again.summary, remark), notes=notes)


def with_fresh_keys(declared: Attempt, config: ScenarioConfig) -> Decision[Attempt]:
    """Repeat a declared run that has found the data of the stress run."""
    again = yield replace(config, fresh_keys=True)
    return replace(again, summary=_instead_of(declared.summary, again.summary, _LEFTOVERS))


def with_patience(stress: Attempt, config: ScenarioConfig) -> Decision[Attempt]:
    """Repeat a stress run that has deferred an outage, and return the run that counts.

    That remains the undecided one unless a repetition fails or waits out the same outage.
    Otherwise, a race would have to happen twice to be found.
    """
    for _ in range(_PATIENT_RUNS):
        again = yield replace(config, run=Run.STRESS)
        binding = again.binding_verdict(overloaded=again.notes.turned_away > 0)
        if again.has_verdict and (
            binding is ScenarioVerdict.FAILED or stress.notes.deferred <= again.notes.awaited
        ):
            notes = replace(again.notes, remarks=[_AWAITED, *again.notes.remarks])
            summary = _instead_of(stress.summary, again.summary, _AWAITED)
            return replace(again, summary=summary, notes=notes)
        summary = _instead_of(again.summary, stress.summary, _NOT_SEEN_AGAIN)
        stress = replace(stress, summary=summary)
    return stress


def without_usual_refusals(
    outcome: ScenarioOutcome,
    config: ScenarioConfig,
    rerun: Callable[[ScenarioConfig], Decision[ScenarioOutcome]],
) -> Decision[ScenarioOutcome]:
    """Repeat a scenario that has failed only by refusals which its load causes without faults."""
    while loads := _failing_refusals(outcome, config):
        # A held cluster needs this very run, and a running system keeps its damage.
        is_exact = config.options.hold_fd is not None or not config.strategy.compares_without_faults
        if is_exact or any(each.notes.is_running_system for each in outcome.runs):
            return outcome.amended(remarks=[*outcome.summary.remarks, _NO_COMPARISON])
        comparison = yield _without_faults(config, loads)
        remark = _NOT_USED_UP if comparison.has_verdict else _NO_COMPARISON
        failed = _instead_of(comparison.summary, outcome.summary, remark)
        refusals = {each.refusal for each in loads}
        if not refusals <= comparison.notes.confirmed:
            return replace(outcome, summary=failed)
        # The refusals have cut the later checks short, so their result cannot simply be dropped.
        config = replace(config, usual_refusals=config.usual_refusals | refusals)
        outcome = yield from rerun(config)
        outcome = replace(outcome, summary=_instead_of(failed, outcome.summary, _USED_UP))
    return outcome


def _failing_refusals(outcome: ScenarioOutcome, config: ScenarioConfig) -> list[RefusedLoad]:
    """Return the new refusals of a scenario that has failed by nothing else."""
    summary = outcome.summary
    failures = [each for each in summary.expectations if each.result is Result.FAILED]
    has_failed = summary.verdict is ScenarioVerdict.FAILED and not summary.is_unavailable
    if not (has_failed and failures and all(IS_REFUSAL in each.data for each in failures)):
        return []
    runs = sorted(outcome.runs, key=lambda run: run.summary.run is not Run.STRESS)
    loads = (each for run in runs for each in run.notes.refused)
    return [each for each in loads if each.refusal not in config.usual_refusals]


def _without_faults(config: ScenarioConfig, loads: list[RefusedLoad]) -> ScenarioConfig:
    """Nobody sees the checks of a comparison run, because they may rely on the faults."""
    whole = replace(config.strategy, stop_at=None)
    quiet = replace(config.options, progress=None, debug=False, strategy=whole, coverage=False)
    return replace(config, options=quiet, comparison_of=tuple(loads))


def _instead_of(
    discarded: ScenarioSummary, summary: ScenarioSummary, remark: str
) -> ScenarioSummary:
    """Account for a run that does not count, because the system has received its requests."""
    load = Counter({Added.DISCARDED: sum(each.operations for each in discarded.workloads)})
    return summary.model_copy(
        update={
            "added": Counter(summary.added) + Counter(discarded.added) + load,
            "clean_up": [*discarded.clean_up, *summary.clean_up],
            "remarks": list(dict.fromkeys([remark, *summary.remarks])),
        }
    )
