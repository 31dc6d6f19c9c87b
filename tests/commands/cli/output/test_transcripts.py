"""Whole outputs of `planc run` at 80 columns, and failures that are printed before their verdict.

`PLANC_UPDATE_GOLDEN=1` rewrites the files in `transcripts`.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from rich.live import Live
from tests.runtime.report.conftest import summary

from planc.cli.console import rich_console
from planc.cli.output import transcript, verdicts
from planc.cli.output.progress import LineDisplay, LiveDisplay
from planc.execution.runner.result import RunProgress
from planc.project.init_command import LEARNED_TITLE
from planc_runtime.results.progress_messages import (
    CheckFailed,
    ScenarioResult,
    ScenarioStarted,
    encode,
)
from planc_runtime.results.run_remarks import notable_remarks, once_each

GOLDEN = Path(__file__).with_name("transcripts")
RUNS = {
    "passes": ["-m", "plain"],
    "passes_verbose": ["-m", "plain", "-v"],
    "skipped_checks": ["-m", "weakened"],
    "inconclusive": ["-m", "open"],
    "mixed": [],
    "repeated": ["-m", "wrong", "--repeat", "3"],
}


@pytest.fixture(autouse=True)
def narrow(monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")


def assert_golden(name, text):
    path = GOLDEN / f"{name}.txt"
    if os.environ.get("PLANC_UPDATE_GOLDEN"):
        path.write_text(text, "utf-8")
    assert text == path.read_text("utf-8")


@pytest.mark.process
@pytest.mark.parametrize(
    "name",
    [
        each if each in ("passes", "mixed") else pytest.param(each, marks=pytest.mark.nightly)
        for each in RUNS
    ],
)
def test_whole_outputs(name, tmp_path, planc, monkeypatch):
    # These lines depend on the speed of the host.
    monkeypatch.setattr(transcript, "_VERDICT_WAIT", float("inf"))
    monkeypatch.setattr(LineDisplay, "_list_running", lambda *_: None)
    monkeypatch.chdir(tmp_path)
    planc("init", ".")
    Path("plans/first.plan").write_text((GOLDEN / "first.plan.txt").read_text())

    out = planc("run", "--on", "sim", *RUNS[name]).out

    out = re.sub(r"[\d.]+ s(?=\)$| on sim)", "0.0 s", out, flags=re.MULTILINE)
    assert_golden(name, re.sub(r"(?m)^(time: +).*", r"\1...", out))
    if name == "passes":
        stored = json.loads(next(Path().glob("reports/*/*/test_a_calm*/summary.json")).read_text())
        outage, stress = stored["remarks"]
        assert outage.startswith("no request succeeded during `crash n1 for 500ms`")
        assert stress == "no race was provoked, because of `stress off`"


def failing_scenario():
    progress = RunProgress(expected=1)
    check = CheckFailed(
        "a", "shop.plan:9", "eventually within 30s ready(worker)", "not true after 30 s"
    )
    progress.apply(encode(ScenarioStarted("a", "shop", "it reconnects", "shop.plan:3")), -60)
    for _ in range(2):
        progress.apply(encode(check), -20)
    return progress


@pytest.mark.parametrize("is_live", [False, True])
def test_an_announced_failure_that_does_not_stand_is_withdrawn(is_live, tmp_path, capsys):
    lines = transcript.Transcript(tmp_path)
    with Live(console=lines.console, auto_refresh=False, transient=True) as live:
        display = LiveDisplay(lines, live) if is_live else LineDisplay(lines)
        display.tick(failing_scenario())
        display.ended(ScenarioResult("a", "shop", "it reconnects", "shop.plan:3", "passed"))
        assert_golden("withdrawn", capsys.readouterr().out.replace("[1/1] ", ""))


@pytest.mark.parametrize(("line", "is_withdrawn"), [("shop.plan:9", False), ("shop.plan:8", True)])
def test_a_failure_stands_only_if_its_own_check_has_failed(line, is_withdrawn, tmp_path, capsys):
    display = LineDisplay(transcript.Transcript(tmp_path))
    display.tick(failing_scenario())
    display.ended(ScenarioResult("a", verdict="failed", failed_lines=[line]))

    assert ("withdrawn" in capsys.readouterr().out) == is_withdrawn


ENDLESS = """plan "A long scenario"
scenario "first" { wait 1s }
scenario "second" {
  let one = 1
  expect one == 2
  wait 4min
}
"""


@pytest.mark.system
def test_a_worker_reports_a_failure_while_its_scenario_runs(project):
    (project / "plans/small.plan").write_text(ENDLESS)
    command = [sys.executable, "-m", "planc", "run", "--on", "local", "-n", "2"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as run:
        try:
            line = next(each for each in run.stdout if "fail" in each)
        finally:
            run.terminate()
            run.communicate()

    assert line.startswith("failing small.plan:3  second")


def test_repetitions_do_not_repeat_a_remark_with_other_figures():
    remarks = ["n1 missed 3 reads", "n1 missed 1,200 reads", "n2 missed 3 reads"]
    runs = [ScenarioResult(f"t[planc_repeat{n}]", remarks=[e]) for n, e in enumerate(remarks)]

    assert once_each(runs, notable_remarks) == [remarks[0], remarks[2]]


@pytest.mark.parametrize(
    ("found", "is_suggested"),
    [
        ({"result": "inconclusive", "data": {"unreadable": True}}, True),
        ({"result": "inconclusive", "data": {"refused_call": True}}, True),
        ({"result": "failed", "kind": "step"}, True),
        ({"result": "inconclusive"}, False),
        ({"result": "inconclusive", "kind": "step"}, False),
    ],
)
def test_a_new_recording_is_suggested_only_if_it_may_help(found, is_suggested, tmp_path, capsys):
    check = {"line": "a.plan:3", "text": "expect x", **found}
    summary(plan_title=LEARNED_TITLE, expectations=[check], faults=[]).write(tmp_path)
    verdicts.suggest_recording(rich_console(), [ScenarioResult("a")], tmp_path, tmp_path)

    assert ("record again" in capsys.readouterr().out) == is_suggested
