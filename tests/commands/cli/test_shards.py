"""Tests of `--shard` and `--merge`. The oracle is one run of the whole project."""

import json
import shutil
from contextlib import chdir
from pathlib import Path
from typing import Any

import pytest

from planc.cli.main import main
from planc_runtime.pytest_plugin.shards import shard_of
from planc_runtime.report import assemble

from .conftest import Planc

pytestmark = pytest.mark.process

APP = """import asyncio

async def main(node):
    await asyncio.sleep(5)
    print("late", flush=True)
    await asyncio.sleep(3600)
    print("never")
"""
PLAN = """plan "Life"
service app { python "app:main" }
cluster apps { nodes 1 of app }
scenario "it starts" {
  covers start
  expect n1.running
}
scenario "it lasts" {
  covers last
  wait 6s
  expect n1.running
}
scenario "it migrates" {
  covers migration
  expect log(n1) contains "migrated"
}
scenario "it stays" {
  xfail "a known bug"
  expect log(n1) contains "stayed"
}
scenario "it is slow" {
  tags slow
  expect n1.running
}
"""
CONFIG = "gates:\n  total-success-rate: 60%\n  plan-coverage: 100%\n  code-coverage: 80%\n"
RUN = ("run", "-m", "not slow")
SHARDS = ("1", "2", "3")


@pytest.fixture(scope="module")
def jobs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A checkout with the reports of the whole run and of its shards, whose checkouts are gone."""
    base = tmp_path_factory.mktemp("jobs")
    (base / "source/plans").mkdir(parents=True)
    for name, text in {"app.py": APP, "plans/life.plan": PLAN, "planc.yaml": CONFIG}.items():
        (base / "source" / name).write_text(text)
    merging = shutil.copytree(base / "source", base / "merging")
    for name in ("whole", *SHARDS):
        with chdir(shutil.copytree(base / "source", base / name)):
            status = main([*RUN] if name == "whole" else [*RUN, "--shard", f"{name}/3"])
        assert status == (1 if name == "whole" else 0)
        (base / name / "reports").rename(merging / name)
        shutil.rmtree(base / name)
    return merging


@pytest.fixture(autouse=True)
def checkout(jobs: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(shutil.copytree(jobs, tmp_path / "checkout", symlinks=True))


def read(path: str) -> Any:
    return json.loads(Path(path).read_text())


def results(folder: str) -> Any:
    summary = read(f"{folder}/summary.json")
    rows = [row | {"wall": 0} for plan in summary["plans"] for row in plan["scenarios"]]
    table = Path(folder, "_coverage/table.md").read_text()
    return rows, summary["gates"], summary["did_not_run"], table


def busy_shards() -> list[str]:
    return [each for each in SHARDS if read(f"{each}/run.json")["job"]["scenarios"]]


def test_the_merge_equals_the_whole_run(planc: Planc) -> None:
    assert len(busy_shards()) == 2
    for _ in range(2):
        done = planc("run", "--merge", *reversed(SHARDS))
        assert done.status == 1, done.err
        assert "the gate `plan coverage` failed" in done.out
        assert results("reports") == results("whole")


def test_the_assignment_never_changes() -> None:
    assert [shard_of("life", f"test_{n}", 4) for n in range(8)] == [2, 2, 3, 1, 4, 4, 1, 1]


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("--merge 1 3", "missing shard: 2/3"),
        ("--merge 1 2 2 3", "shard 2/3 is both"),
        ("--merge whole whole", "is both in"),
        ("--merge 1 2 3 whole", "the number of shards"),
        ("--merge 1 2 plans", "not the report folder"),
        ("--merge 1 2 3 --reports 1", "would replace"),
        ("--merge 1 2 3 --seed 0", "did not run with this `--seed`"),
        ("--shard 0/3", "is not a shard"),
        ("--shard 4/3", "is not a shard"),
        ("--shard 1/3 --lf", "cannot be combined"),
    ],
)
def test_wrong_arguments_write_nothing(planc: Planc, arguments: str, error: str) -> None:
    done = planc("run", *arguments.split())
    assert (done.status, error in done.err) == (2, True), done.err
    assert not Path("reports").exists()


@pytest.mark.parametrize(
    ("change", "error"),
    [
        (None, "did not finish"),
        ({"selection": {"m": "slow"}}, "differ in `-m`"),
        ({"plans": {}}, "differ in the plan plans/life.plan"),
        ({"scenarios": ["life/scenarios/test_lost"]}, "lacks the result"),
        ({"scenarios": []}, "of another job"),
    ],
)
def test_a_shard_of_another_run_is_refused(planc: Planc, change: Any, error: str) -> None:
    manifest = read(path := f"{busy_shards()[0]}/run.json")
    Path(path).write_text(json.dumps(manifest | {"job": change and manifest["job"] | change}))
    done = planc("run", "--merge", *SHARDS)
    assert (done.status, error in done.err) == (2, True), done.err


def test_the_plans_must_be_those_of_the_jobs(planc: Planc) -> None:
    Path("plans/life.plan").write_text(PLAN.replace("6s", "7s"))
    assert "another version of plans/life.plan" in planc("run", "--merge", *SHARDS).err


def test_a_shard_that_pytest_emptied_is_refused(planc: Planc) -> None:
    shard = busy_shards()[0]
    assert planc(*RUN, "--shard", f"{shard}/3", "--reports", shard, "--", "-k", "nil").status == 0
    assert "the shards disagree" in planc("run", "--merge", *SHARDS).err


def test_a_gate_without_tolerance_fails_the_shard_and_describes_no_other(planc: Planc) -> None:
    Path("planc.yaml").write_text("gates:\n  success-rate: 100%\n")
    assert planc("run", "-k", "migrates", "--shard", "1/1").status == 1
    shutil.copytree("whole/life", "reports/life", dirs_exist_ok=True)
    assert [each.title for each in assemble(Path("reports")).run.did_not_run] == ["it is slow"]
    assert [each["verdict"] for each in read("reports/summary.json")["gates"]] == ["can't tell"]
