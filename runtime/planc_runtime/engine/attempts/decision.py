"""The order of a scenario's runs. Each function may repeat all runs of the next one."""

from dataclasses import replace

from planc_host.file_view.hindrances import Interruption
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.attempts import Attempt, Decision, ScenarioOutcome
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.seed_choice import has_earlier_seed
from planc_runtime.engine.strategy import OnlyRun
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, is_judged
from planc_runtime.session.request import ANY_CHECK
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run, runs_for
lazy from planc_runtime.engine.attempts import repetitions
lazy from planc_runtime.engine.attempts.further_seeds import with_further_seeds
lazy from planc_runtime.engine.attempts.neighbouring_steps import with_neighbouring_steps
lazy from planc_runtime.engine.attempts.repetitions import with_pairs, without_usual_refusals
lazy from planc_runtime.engine.summary.early_endings import record_failed_clean_up
lazy from planc_runtime.engine.summary.joint_summary import join

_WITH_PLAIN_CALLS = (
    "the scenario was repeated without the repairs of planc's private view of the files, because "
    "a program's frequent signals can interrupt them; give its handlers SA_RESTART to avoid that"
)
_MAY_BE_FLAKY = (
    "the scenario failed at first, and planc cannot tell whether a signal had interrupted a call "
    "that its private view of the files intercepts"
)


def decide(
    config: ScenarioConfig, *, repeat: int = 0, repeats: int = 1
) -> Decision[ScenarioOutcome]:
    """Decide on all runs of one test, which is number `repeat` of the `repeats` of its scenario."""
    options = config.options
    may_move_on = options.strategy.tries_further_seeds and options.hold_fd is None
    if may_move_on and has_earlier_seed(config.declaration, options):
        return with_further_seeds(config, _with_one_seed, repeat, repeats)
    return _with_one_seed(config)


def foresees_declared_run(config: ScenarioConfig) -> bool:
    """Return whether a run with these very settings usually follows the stress run."""
    declaration, strategy = config.declaration, config.strategy
    runs = runs_for(declaration.facts, stress=declaration.stress is not False)
    # These may end with the stress run, or learn from it.
    may_end = strategy.only_run is not None or strategy.stop_at is not None
    is_steered = may_end or strategy.tries_neighbouring_steps
    return len(runs) > 1 and not is_steered and config.options.hold_fd is None


def is_foreseen(run: ScenarioConfig, config: ScenarioConfig) -> bool:
    """Return whether a run is that one. The failures of the stress run only shorten waits."""
    return replace(run, has_failed_before=False, earlier_outages=frozenset()) == config


def _with_one_seed(config: ScenarioConfig) -> Decision[ScenarioOutcome]:
    if config.strategy.tries_neighbouring_steps:
        return with_neighbouring_steps(config, _with_fixed_faults)
    return _with_fixed_faults(config)


def _with_fixed_faults(config: ScenarioConfig) -> Decision[ScenarioOutcome]:
    outcome = yield from _stress_and_declared(config)
    if interruption := max(each.notes.interruption for each in outcome.runs):
        config = replace(config, repairs_view=False)
        if (
            interruption is Interruption.POSSIBLE
            and outcome.summary.verdict is ScenarioVerdict.FAILED
        ):
            doubting = replace(config.strategy, doubt_of_pass=_MAY_BE_FLAKY)
            config = replace(config, options=replace(config.options, strategy=doubting))
        outcome = yield from _stress_and_declared(config)
        outcome = outcome.amended(remarks=[_WITH_PLAIN_CALLS, *outcome.summary.remarks])
    if is_judged(outcome.summary) and any(each.notes.needs_closer_look for each in outcome.runs):
        config = replace(config, follows_each_write=True)
        outcome = yield from _stress_and_declared(config)
    if any(each.notes.refused for each in outcome.runs):
        outcome = yield from without_usual_refusals(outcome, config, _stress_and_declared)
    if outcome.summary.clean_up:
        # Only now, because an error would keep the scenario from getting its other runs.
        outcome = outcome.amended(reasons=[*outcome.summary.reasons])
        record_failed_clean_up(outcome.summary)
    return outcome


