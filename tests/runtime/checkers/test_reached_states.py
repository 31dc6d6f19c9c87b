"""The checker for `reached "name"`, which searches the nodes' logs."""

from pathlib import Path
from typing import Any

import pytest

from planc_runtime.checkers.log_patterns import Log
from planc_runtime.checkers.reached_log_markers import find_markers
from planc_runtime.engine.judge.logs import judge_markers
from planc_runtime.engine.record.claims import SearchedMarkers
from planc_runtime.history.log_timestamps import LogSizes
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals


def was_reached(
    name: str, logs: list[Log], faults: int = 0, wanted: str = "", **options: Any
) -> Verdict:
    return judge_markers(SearchedMarkers(wanted, find_markers(name, logs, **options), faults))


def checked(folder: Path, text: str, name: str = "two leaders", **options: Any) -> Verdict:
    path = folder / "n1.log"
    path.write_text(text + "\n", newline="")
    noted = LogSizes([len(text) + 1], [2.0])
    return was_reached(name, [Log("n1", path, noted)], **options)


@pytest.mark.parametrize(
    "line",
    [
        'reached "two leaders"',
        "INFO 12:00 reached 'two leaders' in term 7",
        r'{"level": "info", "msg": "reached \"two leaders\""}',
        'reached "one leader", reached "two leaders"',
    ],
)
def test_a_line_of_any_format_reports_a_state(tmp_path: Path, line: str) -> None:
    verdict = checked(tmp_path, line)
    assert verdict.result is Result.PASSED
    assert verdict.measured == "reached 1 time, first by n1 at 2.000 s"


@pytest.mark.parametrize(
    "line",
    ['reached "two leaders and more"', "two leaders", 'unreached "two leaders"', "reached two"],
)
def test_other_lines_do_not_report_a_state(tmp_path: Path, line: str) -> None:
    assert checked(tmp_path, line).result is Result.INCONCLUSIVE


def test_an_unreached_state_comes_with_a_remedy(tmp_path: Path) -> None:
    calm = checked(tmp_path, "started").measured
    assert calm.startswith('no line `reached "two leaders"` in 1 log: the run had no fault')
    assert "the run had no fault" not in checked(tmp_path, "started", faults=1).measured
    misspelt = checked(tmp_path, 'reached "two leader"')
    assert 'did you mean "two leader"' in misspelt.measured


def test_a_state_reached_at_another_time_is_named_with_its_time(tmp_path: Path) -> None:
    line = 'reached "two leaders"'
    assert checked(tmp_path, line, window=Intervals(((1.0, 3.0),))).result is Result.PASSED
    late = checked(tmp_path, line, window=Intervals(((0.0, 1.0),)))
    assert late.result is Result.INCONCLUSIVE
    assert "only outside the window: n1, line 1 at 2.000 s" in late.measured
