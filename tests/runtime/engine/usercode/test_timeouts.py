"""A scenario's timeout holds whatever the plan's Python or a fault does."""

import asyncio
import contextlib
import time
from typing import Any

import pytest

from planc_runtime.backends.sim.budgets import watchdog
from planc_runtime.engine import lifecycle
from planc_runtime.engine.state import time_limit
from planc_runtime.faults import injector
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.results.summary import ScenarioVerdict

pytestmark = [pytest.mark.process, pytest.mark.realtime]

MODULE = """
import asyncio, contextlib, os, threading, time

class Client:
    def __init__(self, endpoint): pass
    def read(self, k): spins()
    def write(self, k, v): pass

def waits():
    threading.Event().wait()

def spins():
    while True: pass

def polls():
    while True:
        with contextlib.suppress(Exception):
            time.sleep(1)

def oversleeps():
    time.sleep(3600)

async def catches_once():
    with contextlib.suppress(asyncio.CancelledError):
        await asyncio.sleep(3600)

async def catches_always():
    while True:
        await catches_once()
"""


@pytest.fixture(autouse=True)
def short_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time_limit, "SHORTEST_CALL_LIMIT", 0.0)
    monkeypatch.setattr(watchdog, "CHECK_INTERVAL", 0.005)


@pytest.mark.parametrize(
    "step", ["waits", "spins", "polls", "oversleeps", "catches_once", "catches_always", "client"]
)
def test_the_timeout_holds_on_sim_with_a_frozen_clock(
    user_code: Any, step: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(time, "monotonic", lambda: 1.0)
    body = 'await s.call(own, "read", "a")' if step == "client" else f'await s.python("own:{step}")'
    summary = user_code(MODULE, body, backend="sim", timeout=0.3)
    assert summary.verdict is ScenarioVerdict.FAILED, summary.because
    assert "the scenario did not end within 0.3 s" in summary.because


LOCATED = """import asyncio, threading
def gives_up():
    raise TimeoutError("timed out")
def blocks():
    threading.Event().wait()
async def hangs():
    await asyncio.Event().wait()
"""


@pytest.mark.parametrize(
    ("backend", "function", "line"),
    [("local", "gives_up", 3), ("local", "blocks", 5), ("local", "hangs", 7), ("sim", "hangs", 7)],
)
def test_a_timeout_in_a_function_has_its_file_and_line(
    user_code: Any, backend: str, function: str, line: int
) -> None:
    limit = 60.0 if function == "gives_up" else 1.0
    summary = user_code(
        LOCATED, f'await s.python("own:{function}")', backend=backend, timeout=limit
    )
    assert f"(own.py:{line})" in summary.because


PAUSE = "planc.pause(planc.all_of(store))"
IN_BLOCK = f"async with s.over(0.1) as block:\n    block.at(0.0, {PAUSE})"


@pytest.mark.parametrize("body", [f"await s.do({PAUSE})", IN_BLOCK], ids=["step", "block"])
@pytest.mark.parametrize(
    "stage", [(injector, "apply_fault"), (ActiveFaults, "_heal_handles")], ids=["inject", "heal"]
)
@pytest.mark.parametrize("backend", ["sim", pytest.param("local", marks=pytest.mark.nightly)])
def test_the_timeout_ends_a_fault_that_hangs(
    user_code: Any,
    backend: str,
    stage: tuple[object, str],
    body: str,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def hang(*_: object) -> None:
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.Future()
        await asyncio.Future()

    monkeypatch.setattr(*stage, hang)
    monkeypatch.setattr(lifecycle, "GRACE", 0.5)
    summary = user_code(MODULE, body, backend=backend, timeout=0.3)
    assert summary.verdict is ScenarioVerdict.ERROR, summary.because
    assert "the fault may still be active" in summary.because
