"""Bounds on the simulator's work, in function calls, which do not depend on the host's speed."""

from __future__ import annotations

import dis
import sys
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from types import FunctionType
from typing import Any

import pytest

from planc_runtime.backends.sim import SimBackend
from planc_runtime.backends.sim.event_loop import SimLoop
from planc_runtime.interfaces.backend import Settings
from support.call_counts import calls_per_unit

Exchange = Callable[[Any, float], Awaitable[Mapping[str, int]]]


@pytest.fixture
def exchanges(monkeypatch: pytest.MonkeyPatch) -> dict[str, Exchange]:
    """The programs of tests/benchmarks/simulator.py."""
    monkeypatch.syspath_prepend(Path(__file__).parents[3] / "benchmarks")
    from exchange import nodes, tasks

    return {"queues": lambda _, seconds: tasks.exchange(seconds), "machines": nodes.exchange}


def messages(exchange: Exchange, seconds: float, folder: Path) -> int:
    settings = Settings(seed=1, directory=folder / str(len(list(folder.iterdir()))))
    return SimBackend().execute(settings, lambda world: exchange(world, seconds))["messages"]


# The streams of asyncio make more calls since Python 3.13, and so does an emulated system.
@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(
    ("form", "most"), [("queues", 41.2), ("machines", 49.5 if sys.version_info < (3, 13) else 53.5)]
)
def test_the_calls_for_each_message_are_bounded(
    exchanges: dict[str, Exchange], tmp_path: Path, form: str, most: float
) -> None:
    calls = calls_per_unit(lambda size: messages(exchanges[form], size, tmp_path), 1, 4)
    assert calls.total() <= most, str(calls.most_common())


@pytest.mark.skipif(sys.gettrace() is not None, reason="Python does not optimize traced code")
def test_python_optimizes_the_loop_within_its_first_call(
    exchanges: dict[str, Exchange], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A run calls the function once. Counts of calls do not show that it stays slow."""
    unused = FunctionType(SimLoop._run_once.__code__.replace(), SimLoop._run_once.__globals__)
    monkeypatch.setattr(SimLoop, "_run_once", unused)
    messages(exchanges["queues"], 0.5, tmp_path)
    assert "LOAD_ATTR_SLOT" in {each.opname for each in dis.get_instructions(unused, adaptive=True)}
