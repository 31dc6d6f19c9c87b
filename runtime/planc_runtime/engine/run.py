"""Entry point of the engine, which gives a scenario its runs and writes their one summary."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import (
    bring_forward,
    reset_folder,
    scenario_folder,
    set_aside,
    writing,
)
from planc_runtime.engine.seed_choice import first_seed, has_earlier_seed
from planc_runtime.engine.single_run import run_once
from planc_runtime.engine.state.failed_systems import remember_failure
from planc_runtime.engine.strategy import OnlyRun
from planc_runtime.engine.summary.early_endings import record_failed_clean_up
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.initial_summary import initial_summary
from planc_runtime.errors import NotSupported
from planc_runtime.history.verdict import Result
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.repetition_rule import Doubt, Finished, next_run
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED
from planc_runtime.session_request import ANY_CHECK
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run, runs_for

if TYPE_CHECKING:
    from planc_runtime.engine.repeated_runs import RepeatedRuns
    from planc_runtime.faults.trigger_fallback import TriggerFallback


def run_scenario(
    declaration: ScenarioDeclaration, parameters: Mapping[str, Any], options: Options, test: Test
) -> tuple[ScenarioSummary, Path]:
    """Run one scenario, and return its summary and its output folder.

    Raises only errors that are not a verdict: KeyboardInterrupt and bugs in planc.
    """
    if declaration.all_tags:
        from planc_runtime.engine.saved_findings import with_tags

        strategy = with_tags(options.strategy, declaration, ignore_xfail=options.ignore_xfail)
        options = replace(options, strategy=strategy)
    is_exact = options.hold_fd is not None or not options.strategy.tries_further_seeds
    if is_exact or not has_earlier_seed(declaration, options):
        return _run_seed(declaration, parameters, options, test)
    from planc_runtime.engine.further_seeds import run_with_further_seeds

    def run(distance: int) -> tuple[ScenarioSummary, Path]:
        moved = replace(options, seed=first_seed(declaration, options) + distance)
        return _run_seed(declaration, parameters, moved, test)

    return run_with_further_seeds(run, test)


def _run_seed(
    declaration: ScenarioDeclaration,
    parameters: Mapping[str, Any],
    options: Options,
    test: Test,
) -> tuple[ScenarioSummary, Path]:
    run = partial(_run_and_join, declaration, parameters, options, test)
    if not options.strategy.tries_neighbouring_steps:
        return run(None)
    from planc_runtime.engine.fallback_runs import run_with_fallback

    return run_with_fallback(run)


def _run_and_join(
    declaration: ScenarioDeclaration,
    parameters: Mapping[str, Any],
    options: Options,
    test: Test,
    fallback: TriggerFallback | None,
) -> tuple[ScenarioSummary, Path]:
    new_summary = partial(initial_summary, declaration, parameters, options, test)
    summary, folder = new_summary(), scenario_folder(declaration.plan.key, test, options)
    config = ScenarioConfig(
        declaration, options, summary.seed, folder, output=folder, fallback=fallback
    )
    summary, runs = _joined(config, parameters, new_summary)
    needs_closer_look = any(each.notes.needs_closer_look for each in runs)
    if needs_closer_look and _is_unsettled(summary, Doubt.UNAWAITED_JOBS):
        config, wall = replace(config, follows_each_write=True), summary.wall
        summary, runs = _joined(config, parameters, new_summary)
        summary.wall += wall
        with writing(folder):
            summary.write(folder)
    while _is_unsettled(summary, Doubt.ONLY_REFUSALS):
        if not (found := _repeats(config, parameters, new_summary).usual_refusals(summary, runs)):
            break
        # The refusals have cut the later checks short, so their result cannot simply be dropped.
        config = replace(config, usual_refusals=config.usual_refusals | found)
        failed, (summary, runs) = summary, _joined(config, parameters, new_summary)
        _repeats(config, parameters, new_summary).replace_refused(failed, summary)
    if summary.clean_up:
        # Only now, because an error would keep the scenario from getting its other runs.
        record_failed_clean_up(summary)
        with writing(folder):
            summary.write(folder)
    remember_failure(config, summary, {name for each in runs for name in each.notes.systems})
    return summary, folder


def _joined(
    config: ScenarioConfig,
    parameters: Mapping[str, Any],
    new_summary: Callable[[], ScenarioSummary],
) -> tuple[ScenarioSummary, list[FinishedRun]]:
    """Return the one summary of a scenario's runs, and the runs that count."""
    declaration, options, folder = config.declaration, config.options, config.folder
    runs = runs_for(declaration.facts, stress=declaration.stress is not False)
    reset_folder(folder)
    run = runs[-1] if options.strategy.only_run is OnlyRun.LAST else runs[0]
    may_defer = run is Run.STRESS and _can_repeat(config)
    first = run_once(replace(config, run=run, may_defer=may_defer), parameters, new_summary())
    if first.summary.run is not Run.STRESS or options.strategy.only_run:
        return first.summary, [first]
    # All runs are the same until a load begins, so another one would only wait as long again.
    is_same = first.notes.ended_before_load and not first.notes.is_partial
    if first.notes.never_worked or (is_same and not traits_of(options.backend).simulated):
        return first.summary, [first]
    repeats = partial(_repeats, config, parameters, new_summary)
    if _may_be_overloaded(first) and _is_unsettled(first.summary, Doubt.TURNED_AWAY):
        first = repeats().with_pairs(first)
    if not (
        _leaves_checks_open(first, runs, config) and _is_unsettled(first.summary, Doubt.LEFT_OPEN)
    ):
        return first.summary, [first]
    from planc_runtime.engine.summary.joint_summary import join

    set_aside(folder, Run.STRESS)
    config = first.with_failures(config)
    second = run_once(config, parameters, new_summary())
    has_leftovers = second.notes.began_with_data and not first.notes.began_with_data
    if has_leftovers and _is_unsettled(second.summary, Doubt.LEFTOVERS):
        second = repeats().with_fresh_keys(second, config)
    summary = join(first, second)
    if first.notes.deferred and _is_unsettled(summary, Doubt.DEFERRED_OUTAGE):
        first = repeats().with_patience(first, fresh_keys=has_leftovers)
        summary = join(first, second)
    if summary.run is Run.STRESS:
        bring_forward(folder, Run.STRESS, Run.DECLARED)
    with writing(folder):
        summary.write(folder)
    return summary, [first, second]


