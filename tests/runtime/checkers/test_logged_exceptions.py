"""Extraction of exceptions from logs, with their location in user code."""

import asyncio
from pathlib import Path
from traceback import format_exception
from typing import Any

import pytest

from planc_runtime.checkers.log_exception_parser import (
    LoggedException,
    exceptions_in,
    fatal_exception,
)
from planc_runtime.checkers.log_patterns import Log
from planc_runtime.checkers.logged_errors import summarize_errors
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
    assert summarize_errors(logs, ROOT, ready=0, since=0, healed=0) == [
        "n0, n1 logged 3 times: KeyError: 1 (plans/shop/stock.py:47)",
        "n1 logged 1 time: Odd: one (plans/shop/stock.py:47)",
    ]


def raising(error: BaseException, cause: BaseException | None = None) -> BaseException:
    """Return an exception with a real traceback."""
    try:
        raise error from cause
    except BaseException:
        return error


def group(*members: Any) -> Any:
    return raising(BaseExceptionGroup("unhandled errors in a TaskGroup", members))


@pytest.mark.parametrize(
    ("error", "described"),
    [
        (raising(ValueError("a: b")), "ValueError: a: b (HERE)"),
        (group(group(raising(ValueError("deep")))), "ValueError: deep (HERE)"),
        (group(KeyError("never raised")), "KeyError: 'never raised'"),
        (
            group(raising(asyncio.CancelledError()), raising(ConnectionResetError()), OSError(1)),
            "ConnectionResetError (HERE) (and 1 more in its group)",
        ),
        (
            raising(RuntimeError("outer"), group(raising(KeyError(1), raising(OSError(0))))),
            "RuntimeError: outer (HERE), caused by KeyError: 1 (HERE), caused by OSError: 0 (HERE)",
        ),
        (raising(asyncio.CancelledError(), raising(KeyError(2))), "KeyError: 2 (HERE)"),
    ],
)
def test_the_fatal_exception_is_the_innermost_one(error: BaseException, described: str) -> None:
    lines = (traceback("KeyError: 'handled'") + "".join(format_exception(error))).splitlines()
    here = f"{Path(__file__).name}:{raising.__code__.co_firstlineno + 3}"
    assert fatal_exception(lines, Path(__file__).parent) == described.replace("HERE", here)


@pytest.mark.parametrize(
    ("text", "described"),
    [
        (traceback("KeyError: 'handled'") + "shutting down\n", ""),
        ("panic: nil map\n\ngoroutine 1 [running]:\n", "panic: nil map"),
        ("thread 'worker' panicked at a.rs:7:5:\nbye\n", ""),
        (
            'Exception in thread "main" Outer: x\n\tat A\nCaused by: B: y\nCaused by: C: z\n\tat D',
            'Exception in thread "main" Outer: x, caused by C: z',
        ),
    ],
)
def test_only_an_uncaught_exception_is_fatal(text: str, described: str) -> None:
    assert fatal_exception(text.splitlines(), ROOT) == described
