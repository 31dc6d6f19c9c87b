"""A run that skipped scenarios for lack of a capability says so, and `check --on` predicts it."""

from __future__ import annotations

from pathlib import Path

import pytest

from support import launch

pytestmark = pytest.mark.process

PLAN = """plan "partial"
service program { command "sleep 1000" }
scenario "it runs" { expect 1 + 1 == 2 }
scenario "it is declared" {
  skip on sim "not here"
  expect 1 + 1 == 2
}
scenario "it needs a process" {
  cluster c { nodes 1 of program }
  expect n1.running
}
"""


def test_the_summary_warns_of_scenarios_that_did_not_run(tmp_path: Path) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "plans" / "a.plan").write_text(PLAN)

    def planc(verb: str) -> str:
        ended = launch.planc(verb, "--on", "sim", cwd=tmp_path)
        return ended.stdout + ended.stderr

    assert 'needed by "it needs a process"' in planc("check")
    output = planc("run")
    assert "warning: 1 of 3 scenarios did not run on sim" in output
    assert "unavailable: backend 'sim' cannot run the program" in output
