"""The plans of the benchmark of replication bugs. No server is started."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest
from tests.benchmarks.replication import first_plan
from tests.benchmarks.replication.run import AIMED, CASES

from planc.cli.main import main


@pytest.mark.parametrize(
    ("name", "aimed"), [*((each, False) for each in CASES), *((each, True) for each in AIMED)]
)
def test_a_case_passes_planc_check(
    name: str, aimed: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    CASES[name].write_project(tmp_path, aimed=aimed)
    monkeypatch.chdir(tmp_path)

    assert main(["check"]) == 0


@pytest.mark.process
@pytest.mark.parametrize("name", first_plan.CASES)
@pytest.mark.sampled(3)
def test_a_filled_in_first_plan_passes_planc_check(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first_plan.CASES[name].write_project(tmp_path, Path(sys.executable).with_name("planc"))
    monkeypatch.chdir(tmp_path)

    assert main(["check"]) == 0
