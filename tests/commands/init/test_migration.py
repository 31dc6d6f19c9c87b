"""A column is renamed in a fresh clone, whose plan an earlier release has learned."""

import re
import shutil
from pathlib import Path

import pytest

from planc.cli.main import main

GUESTBOOK = Path(__file__).parents[2] / "compatibility/seventh_release/learned/guestbook"
NOTES = Path(__file__).parents[2] / "compatibility/eighth_release/learned/notes"


pytestmark = pytest.mark.system


@pytest.fixture
def plan(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(shutil.copytree(GUESTBOOK, tmp_path / "guestbook"))
    code, plan = Path("guestbook.py"), Path("plans/service.plan")
    code.write_text(re.sub(r'(?<!")message', "remark", code.read_text()))
    # The edits also make the runs short.
    text = re.sub(r"(?s)run web_traffic \{.*\n  \}", "run web_traffic for 1s", plan.read_text())
    plan.write_text(text.replace("on web within 5s", "on web within 1s  # Ours."))
    return plan


@pytest.mark.usefixtures("plan")
def test_a_run_names_the_command(capfd: pytest.CaptureFixture[str]) -> None:
    assert main(["run"]) == 3
    assert "planc init --record COMMAND" in capfd.readouterr().out


@pytest.mark.nightly
def test_a_plan_without_checksums_gets_a_second_one(
    plan: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    before = plan.read_text()

    assert main(["init", "--record", "python3 use.py"]) == 0

    assert "plans/service.plan is unchanged, because" in capfd.readouterr().out
    assert plan.read_text() == before
    assert "select remark from entries" in Path("plans/service_2_requests.plan").read_text()
    assert "explore together" in Path("plans/service_recording.plan").read_text()


def test_that_command_repairs_an_edited_plan_of_0_8_0(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(shutil.copytree(NOTES, tmp_path / "notes"))
    for code in (Path("notes.py"), Path("migrate.py")):
        code.write_text(re.sub(r"text(?= from|\) values| text\))", "remark", code.read_text()))
    plan, script = Path("plans/service.plan"), Path("use.py")
    script.write_text(script.read_text().replace("Water the plants", "Call grandmother"))
    own = 'xfail duplicate by web_client.create_note "known"'
    text = plan.read_text().replace("(note_id) on web", f"(note_id) on web\n    {own}")
    plan.write_text(text.replace("on web within 5s", "on web within 1s  # Ours."))

    assert main(["init", "--record", "python3 use.py"]) == 0

    output, text = capfd.readouterr().out, plan.read_text()
    assert "running the updated plans/service.plan without faults" in output
    assert "warning" not in output, output
    assert "select remark from notes" in Path("plans/service_requests.plan").read_text()
    assert "on web within 1s  # Ours." in text
    assert own in text
    assert "explore together" in Path("plans/service_recording.plan").read_text()
