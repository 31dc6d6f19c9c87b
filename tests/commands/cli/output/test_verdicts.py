"""Tests of the terminal output during a run and at its end."""

import re
from io import StringIO
from pathlib import Path

import pytest
from rich.console import Console
from rich.live import Live
from tests.runtime.report.conftest import summary

from planc.cli.console import rich_console, text_width
from planc.cli.output import verdicts
from planc.cli.output.progress import LineDisplay, LiveDisplay
from planc.cli.output.transcript import Transcript
from planc.execution.runner.report_pipeline import RunReports
from planc.execution.runner.result import RunProgress, RunResult, totals
from planc_host.report_dir_lock import ReportDir
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ScenarioSummary


def outcome(verdict: str = "passed", seed: int = 0, **fields: str) -> ScenarioResult:
    known = {
        "id": "id",
        "plan": "consensus/first",
        "title": "a write is kept",
        "line": "first.plan:22",
        "because": "",
        "folder": "consensus/first/scenarios/test_kept",
        "replay": "planc run plans/consensus/first.plan --seed 7",
    }
    return ScenarioResult(verdict=verdict, wall=1.25, seed=seed, **(known | fields))


@pytest.fixture
def console() -> Console:
    return rich_console(StringIO())


def printed(console: Console) -> str:
    assert isinstance(console.file, StringIO)
    return console.file.getvalue()


def transcript_on(console: Console, reports: Path = Path()) -> Transcript:
    transcript = Transcript(reports)
    transcript.console = console
    return transcript


def show_failure(console: Console, failed: ScenarioResult, reports: Path) -> None:
    stored = ScenarioSummary.find(reports / failed.folder)
    verdicts.show_failure(console, failed, stored, verbose=False)


