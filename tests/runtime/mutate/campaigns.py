"""Helper that runs a plan's controls against the reference services, in this process."""

import contextlib
import io
import runpy
import shutil
from collections.abc import Collection
from pathlib import Path

from acceptance.ground_truth.runner import SERVICES
from planc.cli.main import main
from planc.mutate.controls.campaign import run_campaign
from planc.mutate.controls.results import Results
from planc_runtime.engine.options import Options, Test
from planc_runtime.mutate.wiring import control_strategy
from planc_vocabulary.controls.argument_parser import SURVEY
from support.unforked import run_scenario


def create_project(folder: Path) -> Path:
    shutil.copytree(SERVICES, folder / "plans", dirs_exist_ok=True)
    (folder / "planc.yaml").write_text("plans: plans\n")
    return folder


def campaign(project: Path, text: str, only: Collection[str] = ()) -> Results:
    """Run a plan healthy and under its controls. `only` limits them, to save time."""
    (project / "plans/cell.plan").write_text(text)
    with contextlib.chdir(project):
        output = io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
            status = main(["compile"])
        assert status == 0, output.getvalue()
        module = runpy.run_path(str(project / "generated/test_cell.py"))
        tests = {f"plans/cell.plan::{name}": name for name in module if name.startswith("test_")}

        def run_test(test, control, reports):
            applied = None if control == SURVEY else control
            options = Options(reports=reports, strategy=control_strategy(applied, survey=True))
            name = tests[test]
            return run_scenario(module[name].planc_scenario, {}, options, Test(name))[1]

        def run(_, batches):
            return [
                [
                    run_test(test, control, batch.reports)
                    for test, control in (batch.tests or dict.fromkeys(tests, SURVEY)).items()
                    if not only or batch.control in (SURVEY, *only)
                ]
                for batch in batches
            ]

        return run_campaign(run, ["sim"], project / "reports")
