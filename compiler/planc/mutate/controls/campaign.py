"""Scheduler for `planc mutate --controls`, which runs each scenario once unmodified and once under
each relevant injected defect.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc.mutate.controls.evaluation import evaluate, wanted_runs
from planc.mutate.controls.results import Results, ScenarioControls
from planc.mutate.controls.scenario_result_reader import ScenarioRun
from planc_host.output_folders import portable_path
from planc_vocabulary.controls.argument_parser import SURVEY


@dataclass(frozen=True, slots=True)
class Batch:
    """The scenarios that one pytest session runs under one control."""

    control: str
    reports: Path
    tests: Mapping[str, str] = field(default_factory=dict)
    """The argument of `--control` by `PLAN::TEST`. If it is empty, all chosen scenarios run."""


Runner = Callable[[str, Sequence[Batch]], Sequence[Sequence[Path]]]
"""Runs batches on a backend, and returns the scenario folders of each."""


def run_campaign(run: Runner, backends: Sequence[str], root: Path) -> Results:
    """Run each scenario on the first backend that does not skip it."""
    results: dict[str, ScenarioControls] = {}
    for position, backend in enumerate(backends):
        skipped = {test: SURVEY for test, result in results.items() if result.skipped}
        if position and not skipped:
            break
        folder = root / f"on-{backend}" if position else root
        [folders] = run(backend, [Batch(SURVEY, folder / "healthy", skipped)])
        healthy = sorted(map(ScenarioRun.read, folders), key=_plan_order)
        tests_by_control: dict[str, dict[str, str]] = {}
        for each in healthy:
            for control, argument in wanted_runs(each).items():
                tests_by_control.setdefault(control, {})[each.test] = argument
        batches = [
            Batch(control, folder / portable_path(control.replace(":when=", "-when-")), tests)
            for control, tests in tests_by_control.items()
        ]
        controlled: dict[str, dict[str, ScenarioRun]] = {each.test: {} for each in healthy}
        for batch, run_folders in zip(batches, run(backend, batches), strict=True):
            for each in map(ScenarioRun.read, run_folders):
                controlled.setdefault(each.test, {})[batch.control] = each
        results |= {each.test: evaluate(each, controlled[each.test], root) for each in healthy}
    return Results(tuple(results.values()))


def _plan_order(run: ScenarioRun) -> tuple[str, int]:
    return run.summary.plan, int(run.summary.line.rpartition(":")[2] or 0)
