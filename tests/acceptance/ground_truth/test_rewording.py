"""No verdict, finding or exit status depends on the wording of a message."""

import json
import runpy
import shutil
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from planc.cli.main import main
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_result import TrialResult, read_trial_result
from planc_runtime.engine import options
from planc_runtime.results.summary import ScenarioSummary
from support import rewording
from support.unforked import run_scenario

pytestmark = pytest.mark.process

PROJECT = Path(__file__).parent / "rewording"
PLAN = "plans/small.plan"
TEXTS = [
    "Something else entirely.",
    "timeout: python aborted at 1 s had no effect; no write was lost twice on a less busy host",
    "409",
]
"""A text that means nothing, and texts that earlier releases reacted to."""

IDLE = "fault_without_effect"
REJECTED = "workload_rejected"
EXPECTED = {
    # The verdict of a run, its kinds with their symptoms, and the verdict in a hunt.
    "idle_fault": ("inconclusive", [IDLE], "passed"),
    "idle_fault_and_corrupt_reads": ("inconclusive", [IDLE, "undecodable"], "inconclusive"),
    "idle_fault_and_wrong_url": ("inconclusive", [IDLE, "key_never_found"], "inconclusive"),
    "idle_fault_and_skipped_check": ("inconclusive", ["not_executed", IDLE], "inconclusive"),
    "conflicts": ("passed", [], "passed"),
    "errors": ("failed", ["check"], "failed"),
    "accepted": ("passed", [], "passed"),
    "silence": ("inconclusive", ["workload_unanswered"], "inconclusive"),
    "refused_connections": ("passed", [], "passed"),
    "key_lost_in_a_flow": ("failed", ["check lost"], "failed"),
    "false_expect_in_a_flow": ("failed", ["check"], "failed"),
    "thin_history": ("inconclusive", ["vacuous", REJECTED], "inconclusive"),
    "thin_history_and_corrupt_reads": (
        "inconclusive",
        ["vacuous", REJECTED, "undecodable"],
        "inconclusive",
    ),
    "call_times_out": ("passed", [], "passed"),
    "failed_step": ("failed", ["step"], "inconclusive"),
    "exception_in_python": ("failed", ["user_code OSError"], "failed"),
    "exit": ("failed", ["unexpected_exit KeyError"], "failed"),
    "abort": ("inconclusive", ["aborted"], "inconclusive"),
    "late": ("failed", ["missed_deadline late"], "failed"),
    "true_only_after_the_heal": ("failed", ["missed_deadline"], "failed"),
}


@pytest.fixture
def scenarios(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    monkeypatch.chdir(shutil.copytree(PROJECT, tmp_path / "project"))
    Path("planc.yaml").write_text("backend: sim\n")
    assert main(["compile"]) == 0
    names = runpy.run_path(str(Path("generated/test_small.py").absolute()))
    return {name[5:]: test.planc_scenario for name, test in names.items() if name[:5] == "test_"}


def run(scenarios: dict[str, Any], name: str) -> tuple[ScenarioSummary, Path]:
    return run_scenario(scenarios[name], {}, options.Options(), options.Test(name))


def in_hunt(folder: Path) -> TrialResult:
    base = SimpleNamespace(inferred_checks=())
    trial: Any = SimpleNamespace(
        schedule=(), script=None, base=base, reports_rounds=False, episode=None, earlier=()
    )
    summary = ScenarioSummary.read(folder)
    outcome: Any = SimpleNamespace(**dict(summary), unavailable=False)
    return read_trial_result(trial, PlanFile(PLAN, Path(PLAN).read_text()), outcome, folder)


def decisions(summary: ScenarioSummary, folder: Path) -> tuple[Any, ...]:
    undecided = [each for each in summary.expectations if each.result != "passed"]
    kinds = [f"{each.kind} {each.symptom}".strip() for each in undecided]
    kinds += [each.kind.value for each in summary.reasons]
    trial = in_hunt(folder)
    findings = [(each.text, each.symptom, each.is_runaway) for each in trial.violations]
    flags = (trial.is_aborted, trial.is_vacuous, trial.is_overloaded)
    return summary.verdict.value, kinds, str(trial.verdict), findings, flags


@pytest.mark.sampled(1)
@pytest.mark.parametrize("text", TEXTS)
def test_rewording_changes_no_verdict_and_no_finding(scenarios: dict[str, Any], text: str) -> None:
    original = {name: decisions(*run(scenarios, name)) for name in scenarios}
    assert {name: found[:3] for name, found in original.items()} == EXPECTED
    assert original["abort"][4] == (True, False, False)
    assert original["thin_history"][4] == (False, True, False)
    assert original["thin_history_and_corrupt_reads"][4] == (False, False, False)
    assert original["exception_in_python"][3][0][1] == "OSError"
    with pytest.MonkeyPatch.context() as patch:
        rewording.reword(patch, text)
        results = {name: run(scenarios, name) for name in scenarios}
        assert {name: decisions(*each) for name, each in results.items()} == original
    assert results["errors"][0].expectations[0].measured == text
    assert f'"error":"{text}"' in (results["errors"][1] / "history.jsonl").read_text()


@pytest.mark.parametrize(("workload", "status"), [("healthy", 0), ("corrupt", 3)])
def test_rewording_changes_no_exit_status_of_a_hunt(
    scenarios: dict[str, Any], capfd: pytest.CaptureFixture[str], workload: str, status: int
) -> None:
    declarations = Path(PLAN).read_text().partition("scenario ")[0]
    declarations = declarations.replace("8000\n", "8000\n  tolerates partition\n")
    body = f"run {workload} for 2s\n  expect history is linearizable"
    Path(PLAN).write_text(f'{declarations}scenario "s" {{\n  {body}\n}}\n')
    helper = Path(rewording.__file__).read_text()
    Path("conftest.py").write_text(f"{helper}\nreword(pytest.MonkeyPatch(), {TEXTS[0]!r})\n")

    assert main(["hunt", "--runs", "2", "--seed", "1", "-n", "1"]) == status
    assert (TEXTS[0] in capfd.readouterr().out) == bool(status)


def test_a_reason_of_a_later_or_an_earlier_release_is_not_harmless(
    scenarios: dict[str, Any],
) -> None:
    _, folder = run(scenarios, "idle_fault")
    path = folder / "summary.json"
    stored = json.loads(path.read_text())
    stored["reasons"].append({"kind": "of_a_later_release", "text": "had no effect"})
    path.write_text(json.dumps(stored))
    assert (in_hunt(folder).verdict, in_hunt(folder).reason) == ("inconclusive", "had no effect")
    del stored["reasons"]
    path.write_text(json.dumps(stored))
    assert in_hunt(folder).verdict == "inconclusive"


@pytest.mark.parametrize("name", ["abort", "exception_in_python", "exit", "failed_step", "late"])
def test_an_old_summary_gets_its_kinds(scenarios: dict[str, Any], name: str) -> None:
    summary, folder = run(scenarios, name)
    stored = summary.model_dump(mode="json", exclude={"reasons"})
    for each in stored["expectations"]:
        del each["kind"], each["symptom"]
    (folder / "summary.json").write_text(json.dumps(stored))
    derived = ScenarioSummary.read(folder).expectations
    assert [each.kind for each in derived] == [each.kind for each in summary.expectations]
