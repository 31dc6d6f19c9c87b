"""`xfail` excuses a scenario whose node cannot start after a fault, but no broken plan."""

import json
import shutil
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.process
TORN = """tags neighbouring-steps
crash db
delete "*" of db
together {
  crash db before it writes "VERSION" for 50ms
  start db
}
eventually within 5s ready(db)
"""
LOAD = "run customers for 500ms\n"
CASES = {
    f"{TORN}crash db for 50ms\n{LOAD}": "xfailed",
    f'{TORN}python "checks:is_broken"()\n{LOAD}': "error",
    f"crash db for good\neventually within 1s ready(db)\ncrash db for 50ms\n{LOAD}": "failed",
}


def test_what_follows_an_outage(
    planc: Planc, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    shutil.copy(Path(__file__).with_name("shop.py"), "plans")
    Path("plans/checks.py").write_text("def is_broken():\n    return undefined_name\n")
    head = Path(__file__).with_name("shop.plan").read_text().partition("scenario ")[0]
    scenarios = (
        f'scenario "case {number}" {{\nxfail "BUG-1"\nstress off\ncatches torn_version\n'
        f"{body}expect error rate < 1%\n}}\n"
        for number, body in enumerate(CASES)
    )
    Path("plans/shop.plan").write_text(head + "".join(scenarios))

    done = planc("run", "--plant", "torn_version")

    assert Path("reports/summary.json").exists(), done.out + done.err
    [plan] = json.loads(Path("reports/summary.json").read_text())["plans"]
    assert [each["verdict"] for each in plan["scenarios"]] == [*CASES.values()], done.out
