"""Entry point of the engine: the loop that executes a scenario's runs, and writes their summary.

`attempts/` decides which runs those are.
"""

import json
import time
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.held_stops import hold_interrupt, holding_stops, is_stop_held
from planc_runtime.engine.attempts import Attempt, Decision, ScenarioOutcome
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
lazy from planc_runtime.engine.attempts.interruption import after_interrupt
lazy from planc_runtime.engine.early_result import adopt, hand_over
lazy from planc_runtime.engine.explain.failure_message import ScenarioFailed
lazy from planc_runtime.engine.saved_findings import with_tags


def run_scenario(
    declaration: ScenarioDeclaration, parameters: Mapping[str, Any], options: Options, test: Test
) -> tuple[ScenarioSummary, Path]:
    """Run one scenario, and return its summary and its output folder.

    Raises only errors that are not a verdict: KeyboardInterrupt and bugs in planc. A stop signal
    ends a run that is under way, but waits for what has been judged to be stored.
    """
    config = _config_of(declaration, options, test)
    with holding_stops():
        run = _run_ahead if options.is_ahead else _run_all
        return run(config, parameters, test), config.folder


def _run_all(config: ScenarioConfig, parameters: Mapping[str, Any], test: Test) -> ScenarioSummary:
    runs = _Runs(config, parameters, test)
    try:
        outcome = runs.follow(decide(config, repeat=test.repeat, repeats=test.repeats))
    except KeyboardInterrupt:
        if not runs.counted:
            raise
        hold_interrupt()
        outcome = None
    if outcome is None:
        outcome = after_interrupt(runs.counted)
        runs.store_unfinished(outcome)
        return outcome.summary
    outcome = runs.store(outcome)
    systems = {name for each in outcome.runs for name in each.notes.systems}
    remember_failure(config, outcome.summary, systems)
    return outcome.summary


class _Runs:
    """The runs of one scenario on one backend."""

    def __init__(self, config: ScenarioConfig, parameters: Mapping[str, Any], test: Test) -> None:
        self._config, self._parameters, self._test = config, parameters, test
        ahead = config.options.run_ahead
        is_offered = ahead is not None and foresees_declared_run(config) and ahead.offer()
        self._offer = ahead if is_offered else None
        self._folders, self._cut = RunFolders(config.folder), CutLists()
        self._walls: list[float] = []
        self.counted: list[Attempt] = []
        """The runs so far, without those that only serve as a comparison."""

    def follow(self, decision: Decision[ScenarioOutcome]) -> ScenarioOutcome | None:
        """Execute the runs that a decision asks for. Return None if a stop has prevented one."""
        following = next(decision)
        while True:
            attempt = self._execute(following)
            if not following.comparison_of:
                self.counted.append(attempt)
            if is_stop_held() and attempt.summary.verdict is ScenarioVerdict.INTERRUPTED:
                return None
            try:
                following = decision.send(attempt)
            except StopIteration as end:
                outcome: ScenarioOutcome = end.value
                return outcome
            if is_stop_held():
                return None

    def store(self, outcome: ScenarioOutcome) -> ScenarioOutcome:
        """Leave the files that the outcome rests on, and return it as it is stored."""
        if whole_lists := _whole_lists(self._cut, outcome):
            outcome = outcome.amended(whole_lists=whole_lists)
        # Most scenarios have one run, which has written its summary itself.
        if len(self._walls) == 1 and outcome.summary is self.counted[0].summary:
            return outcome
        outcome = outcome.amended(wall=sum(self._walls))
        # The discarded run comes first, because it may have the name that the other run gets.
        subfolders = {outcome.discarded.number: "discarded"} if outcome.discarded else {}
        if outcome.other and (other_run := outcome.summary.other_run):
            subfolders[outcome.other.number] = other_run.run
        self._keep(outcome, subfolders)
        return outcome

    def store_unfinished(self, outcome: ScenarioOutcome) -> None:
        """Keep the files of all runs, because no decision has said which of them count."""
        others = dict(enumerate(self._folders.names))
        del others[outcome.deciding.number]
        self._keep(outcome, others)

    def _keep(self, outcome: ScenarioOutcome, subfolders: Mapping[int, str]) -> None:
        self._folders.keep(outcome.deciding.number, subfolders)
        with writing(self._folders.top):
            outcome.summary.write(self._folders.top)

    def _execute(self, run: ScenarioConfig) -> Attempt:
        config, offer = self._config, self._offer
        if run.comparison_of:
            config.show_phase(Phase.CHECK, "a comparison run without faults")
        number = self._folders.begin(run.run)
        summary = initial_summary(config.declaration, self._parameters, run.options, self._test)
        if offer and is_foreseen(run, config) and offer.claim():
            with writing(config.output):
                write_masked(summary, config.output)
            self._offer, began = None, time.perf_counter()
            finished, lists = adopt(offer, config.output)
            self._cut.whole |= lists
            self._walls.append(time.perf_counter() - began)
        else:
            with self._cut.collecting():
                finished = run_once(run, self._parameters, summary)
            self._walls.append(finished.summary.wall)
        return Attempt(finished.summary, finished.notes, number)


def _run_ahead(
    config: ScenarioConfig, parameters: Mapping[str, Any], test: Test
) -> ScenarioSummary:
    """Execute only the declared run, for the process that decides on the scenario's runs."""
    assert config.options.run_ahead is not None
    cut, summary = CutLists(), initial_summary(config.declaration, parameters, config.options, test)
    RunFolders(config.folder).begin(config.run)
    with cut.collecting():
        run = run_once(config, parameters, summary)
    if run.summary.verdict is not ScenarioVerdict.INTERRUPTED:
        with writing(config.folder):
            hand_over(config.options.run_ahead, run, dict(_masked_lists(cut, [run])))
    return run.summary


def _config_of(declaration: ScenarioDeclaration, options: Options, test: Test) -> ScenarioConfig:
    if declaration.all_tags:
        strategy = with_tags(options.strategy, declaration, ignore_xfail=options.ignore_xfail)
        options = replace(options, strategy=strategy)
    seed = first_seed(declaration, options) + test.repeat
    folder = scenario_folder(declaration.plan.key, test, options)
    return ScenarioConfig(declaration, options, seed, folder, output=folder)


def _whole_lists(cut: CutLists, outcome: ScenarioOutcome) -> list[tuple[str, str]]:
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


def run_alone(declaration: ScenarioDeclaration, parameters: Mapping[str, Any]) -> None:
    """Run a scenario that was called as a plain function. Raises ScenarioFailed."""
    options = Options(ignore_xfail=True)
    summary, _ = run_scenario(declaration, parameters, options, Test(declaration.function))
    if summary.skip:
        raise NotSupported(summary.backend, summary.because)
    if summary.verdict is not ScenarioVerdict.PASSED:
        raise ScenarioFailed(summary)
