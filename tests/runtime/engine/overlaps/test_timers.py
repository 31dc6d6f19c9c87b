"""The watch for timers, on tables whose contents are a function of a virtual clock."""

import asyncio
from collections import Counter
from types import SimpleNamespace

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.engine.overlaps import timers
from planc_runtime.engine.overlaps.observer import Observer
from planc_runtime.engine.overlaps.relevance import Relevance


@pytest.mark.parametrize(
    ("ids_at", "is_timed"),
    [
        pytest.param(lambda time: range(time // 3), True, id="heartbeats"),
        pytest.param(lambda time: range(time // 4, (time + 6) // 4), True, id="with a clean-up"),
        pytest.param(lambda time: range(min(time, 2)), False, id="a last job"),
        pytest.param(lambda time: range(1), False, id="idle"),
    ],
)
def test_only_a_table_that_keeps_changing_is_timed(monkeypatch, ids_at, is_timed):
    clock = SimpleNamespace(time=0.0)

    async def sleep(seconds):
        clock.time += seconds

    async def read():
        rows = [{"id": each, "host": "web"} for each in ids_at(int(clock.time))]
        return {"beats": TableRows(("id",), rows)}

    monkeypatch.setattr(asyncio, "sleep", sleep)
    databases, effects = SimpleNamespace(read=read), SimpleNamespace(count=Counter)
    observer = Observer(databases, None, Relevance(), effects, lambda: clock.time)

    assert bool(asyncio.run(timers.ticking(observer, frozenset({"beats"}), 4.0))) == is_timed
