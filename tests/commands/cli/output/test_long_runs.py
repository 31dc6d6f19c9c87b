"""A long run shows what it is doing, and where its time went."""

from pathlib import Path

import pytest

from planc.cli.output.progress import LineDisplay, NoticeDisplay
from planc.cli.output.run_summary import describe_time
from planc.cli.output.transcript import Transcript
from planc.execution.runner.result import RunProgress, RunResult, combine
from planc_runtime.results.progress_messages import (
    Phase,
    ScenarioAdvanced,
    ScenarioResult,
    ScenarioStarted,
    encode,
    of_event,
)


def progress_of(*timeline):
    progress = RunProgress()
    for now, message in timeline:
        progress.apply(encode(message), now)
    return progress


def two_scenarios():
    return progress_of(
        (1, ScenarioAdvanced("a", Phase.START)),
        (3, ScenarioAdvanced("a", Phase.LOAD)),
        (4, ScenarioAdvanced("b", Phase.START)),
        (5, ScenarioAdvanced("a", text="crash db")),
        (6, ScenarioAdvanced("b", Phase.WAIT, "wait 8s")),
        (13, ScenarioAdvanced("a", Phase.STOP)),
        (14, ScenarioAdvanced("a", Phase.ENDED)),
        (14, ScenarioResult("b")),
        (16, ScenarioAdvanced("a", Phase.LOAD)),
        (19, ScenarioAdvanced("a", Phase.ENDED)),
        (20, ScenarioResult("a")),
    )


def test_the_time_of_concurrent_runs_is_summed_by_phase():
    assert describe_time(two_scenarios().time, 20) == (
        "26 s in 3 runs, up to 2 at once (load 13 s, waits of the plan 8 s, starting 4 s, "
        "stopping 1 s); 4 s outside of them; longest wait, 8 s: wait 8s"
    )


def test_the_account_of_a_real_run_replaces_that_of_its_messages():
    progress = progress_of(
        (0, ScenarioAdvanced("a", Phase.TRIALS)),
        (9, ScenarioAdvanced("a", Phase.ENDED, spent={Phase.CALLS: 3, Phase.RESTORE: 6})),
    )
    assert describe_time(progress.time, 9) == "9 s in 1 run (restoring tables 6 s, calls 3 s)"


def test_an_exploration_shows_its_work_and_is_not_the_longest_wait():
    progress = progress_of(
        (0, ScenarioStarted("a")),
        (0, ScenarioAdvanced("a", Phase.INCIDENTS, "api.pay under `crash db`")),
        (30, ScenarioAdvanced("a", Phase.TRIALS, "sending the calls in order")),
    )
    assert progress.running["a"].activity == "sending the calls in order"
    progress.time.close(50)
    assert describe_time(progress.time, 50) == (
        "50 s in 1 run (incidents 30 s, planning and comparing 20 s)"
    )


def test_the_phases_of_a_profile_share_one_account():
    result = combine([RunResult(0, two_scenarios(), 20, interrupted=False) for _ in range(2)])
    line = describe_time(result.progress.time, result.wall)
    assert line.startswith("52 s in 6 runs, up to 2 at once (load 26 s,")
    assert "; 8 s outside of them;" in line


def test_an_interrupted_run_is_in_the_account():
    progress = progress_of((1, ScenarioAdvanced("a", Phase.LOAD)))
    progress.time.close(12)
    assert describe_time(progress.time, 12) == "11 s in 1 run (load 11 s); 1 s outside of them"


def lines_until(display_type, seconds, capsys):
    """Return the output of each second in which a display prints something."""
    progress = progress_of(
        (0, ScenarioStarted("a", title="it recovers", line="a.plan:3")),
        (0, ScenarioStarted("b")),
        (0, ScenarioAdvanced("b", Phase.ENDED)),
        (0, ScenarioAdvanced("a", Phase.LOAD, run="stress")),
        (0, ScenarioAdvanced("a", text='exec "x\n::error::\x1b[2J"')),
    )
    now = 0
    display, printed = display_type(lambda: now), {}
    for now in range(seconds):
        display.tick(progress)
        if text := capsys.readouterr().out:
            printed[now] = text
    return printed


def test_the_run_after_the_stress_run_is_called_the_second() -> None:
    progress = progress_of((0, ScenarioStarted("a")))
    activities = []
    for phase, run in ((Phase.LOAD, "stress"), (Phase.ENDED, ""), (Phase.LOAD, "")):
        progress.apply(encode(ScenarioAdvanced("a", phase, run=run)), 0)
        activities.append(progress.running["a"].activity)
    assert activities == ["load in bursts", "ended", "second run, load"]


def test_a_log_lists_the_running_scenarios_after_a_silence(capsys: pytest.CaptureFixture[str]):
    printed = lines_until(lambda clock: LineDisplay(Transcript(Path()), clock), 3600, capsys)
    times = list(printed)
    assert times[:3] == [10, 20, 30]
    assert times[-1] - times[-2] == 60
    [line] = printed[10].splitlines()
    assert line.startswith('running a.plan:3  it recovers (10 s)  load in bursts: exec "x')
    assert "\x1b" not in line


def test_a_run_that_the_user_did_not_ask_for_stays_silent(capsys: pytest.CaptureFixture[str]):
    assert lines_until(lambda _: NoticeDisplay(), 100, capsys) == {}


def test_a_loop_of_incidents_shows_its_latest_fault():
    events = [
        {"kind": "step", "text": "repeat 1 times { crash db; pause db }", "t": 0},
        {"kind": "fault", "phase": "start", "name": "crash db"},
        {"kind": "fault", "phase": "start", "name": "pause db"},
        {"kind": "fault", "phase": "end", "name": "crash db"},
    ]
    messages = filter(None, (of_event("a", event) for event in events))
    progress = progress_of(*enumerate([ScenarioStarted("a"), *messages]))
    assert (progress.running["a"].text, progress.notices) == ("pause db", [])
