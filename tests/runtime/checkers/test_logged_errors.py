"""The lines of common log formats that a failure quotes, and those that it does not."""

from pathlib import Path
from unittest import mock

import pytest

from planc_runtime.checkers import logged_errors
from planc_runtime.checkers.log_patterns import Log
from planc_runtime.checkers.logged_errors import summarize_errors
from planc_runtime.history.log_timestamps import LogSizes


def quoted(folder, any_line=False, **logs):
    for node, text in logs.items():
        (folder / node).write_text(text)
    found = [Log(node, folder / node, LogSizes()) for node in logs]
    return summarize_errors(found, folder, ready=0, since=1, healed=2, any_line=any_line)


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        ("2026/01/02 03:04:05 driver: bad connection", "driver: bad connection"),
        ("connect ECONNREFUSED 127.0.0.1:6379", "connect ECONNREFUSED 127.0.0.1:6379"),
        ('{"level":50,"pid":7,"err":{"message":"no slot"},"msg":"put"}', "put: no slot"),
        ("httpcore.PoolTimeout", "httpcore.PoolTimeout"),
        ("level=info msg=stored err=<nil> timeout=5s", None),
        ("\tat app.ErrorHandler.fail(Handler.java:7)", None),
        ('127.0.0.1 "GET /a HTTP/1.1" 200 OK', None),
    ],
)
def test_formats(tmp_path, line, shown):
    assert quoted(tmp_path, n1=f"{line}\n" * 2) == (
        [f"n1 logged 2 times: {shown}"] if shown else []
    )


def test_a_talkative_node_leaves_room_for_another(tmp_path):
    noise = "".join(f"error in {part}\n" * 9 for part in "abcde")
    lines = quoted(tmp_path, api=noise, db="FATAL the disk is full\n")
    assert lines[2:] == ["db logged 1 time: FATAL the disk is full"]


def test_a_repeated_line_without_a_level_counts_only_if_clients_got_errors(tmp_path):
    text = "a query is already running\nINFO served\n" * 9 + "listening\n"
    assert quoted(tmp_path, n1=text) == []
    assert quoted(tmp_path, True, n1=text) == ["n1 logged 9 times: a query is already running"]


@pytest.mark.parametrize(("kept", "scans"), [(10, 1), (9, 3)])
def test_the_failures_of_a_scenario_share_one_scan_of_a_log(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kept: int, scans: int
) -> None:
    (path := tmp_path / "n1.log").write_text("ERROR no space\n" * 10)
    logs = [Log("n1", path, LogSizes())]
    monkeypatch.setattr("planc_runtime.checkers.log_patterns._MAX_KEPT", kept)
    with mock.patch.object(logged_errors, "level_of", wraps=logged_errors.level_of) as classified:
        found = [summarize_errors(logs, tmp_path, ready=0, since=0, healed=0) for _ in range(3)]
    assert found == [["n1 logged 10 times: ERROR no space"]] * 3
    assert classified.call_count == 10 * scans
