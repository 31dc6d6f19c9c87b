"""Tests of log timestamps and of the merged log."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from planc_runtime.backend_support.local_storage import LocalLog
from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.monitor.merged_log import write_merged_log
from planc_runtime.history.log_timestamps import LINE_TIMES
from planc_runtime.interfaces.node import Placement


def node_with(log: Path) -> Any:
    return SimpleNamespace(
        log=LocalLog(Placement("n1", "127.0.0.1", {}, log.parent, log)), log_path=log
    )


def test_a_new_log_size_is_recorded_once_with_the_time_of_the_poll(tmp_path: Path) -> None:
    times = iter([1.0, 2.5])
    node = node_with(tmp_path / "n1.log")
    arrivals = LogTimestamps(tmp_path / "arrivals.jsonl", times.__next__)
    arrivals.record_size(node)
    for text in ("ready\n", "", "leader\n"):
        with node.log_path.open("a") as log:
            log.write(text)
        arrivals.record_size(node)
    arrivals.close()
    rows = [json.loads(line) for line in (tmp_path / "arrivals.jsonl").read_text().splitlines()]
    assert rows == [
        {"log": "n1.log", "size": 6, "t": 1.0},
        {"log": "n1.log", "size": 13, "t": 2.5},
    ]


def test_no_file_is_written_for_empty_logs(tmp_path: Path) -> None:
    arrivals = LogTimestamps(tmp_path / "arrivals.jsonl", lambda: 0.0)
    arrivals.record_size(node_with(tmp_path / "n1.log"))
    arrivals.close()
    assert not (tmp_path / "arrivals.jsonl").exists()


def test_a_write_error_does_not_end_the_scenario(tmp_path: Path) -> None:
    (tmp_path / "n1.log").write_text("ready\n")
    arrivals = LogTimestamps(tmp_path / "no such folder" / "arrivals.jsonl", lambda: 0.0)
    arrivals.record_size(node_with(tmp_path / "n1.log"))
    arrivals.close()


def test_the_merged_log_has_all_lines_in_time_order(tmp_path: Path) -> None:
    (tmp_path / "logs").mkdir()
    arrivals = LogTimestamps(tmp_path / LINE_TIMES, lambda: 0.0)
    sizes: dict[str, int] = {}
    for name, text, now in (
        ("n1", "asks\n", 1.0),
        ("n10", "ans", 1.5),
        ("n1", "sleeps\nawake\n", 9.0),
        ("n10", "wers\n", 1.5),
    ):
        with (tmp_path / "logs" / f"{name}.log").open("a") as log:
            log.write(text)
        sizes[name] = sizes.get(name, 0) + len(text)
        arrivals.grew(f"{name}.log", sizes[name], now)
    arrivals.close()
    write_merged_log(tmp_path, (), {})
    assert (tmp_path / "log.txt").read_text().splitlines() == [
        "    1.000000  n1   asks",
        "    1.500000  n10  answers",
        "    9.000000  n1   sleeps",
        "    9.000000  n1   awake",
    ]
