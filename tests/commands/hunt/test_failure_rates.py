"""A finding that records how often it failed runs often enough for its passes to show a fix."""

import subprocess
import sys
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from planc_vocabulary.failure_rates import FailureRate, rate_in

PLAN = """plan "p"

scenario "rare" {
  tags failed-5-of-10
  expect 1 == 1
}

scenario "still there" {
  tags failed-9-of-10
  expect 1 == 2
}

scenario "never again" {
  tags hunt-unconfirmed
  expect 1 == 1
}
"""


@pytest.fixture
def findings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("plans/p.plan").write_text(PLAN)
    Path("planc.yaml").touch()


@pytest.mark.parametrize(
    ("failures", "runs", "passes"), [(10, 10, 2), (9, 10, 2), (3, 3, 3), (5, 10, 5), (1, 10, 32)]
)
def test_a_rarer_failure_needs_more_passes(failures: int, runs: int, passes: int) -> None:
    rate = FailureRate(failures, runs)
    assert (rate.passes_needed, rate_in(["slow", rate.tag])) == (passes, rate)
    assert (1 - failures / runs) ** passes < 0.05


@pytest.mark.parametrize("tag", ["failed-0-of-3", "failed-4-of-3", "failed-1-of-100000"])
def test_an_impossible_rate_is_a_plain_tag(tag: str) -> None:
    assert rate_in([tag]) is None


@pytest.mark.process
@pytest.mark.usefixtures("findings")
def test_a_run_repeats_a_finding_and_says_what_that_shows(planc: Planc) -> None:
    text = " ".join(planc("run").out.split())
    assert (
        "p.plan:3 it passed 5 of 5 runs, which is enough to show a fix; "
        "when it was saved, it failed in 5 of 10 runs"
    ) in text
    assert "p.plan:8 it failed in 2 of 2 runs" in text
    assert "inconclusive: this finding has never failed in a replay" in text
    assert "the scenario runs 5 times" in planc("show", "plans/p.plan").out


@pytest.mark.process
@pytest.mark.usefixtures("findings")
def test_pytest_repeats_it_too() -> None:
    command = [sys.executable, "-m", "pytest", "-q", "plans/p.plan"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "3 failed, 5 passed" in done.stdout, done.stdout
