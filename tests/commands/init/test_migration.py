"""A plan that release 0.7.0 has learned follows a renamed column, in a fresh clone."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from planc.cli.main import main

GUESTBOOK = Path(__file__).parents[2] / "compatibility/seventh_release/learned/guestbook"


pytestmark = pytest.mark.system


@pytest.fixture(autouse=True)
def plan(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(shutil.copytree(GUESTBOOK, tmp_path / "guestbook"))
    code, plan = Path("guestbook.py"), Path("plans/service.plan")
    code.write_text(re.sub(r'(?<!")message', "remark", code.read_text()))
    # The edits also make the runs short.
    text = re.sub(r"(?s)run web_traffic \{.*\n  \}", "run web_traffic for 1s", plan.read_text())
    plan.write_text(text.replace("on web within 5s", "on web within 1s  # Ours."))
    return plan


def test_a_run_names_the_command(capfd: pytest.CaptureFixture[str]) -> None:
    assert main(["run"]) == 3
    assert "planc init --record COMMAND" in capfd.readouterr().out


@pytest.mark.nightly
def test_that_command_repairs_the_plan(plan: Path, capfd: pytest.CaptureFixture[str]) -> None:
    assert main(["init", "--record", "python3 use.py"]) == 0

    output, text = capfd.readouterr().out, plan.read_text()
    assert "warning" not in output, output
    assert "commit plans/service.plan.sum, plans/service.plan" in output
    assert re.findall(r"select (\w+) from entries", text) == ["remark"]
    assert "on web within 1s  # Ours." in text
    assert "explore together" in Path("plans/service_recording.plan").read_text()