def _stress_and_declared(config: ScenarioConfig) -> Decision[ScenarioOutcome]:
    declaration, only_run = config.declaration, config.strategy.only_run
    runs = runs_for(declaration.facts, stress=declaration.stress is not False)
    run = runs[-1] if only_run is OnlyRun.LAST else runs[0]
    first = yield replace(config, run=run, may_defer=run is Run.STRESS and _may_defer(config))
    if first.summary.run is not Run.STRESS or only_run or _would_end_alike(first, config):
        return ScenarioOutcome.of(first)
    if first.notes.needs_declared_load and first.summary.verdict is ScenarioVerdict.INCONCLUSIVE:
        return ScenarioOutcome.of((yield first.with_failures(config)))
    if _may_be_overloaded(first):
        first = yield from with_pairs(first, config)
    if not (first.has_verdict and _leaves_checks_open(first, runs, config)):
        return ScenarioOutcome.of(first)
    return (yield from _declared_after(first, config))


def _declared_after(stress: Attempt, config: ScenarioConfig) -> Decision[ScenarioOutcome]:
    after_stress, discarded = stress.with_failures(config), None
    declared = yield after_stress
    has_leftovers = declared.notes.began_with_data and not stress.notes.began_with_data
    has_passed = declared.summary.verdict is ScenarioVerdict.PASSED
    if has_leftovers and not (has_passed or declared.summary.is_unavailable):
        discarded = declared
        declared = yield from repetitions.with_fresh_keys(declared, after_stress)
    summary = join(stress, declared)
    is_settled = summary.verdict is ScenarioVerdict.FAILED or summary.is_unavailable
    if stress.notes.deferred and not is_settled:
        patient = replace(config, fresh_keys=has_leftovers)
        stress = yield from repetitions.with_patience(stress, patient)
        summary = join(stress, declared)
    deciding, other = (stress, declared) if summary.run is Run.STRESS else (declared, stress)
    return ScenarioOutcome(summary, deciding, other, discarded)


def _may_defer(config: ScenarioConfig) -> bool:
    """Return whether a stress run may leave an outage undecided. A simulation waits for free."""
    options = config.options
    # With `xfail` on the scenario, a failure of the declared run settles nothing.
    is_marked = config.declaration.xfail and not options.ignore_xfail
    is_exempt = is_marked or config.fallback or traits_of(options.backend).simulated
    return options.strategy.takes_shortcuts and not is_exempt


def _would_end_alike(stress: Attempt, config: ScenarioConfig) -> bool:
    """All runs are the same until a load begins, so another one would only wait as long again."""
    notes, is_real = stress.notes, not traits_of(config.options.backend).simulated
    return bool(notes.never_worked) or (
        is_real and notes.ended_before_load and not notes.is_partial
    )


def _may_be_overloaded(stress: Attempt) -> bool:
    """Return whether the result of a stress run may rest on requests that were turned away."""
    if not (stress.has_verdict and stress.notes.turned_away) or stress.notes.deferred:
        return False
    return stress.binding_verdict(overloaded=True) is not stress.binding_verdict(overloaded=False)


def _leaves_checks_open(stress: Attempt, runs: tuple[Run, ...], config: ScenarioConfig) -> bool:
    """Return whether a stress run has checks that only the declared load can decide."""
    summary, notes, strategy = stress.summary, stress.notes, config.strategy
    was_aborted = any(each.kind is ResultKind.ABORTED for each in summary.expectations)
    if was_aborted and (notes.is_running_system or len(runs) == 1):
        return False
    binding = stress.binding_verdict(overloaded=notes.turned_away > 0)
    if binding is ScenarioVerdict.FAILED and notes.is_running_system:
        return False  # A second run would only measure the damage.
    if Run.DECLARED in runs or notes.is_partial:
        return not (binding is ScenarioVerdict.FAILED and strategy.stop_at == ANY_CHECK)
    if summary.verdict is ScenarioVerdict.FAILED:
        return binding is not ScenarioVerdict.FAILED
    if summary.verdict is ScenarioVerdict.XFAILED:
        known = (each for each in summary.expectations if each.result is Result.XFAILED)
        return not all(stress.binds(each, overloaded=notes.turned_away > 0) for each in known)
    may_pass = summary.verdict is ScenarioVerdict.INCONCLUSIVE and binding in AS_EXPECTED
    return may_pass and not strategy.wants_only_failures