def _repeats(
    config: ScenarioConfig,
    parameters: Mapping[str, Any],
    new_summary: Callable[[], ScenarioSummary],
) -> RepeatedRuns:
    # Imported late, because most results stand.
    from planc_runtime.engine.repeated_runs import RepeatedRuns

    return RepeatedRuns(config, parameters, new_summary)


def _is_unsettled(summary: ScenarioSummary, doubt: Doubt) -> bool:
    return not summary.is_unavailable and next_run(Finished(summary.verdict, {doubt})) is not None


def _may_be_overloaded(stress: FinishedRun) -> bool:
    """Return whether the result of a stress run may rest on requests that were turned away."""
    excused, strict = (stress.binding_verdict(overloaded=each) for each in (True, False))
    return stress.notes.turned_away > 0 and not stress.notes.deferred and excused is not strict


def _can_repeat(config: ScenarioConfig) -> bool:
    """A simulation waits for free."""
    options = config.options
    # With `xfail` on the scenario, a failure of the declared run settles nothing.
    is_marked = config.declaration.xfail and not options.ignore_xfail
    is_exempt = is_marked or config.fallback or traits_of(options.backend).simulated
    return options.strategy.takes_shortcuts and not is_exempt


def _leaves_checks_open(stress: FinishedRun, runs: tuple[Run, ...], config: ScenarioConfig) -> bool:
    summary, notes, options = stress.summary, stress.notes, config.options
    was_aborted = any(each.kind is ResultKind.ABORTED for each in summary.expectations)
    if was_aborted and (notes.is_running_system or len(runs) == 1):
        return False
    binding = stress.binding_verdict(overloaded=notes.turned_away > 0)
    if binding is ScenarioVerdict.FAILED and notes.is_running_system:
        return False  # A second run would only measure the damage.
    is_trial = options.strategy.wants_only_failures
    if Run.DECLARED in runs or notes.is_partial:
        ends_at_failure = options.strategy.stop_at == ANY_CHECK
        return not (binding is ScenarioVerdict.FAILED and ends_at_failure)
    if summary.verdict is ScenarioVerdict.FAILED:
        return binding is not ScenarioVerdict.FAILED
    if summary.verdict is ScenarioVerdict.XFAILED:
        known = (each for each in summary.expectations if each.result is Result.XFAILED)
        return not all(stress.binds(each, overloaded=notes.turned_away > 0) for each in known)
    return (
        summary.verdict is ScenarioVerdict.INCONCLUSIVE and binding in AS_EXPECTED and not is_trial
    )


def run_alone(declaration: ScenarioDeclaration, parameters: Mapping[str, Any]) -> None:
    """Run a scenario that was called as a plain function. Raises ScenarioFailed."""
    options = Options(ignore_xfail=True)
    summary, _ = run_scenario(declaration, parameters, options, Test(declaration.function))
    if summary.skip:
        raise NotSupported(summary.backend, summary.because)
    if summary.verdict is not ScenarioVerdict.PASSED:
        from planc_runtime.engine.explain.failure_message import ScenarioFailed

        raise ScenarioFailed(summary)
