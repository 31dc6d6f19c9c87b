"""The excerpt of a log that is too long for a page."""

import json
from pathlib import Path

import pytest

from planc_runtime.report.node_logs import HEAD, TAIL, read_logs
from planc_runtime.results.summary import NodeSummary

LINES, WIDTH, SHARE = 1000, 10, 0.005


@pytest.mark.parametrize("around", [None, 0.0, 40.0, 500.0, 960.0, 2000.0])
def test_it_has_both_ends_and_the_time_of_the_failure(tmp_path: Path, around: float | None) -> None:
    (tmp_path / "n1.log").write_text("".join(f"{each:9}\n" for each in range(LINES)))
    polls = ({"t": each, "log": "n1.log", "size": (each + 1) * WIDTH} for each in range(LINES))
    (tmp_path / "arrivals.jsonl").write_text("\n".join(map(json.dumps, polls)))

    [log] = read_logs(tmp_path, [NodeSummary(name="n1", log="n1.log")], SHARE, around)

    numbers = list(map(int, log.lines))
    assert numbers == log.times == sorted(set(numbers))
    assert {0, min(around or 0, LINES - 1), LINES - 1} <= set(numbers)
    assert len(numbers) * WIDTH <= (HEAD + TAIL) * SHARE
    omitted = {at: (numbers[at] - numbers[at - 1] - 1) * WIDTH for at in range(1, len(numbers))}
    assert log.gaps == {at: size for at, size in omitted.items() if size}
