"""Hunts for bugs between replicas: a retry of a forwarded write, and an interrupted snapshot."""

import shutil
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.process
HUNT = ("hunt", "--first", "--seed", "1", "-n", "1")


@pytest.fixture(autouse=True)
def replicas(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    for name in ("replicas.plan", "replicas.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")


def finding(planc: Planc, bug: str, *options: str) -> tuple[str, str]:
    done = planc(*HUNT, "--plant", bug, *options)
    assert done.status == 1, done.out
    [path] = set(Path("plans").glob("*.plan")) - {Path("plans/replicas.plan")}
    text = " ".join(path.read_text().split())
    # The hunt writes this line only if the plan passes without the bug.
    assert f"catches {bug}" in text, text
    return text, " ".join(done.out.split())


def test_the_opening_finds_a_forwarded_write_that_is_applied_twice(planc: Planc) -> None:
    text, out = finding(planc, "applies_retries", "--runs", "1")

    assert "loses replies between its nodes FAILED" in out
    assert "cut connections of" in text


def test_a_crash_in_the_transfer_of_a_snapshot_is_among_the_first_trials(planc: Planc) -> None:
    text, _ = finding(planc, "trips_over_transfer", "--points")

    assert 'together { crash n1 after it creates "snapshot.part" for 50ms start n1 }' in text
