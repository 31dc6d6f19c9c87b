"""`planc recheck` gives each result of every plan in `plans/` that the simulator can run."""

from pathlib import Path

import pytest
from tests.acceptance.auditor import require_no_contradiction

from support import launch
from support.rechecks import require_same_on_recheck

ROOT = Path(__file__).parents[3]
SUITES = sorted({path.parent.name for path in ROOT.glob("plans/*/*.plan")} - {"guarantees"})
"""test_guarantees.py runs that suite."""


@pytest.mark.nightly
@pytest.mark.process
@pytest.mark.parametrize("suite", SUITES)
def test_a_stored_run_has_the_results_of_the_live_one(suite: str, tmp_path: Path) -> None:
    options = "--on", "sim", "--no-coverage", "--reports", str(tmp_path)
    done = launch.planc("run", f"plans/{suite}", *options, cwd=ROOT, timeout=1800)

    assert any(tmp_path.rglob("record.jsonl")), done.stdout + done.stderr
    require_no_contradiction(tmp_path)
    require_same_on_recheck(tmp_path)
