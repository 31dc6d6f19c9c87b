"""Helper that compiles and runs a plan in this process, which is faster than `planc run`."""

import runpy
from pathlib import Path

from planc.cli.main import main
from planc_runtime.engine.options import Options, Test
from planc_runtime.results.summary import ScenarioSummary
from support.unforked import run_scenario


def ran(
    project: Path, text: str, on: str = "sim", plant: str | None = None
) -> list[ScenarioSummary]:
    """Return the result of each scenario. The project is the current folder."""
    (project / "plans/small.plan").write_text(text)
    assert main(["compile"]) == 0
    names = runpy.run_path(str(project / "generated/test_small.py"))
    options = Options(backend=on, reports=project / "reports", plant=plant)
    return [
        run_scenario(test.planc_scenario, {}, options, Test(name))[0]
        for name, test in names.items()
        if name.startswith("test_")
    ]
