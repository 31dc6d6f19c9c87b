"""Clusters that run at once: their temporary folders, and starts that fail."""

from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.hunt.test_admission import Host
from tests.commands.hunt.test_rounds import NODE, in_rounds

from planc.hunt.trials.admission import Admission
from planc.hunt.trials.trial_executor import local_executor
from planc.hunt.trials.trial_result import TrialResult
from planc.project.project import Project

FAILED_START = TrialResult("error", failed_to_start=True)
PASSED, INTERRUPTED = TrialResult("passed"), TrialResult("interrupted")
FAILS_ONCE = """
import os, pathlib

if os.environ.get("BUGS") == "second":
    folder, log = os.environ["TMPDIR"], pathlib.Path(__file__).with_name("starts")
    with log.open("a") as file:
        print(folder, oct(os.stat(folder).st_mode & 0o7777), file=file)
    if [*dict.fromkeys(log.read_text().splitlines())][1:2] == [folder + " 0o1777"]:
        raise SystemExit(1)
"""


@pytest.mark.parametrize(
    ("is_crowded", "attempts", "verdicts"),
    [
        (False, [PASSED, FAILED_START, PASSED], ["passed", "passed"]),
        (False, [PASSED, FAILED_START, FAILED_START], ["passed", "error"]),
        (False, [PASSED, FAILED_START, INTERRUPTED], ["passed", "interrupted"]),
        (False, [PASSED, TrialResult("error")], ["passed", "error"]),
        (False, [FAILED_START], ["error"]),
        (True, [FAILED_START, PASSED], ["passed"]),
        (True, [FAILED_START, INTERRUPTED], ["error"]),
        (True, [FAILED_START, FAILED_START, FAILED_START], ["error", "error"]),
    ],
)
def test_a_failed_start_is_repeated_once_if_the_scenario_can_start(
    is_crowded: bool, attempts: list[TrialResult], verdicts: list[str]
) -> None:
    host, left = Host(0.0), iter(attempts)
    admission = Admission(host.read, by_load=False)
    with ExitStack() as stack:
        if is_crowded:
            host.start(admission, stack)
        for verdict in verdicts:
            result = admission.run(
                left.__next__, lambda: False, alone=False, may_repeat=False, scenario="s"
            )
            assert result.verdict == verdict
    assert not list(left)


@pytest.mark.nightly
@pytest.mark.process
@pytest.mark.realtime
def test_each_start_has_its_own_tmpdir(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("backend: sim\n")
    Path("plans/node.py").write_text(FAILS_ONCE + NODE)
    trial = in_rounds("second", "pause app", check="eventually within 2s ready(web)")
    trial = replace(trial, load_duration=1500, reports_rounds=False, episode=None)
    notices: list[str] = []

    with local_executor(Project.find(), "local") as executor:
        executor.on_notice = notices.append
        results = [executor.run(trial), executor.run(trial)]
        starts = dict(map(str.split, Path("plans/starts").read_text().splitlines()))
        assert not any(Path(each).exists() for each in starts)

    assert "error" not in [each.verdict for each in results], results
    assert [*starts.values()] == ["0o1777"] * 3
    assert not any(Path(each).parent.exists() for each in starts)
    assert any("ended before it was ready" in each for each in notices)
