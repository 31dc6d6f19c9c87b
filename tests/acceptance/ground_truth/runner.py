"""In-process runner that compiles a plan and runs it against the reference services."""

import contextlib
import io
import linecache
import runpy
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from tests.acceptance.auditor import require_no_contradiction
from tests.support.rechecks import require_same_on_recheck
from tests.support.unforked import run_scenario

from planc.cli.main import main
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.strategy import Strategy
from planc_runtime.mutate.wiring import control_strategy
from planc_runtime.plan.sourcemap import module_map
from planc_runtime.results.summary import ScenarioSummary

from .services.reference import EXPOSED

SERVICES = Path(__file__).parent / "services"


@dataclass(frozen=True)
class Run:
    summary: ScenarioSummary
    exposed: bool
    """Whether a service logged that its defect had an effect."""


def verdict_and_reason(project: Path, template: str, behaviour: str) -> tuple[str, str]:
    """Run a plan that has all its expectations. Return its verdict and everything that it said."""
    text = template.replace("$behaviour", behaviour).replace("$expectations", "")
    summary = run_plan(project, text).summary
    lines = [f"[{each.kind}] {each.measured}" for each in summary.expectations]
    return summary.verdict.value, "\n".join(
        [summary.because, *lines, *summary.caveats, *summary.remarks]
    )


def run_plan(
    project: Path,
    text: str,
    seed: int = 0,
    backend: str = "sim",
    files: Mapping[str, str] | None = None,
    control: str | None = None,
) -> Run:
    """Run the only scenario of a plan, and audit its passes.

    The project folder is created, and can be used again.
    """
    if not (project / "plans").exists():
        shutil.copytree(SERVICES, project / "plans")
        (project / "planc.yaml").write_text("plans: plans\n")
    for name, content in {"cell.plan": text, **(files or {})}.items():
        (project / "plans" / name).write_text(content)
    with contextlib.chdir(project):
        output = io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
            status = main(["compile"])
        assert status == 0, output.getvalue()
        # The module has the path of the previous one, whose lines are still cached.
        linecache.clearcache()
        module_map.cache_clear()
        names = runpy.run_path(str(project / "generated/test_cell.py"))
        (name,) = (name for name in names if name.startswith("test_"))
        strategy = control_strategy(control) if control else Strategy()
        options = Options(backend, seed=seed, reports=project / "reports", strategy=strategy)
        summary, folder = run_scenario(names[name].planc_scenario, {}, options, Test(name))
    require_no_contradiction(folder)
    require_same_on_recheck(folder)
    logs = (folder / node.log for node in summary.nodes)
    return Run(summary, any(EXPOSED in log.read_text() for log in logs if log.is_file()))