@pytest.mark.parametrize("width", [80, 100])
def test_nothing_but_a_command_is_wider_than_the_screen(
    width: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", str(width))
    console = rich_console(StringIO(), text_width())
    long = "client 24 read registers-0 = 252 although client 12 had written " * 4
    failed = outcome("failed", title=long, because=long, replay=f"planc run {long}")
    folder = tmp_path / failed.folder
    folder.mkdir(parents=True)
    expectation = {
        "line": "first.plan:34", "text": long, "result": "failed", "measured": long,
        "wanted": long, "evidence": [long],
    }  # fmt: skip
    summary(expectations=[expectation], not_reached=[expectation]).write(folder)
    show_failure(console, failed, tmp_path)
    commands = [line for line in printed(console).splitlines() if len(line) > width]
    assert [line.strip() for line in commands] == [f"replay: {failed.replay}".strip()]


def test_a_reason_is_printed_once(console: Console, tmp_path: Path) -> None:
    because = "a.plan:3: expect x: it was y (and 1 more)\nnode n1 died"
    failed = outcome("failed", because=because)
    folder = tmp_path / failed.folder
    folder.mkdir(parents=True)
    expectation = {
        "line": "a.plan:3",
        "text": "expect x",
        "result": "failed",
        "measured": "it was y",
    }
    summary(expectations=[expectation]).write(folder)
    show_failure(console, failed, tmp_path)
    assert printed(console).count("it was y") == 1
    assert "note: node n1 died" in printed(console)


def test_text_of_a_plan_is_never_markup(console: Console) -> None:
    evil = "[bold]x[/nothing] :smile:"
    transcript_on(console).finish([outcome("failed", title=evil, because=evil)])
    assert printed(console).count(evil) == 3


def test_a_failure_shows_line_measured_wanted_evidence_and_replay(
    console: Console, tmp_path: Path
) -> None:
    failed = outcome("failed", because="not linearizable")
    folder = tmp_path / failed.folder
    folder.mkdir(parents=True)
    expectations = [
        {"line": "first.plan:30", "text": "holds", "result": "passed", "measured": "x"},
        {
            "line": "first.plan:34",
            "text": "expect history is linearizable",
            "result": "failed",
            "measured": "4 operations have no order",
            "wanted": "linearizable",
            "evidence": [f"operation {number}" for number in range(20)],
        },
    ]
    reached = [{"line": "first.plan:40", "text": "expect recovery < 3s"}]
    summary(expectations=expectations, not_reached=reached).write(folder)
    show_failure(console, failed, tmp_path)
    lines = [line.strip() for line in printed(console).splitlines() if line.strip()]
    assert lines[:4] == [
        "failed: not linearizable",
        "first.plan:34  expect history is linearizable",
        "measured: 4 operations have no order",
        "wanted:   each operation takes effect atomically between its call and its response",
    ]
    assert lines[4] == "found:    operation 0"
    assert "... 8 more lines are in the report" in lines
    assert "first.plan:40  expect recovery < 3s  (not reached)" in lines
    assert lines[-1] == f"replay: {failed.replay}"
    assert "first.plan:30" not in printed(console)


def test_repeated_runs_print_one_failure_with_its_seeds(console: Console) -> None:
    runs = [outcome("failed", seed, because=f"{seed} writes lost") for seed in (9, 3, 4, 5, 7)]
    runs += [outcome(seed=6), outcome("error", 1, because="no start")]
    transcript_on(console).finish(runs)
    assert printed(console).split("\n\n")[1].splitlines()[1:-1] == [
        "  failed with seeds 3 to 5, 7, 9",
        "  error with seed 1: no start",
        "  failed: 3 writes lost",
    ]


def test_flake_rates_have_an_interval(console: Console) -> None:
    verdicts.show_flakes(console, [outcome()] * 49 + [outcome("failed")])
    assert "2.0%" in printed(console)
    assert "0.4% to 10.5%" in printed(console)


def test_totals_count_each_verdict() -> None:
    assert totals([outcome(), outcome("failed"), outcome()]) == "1 failed, 2 passed"


@pytest.mark.parametrize(
    ("numbers", "text"), [([], "no seed"), ([7, 7], "seed 7"), ([9, 7, 8], "seeds 7 to 9")]
)
def test_the_seed_is_always_named(numbers: list[int], text: str) -> None:
    assert verdicts.seeds([outcome(seed=number) for number in numbers]) == text


def test_a_killed_runs_verdicts_come_from_its_reports(tmp_path: Path) -> None:
    for plan in ("a", "other"):
        summary(plan=plan, verdict="interrupted").write(tmp_path / plan / "scenarios/t")
    killed = RunResult(-9, RunProgress(expected=1), 1.0, interrupted=False)
    with ReportDir.take(tmp_path) as directory:
        RunReports(directory, tmp_path).analyze(killed, ["a"])
    assert [(each.plan, each.verdict) for each in killed.outcomes] == [("a", "interrupted")]


def test_lines_for_files_are_numbered(capsys: pytest.CaptureFixture[str]) -> None:
    plain = LineDisplay(Transcript(Path()))
    plain.tick(RunProgress(expected=2))
    plain.ended(outcome("failed"))
    assert capsys.readouterr().out == ("[1/2] failed  first.plan:22  a write is kept (1.2 s)\n")


def test_the_live_display_shows_running_scenarios_and_totals() -> None:
    console = Console(file=StringIO(), width=120, force_terminal=True, markup=False)
    progress = RunProgress()
    progress.apply('{"kind": "session", "scenarios": 3, "backend": "sim", "seed": 7}', 0.0)
    progress.apply('{"kind": "begin", "id": "x", "title": "a [b]write[/b] is kept"}', 0.0)
    progress.apply('{"kind": "phase", "id": "x", "phase": "drive", "text": "crash n1"}', 0.0)
    with Live(console=console, auto_refresh=False) as live:
        moving = LiveDisplay(transcript_on(console), live)
        moving.tick(progress)
        live.refresh()
        moving.ended(outcome("failed"))
    text = re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", printed(console))
    assert "a [b]write[/b] is kept" in text
    assert "drive: crash n1" in text
    assert "0 of 3 scenarios  sim, seed 7" in text
    assert "failed  first.plan:22  a write is kept (1.2 s)" in text


def test_a_failure_on_an_oversubscribed_host_gets_a_note() -> None:
    some = [outcome("failed"), outcome(), outcome()]
    assert "3 scenarios at a time shared 2 cores" in verdicts.crowding(some, 6, 2)
    assert verdicts.crowding(some, 2, 2) == ""
    assert verdicts.crowding([outcome()] * 3, 6, 2) == ""


def test_an_allowed_exit_follows_the_failure(console: Console, tmp_path: Path) -> None:
    failed = outcome("failed", because="a.plan:3: expect x: it was y\nn1 is gone")
    (folder := tmp_path / failed.folder).mkdir(parents=True)
    failure = {"line": "a.plan:3", "text": "expect x", "result": "failed", "measured": "it was y"}
    exited = {"node": "n1", "at": 1.0, "status": 1, "cause": "the service says `restart always`"}
    summary(expectations=[failure], exits=[exited]).write(folder)
    show_failure(console, failed, tmp_path)
    assert printed(console).index("it was y") < printed(console).index("note: n1 is gone")
