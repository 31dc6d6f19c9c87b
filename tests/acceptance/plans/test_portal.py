"""The suite for sessions, flows and streams catches its planted bugs on `sim`."""

import json
from pathlib import Path

import pytest
from tests.acceptance.auditor import require_no_contradiction

from support import launch
from support.rechecks import require_same_on_recheck

pytestmark = pytest.mark.process

ROOT = Path(__file__).parents[3]
BUGS = ("shared_upload_buffer", "ignored_event_id", "repeated_on_resume")


def run(reports: Path, status: int, *options: str) -> list[tuple[str, str]]:
    """Return the verdict of each scenario that ran, with its reason."""
    done = launch.planc(
        "run",
        "plans/portal",
        "--on",
        "sim",
        "--no-coverage",
        "--reports",
        str(reports),
        *options,
        cwd=ROOT,
    )
    assert done.returncode == status, done.stdout + done.stderr
    require_no_contradiction(reports)
    require_same_on_recheck(reports)
    found = (json.loads(path.read_text()) for path in reports.glob("**/scenarios/*/summary.json"))
    return [(each["verdict"], each["because"]) for each in found]


def test_each_planted_bug_fails_its_scenario(tmp_path: Path) -> None:
    found = run(tmp_path, 1, *(f"--plant={bug}" for bug in BUGS))
    reasons = [because for verdict, because in found if verdict == "failed"]
    for symptom in ("page was", "lost of", "duplicated of"):
        assert sum(symptom in because for because in reasons) == 1, found


@pytest.mark.nightly
def test_the_healthy_application_passes_and_replays(tmp_path: Path) -> None:
    assert {verdict for verdict, _ in run(tmp_path, 0, "--check-determinism")} == {"passed"}
