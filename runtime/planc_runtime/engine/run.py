"""Entry point of the engine: the loop that executes a scenario's runs, and writes their summary.

`attempts/` decides which runs those are.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_runtime.engine.attempts import Attempt, Outcome
from planc_runtime.engine.attempts.decision import decide, foresees_declared_run, is_foreseen
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import RunFolders, scenario_folder, writing
from planc_runtime.engine.seed_choice import first_seed
from planc_runtime.engine.single_run import run_once
from planc_runtime.engine.state.failed_systems import remember_failure
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.initial_summary import initial_summary, write_masked
from planc_runtime.errors import NotSupported
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.phrases import CutLists


def run_scenario(
    declaration: ScenarioDeclaration, parameters: Mapping[str, Any], options: Options, test: Test
) -> tuple[ScenarioSummary, Path]:
    """Run one scenario, and return its summary and its output folder.

    Raises only errors that are not a verdict: KeyboardInterrupt and bugs in planc.
    """
    config = _config_of(declaration, options, test)
    if options.is_ahead:
        return _run_ahead(config, parameters, test), config.folder
    ahead = options.run_ahead
    is_offered = ahead is not None and foresees_declared_run(config) and ahead.offer()
    decision = decide(config, repeat=test.repeat, repeats=test.repeats)
    folders, walls, cut = RunFolders(config.folder), [], CutLists()
    following = next(decision)
    while True:
        if following.comparison_of:
            config.show_phase(Phase.CHECK, "a comparison run without faults")
        number = folders.begin(following.run)
        summary = initial_summary(declaration, parameters, following.options, test)
        if ahead and is_offered and is_foreseen(following, config) and ahead.claim():
            from planc_runtime.engine.early_result import adopt

            with writing(config.output):
                write_masked(summary, config.output)
            is_offered, began = False, time.perf_counter()
            run, lists = adopt(ahead, config.output)
            cut.whole |= lists
            walls.append(time.perf_counter() - began)
        else:
            with cut.collecting():
                run = run_once(following, parameters, summary)
            walls.append(run.summary.wall)
        try:
            following = decision.send(Attempt(run.summary, run.notes, number))
        except StopIteration as end:
            outcome: Outcome = end.value
            break
    if whole_lists := _whole_lists(cut, outcome):
        outcome = outcome.amended(whole_lists=whole_lists)
    # Most scenarios have one run, which has written its summary itself.
    if len(walls) > 1 or outcome.summary is not run.summary:
        outcome = outcome.amended(wall=sum(walls))
        _store(outcome, folders)
    systems = {name for each in outcome.runs for name in each.notes.systems}
    remember_failure(config, outcome.summary, systems)
    return outcome.summary, config.folder


def _run_ahead(
    config: ScenarioConfig, parameters: Mapping[str, Any], test: Test
) -> ScenarioSummary:
    """Execute only the declared run, for the process that decides on the scenario's runs."""
    from planc_runtime.engine.early_result import hand_over

    assert config.options.run_ahead is not None
    cut, summary = CutLists(), initial_summary(config.declaration, parameters, config.options, test)
    RunFolders(config.folder).begin(config.run)
    with cut.collecting():
        run = run_once(config, parameters, summary)
    with writing(config.folder):
        hand_over(config.options.run_ahead, run, dict(_masked_lists(cut, [run])))
    return run.summary


def _config_of(declaration: ScenarioDeclaration, options: Options, test: Test) -> ScenarioConfig:
    if declaration.all_tags:
        from planc_runtime.engine.saved_findings import with_tags

        strategy = with_tags(options.strategy, declaration, ignore_xfail=options.ignore_xfail)
        options = replace(options, strategy=strategy)
    seed = first_seed(declaration, options) + test.repeat
    folder = scenario_folder(declaration.plan.key, test, options)
    return ScenarioConfig(declaration, options, seed, folder, output=folder)


def _whole_lists(cut: CutLists, outcome: Outcome) -> list[tuple[str, str]]:
    """Return the lists that a summary cuts short. It has been masked, and they have not."""
    if not cut.whole:
        return []
    lists, text = _masked_lists(cut, outcome.runs), outcome.summary.model_dump_json()
    return [each for each in lists if json.dumps(each[0], ensure_ascii=False)[1:-1] in text]


def _masked_lists(cut: CutLists, runs: Iterable[FinishedRun]) -> list[tuple[str, str]]:
    lists = list(cut.whole.items())
    for redactor in (*(each.notes.accounts.credentials for each in runs), SECRETS.redactor()):
        lists = [(redactor.data(short), redactor.data(whole)) for short, whole in lists]
    return lists


def _store(outcome: Outcome, folders: RunFolders) -> None:
    # The discarded run comes first, because it may have the name that the other run gets.
    subfolders = {outcome.discarded.number: "discarded"} if outcome.discarded else {}
    if outcome.other and (other_run := outcome.summary.other_run):
        subfolders[outcome.other.number] = other_run.run
    folders.keep(outcome.deciding.number, subfolders)
    with writing(folders.top):
        outcome.summary.write(folders.top)


def run_alone(declaration: ScenarioDeclaration, parameters: Mapping[str, Any]) -> None:
    """Run a scenario that was called as a plain function. Raises ScenarioFailed."""
    options = Options(ignore_xfail=True)
    summary, _ = run_scenario(declaration, parameters, options, Test(declaration.function))
    if summary.skip:
        raise NotSupported(summary.backend, summary.because)
    if summary.verdict is not ScenarioVerdict.PASSED:
        from planc_runtime.engine.explain.failure_message import ScenarioFailed

        raise ScenarioFailed(summary)
