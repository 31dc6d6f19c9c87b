"""Extraction of exceptions from logs, with their location in user code."""

from __future__ import annotations

from pathlib import Path

import pytest

from planc_runtime.checkers.log_exception_parser import (
    LoggedException,
    exceptions_in,
    summarize_exceptions,
)
from planc_runtime.checkers.log_patterns import Log
from planc_runtime.history.log_timestamps import LogSizes

ROOT = Path("/project")


def traceback(raised: str) -> str:
    return f"""ERROR: in a request
Traceback (most recent call last):
  File "/usr/lib/python3.13/asyncio/streams.py", line 250, in callback
    await callback(reader, writer)
  File "/project/plans/shop/stock.py", line 47, in take
    return stock[name]
           ~~~~~^^^^^^
  File "/venv/lib/python3.13/site-packages/mapping.py", line 9, in __getitem__
    raise KeyError(name)
{raised}
"""


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (
            traceback("KeyError: 'bolt'"),
            [LoggedException("KeyError: 'bolt'", "plans/shop/stock.py:47")],
        ),
        (traceback("shop.Gone"), [LoggedException("shop.Gone", "plans/shop/stock.py:47")]),
        (traceback("ConnectionResetError: [Errno 104] reset"), []),
        (
            "panic: assignment to entry in nil map\n",
            [LoggedException("panic: assignment to entry in nil map")],
        ),
        (
            "thread 'main' panicked at src/a.rs:7:5:\n",
            [LoggedException("thread 'main' panicked at src/a.rs:7:5:")],
        ),
        ("KeyError: 'of nobody'\n", []),
        ("Traceback (most recent call last):\n  File", []),
    ],
)
def test_exceptions_are_parsed(text: str, found: list[LoggedException]) -> None:
    assert list(exceptions_in(text.splitlines(), ROOT)) == found


def test_each_kind_is_reported_once_and_the_most_frequent_first(tmp_path: Path) -> None:
    logs = []
    for number, kinds in enumerate([["KeyError: 1", "KeyError: 22"], ["KeyError: 3", "Odd: one"]]):
        path = tmp_path / f"n{number}.log"
        path.write_text("".join(map(traceback, kinds)))
        logs.append(Log(f"n{number}", path, LogSizes()))
    logs.append(Log("n9", tmp_path / "never started.log", LogSizes()))
    assert summarize_exceptions(logs, ROOT) == [
        "n0, n1 logged 3 times: KeyError: 1 (plans/shop/stock.py:47)",
        "n1 logged 1 time: Odd: one (plans/shop/stock.py:47)",
    ]
