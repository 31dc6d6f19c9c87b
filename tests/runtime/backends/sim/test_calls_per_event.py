"""Bounds on the simulator's work, in function calls, which do not depend on the host's speed."""

from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.sim import SimBackend
from planc_runtime.interfaces.backend import Settings
from support.call_counts import calls_per_unit

Exchange = Callable[[Any, float], Awaitable[Mapping[str, int]]]


@pytest.fixture
def exchanges(monkeypatch: pytest.MonkeyPatch) -> dict[str, Exchange]:
    """The programs of tests/benchmarks/simulator.py."""
    monkeypatch.syspath_prepend(Path(__file__).parents[3] / "benchmarks")
    # The package is importable only now.
    from exchange import nodes, tasks  # noqa: PLC0415

    return {"queues": lambda _, seconds: tasks.exchange(seconds), "machines": nodes.exchange}


def messages(exchange: Exchange, seconds: float, folder: Path) -> int:
    settings = Settings(seed=1, directory=folder / str(len(list(folder.iterdir()))))
    return SimBackend().execute(settings, lambda world: exchange(world, seconds))["messages"]


# An emulated system makes more calls.
@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(("form", "most"), [("queues", 41.2), ("machines", 53.5)])
def test_the_calls_for_each_message_are_bounded(
    exchanges: dict[str, Exchange], tmp_path: Path, form: str, most: float
) -> None:
    calls = calls_per_unit(lambda size: messages(exchanges[form], size, tmp_path), 1, 4)
    assert calls.total() <= most, str(calls.most_common())
