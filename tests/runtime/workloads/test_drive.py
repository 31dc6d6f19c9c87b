"""Workload scheduling in virtual time, on fake connections with scripted latencies."""

import asyncio
import itertools
import random
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.sim import SimBackend
from planc_runtime.history.history import History
from planc_runtime.interfaces.backend import Settings, World
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads import KeySpace, LoadSpec, LoadStats, OperationShape, Ramp, drive

Answer = Callable[[float], tuple[float, Outcome]]
"""Maps the time of a request to its latency and its reply."""


class Server:
    """A fake Connection that replies after a delay."""

    def __init__(self, world: World, answer: Answer) -> None:
        self._world = world
        self._answer = answer

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        takes, outcome = self._answer(self._world.now())
        await asyncio.sleep(takes)
        return Reply(outcome)

    async def close(self) -> None:
        return


def driven(
    folder: Path,
    answer: Answer,
    seconds: float | None = 10.0,
    until: float | None = None,
    **changes: Any,
) -> tuple[LoadStats, History]:
    history = History()
    shape = {"write": OperationShape("write", ("k", "v"))}
    spec = LoadSpec("w", shape, {"write": 1.0}, keys=KeySpace(3), **changes)

    async def main(world: World) -> LoadStats:
        over: asyncio.Future[float] | None = None
        if until is not None:
            over = asyncio.get_running_loop().create_future()
            asyncio.get_running_loop().call_later(until, over.set_result, until)
        return await drive(
            spec,
            [Server(world, answer) for _ in range(spec.clients)],
            [world.host(f"client-{i}") for i in range(spec.clients)],
            history=history,
            clock=world.now,
            rng=random.Random(7),
            values=itertools.count(1),
            processes=itertools.count(),
            seconds=seconds,
            until=over,
        )

    return SimBackend().execute(Settings(seed=1, directory=folder), main), history


def quick(_: float) -> tuple[float, Outcome]:
    return 0.002, Outcome.OK


def test_an_open_loop_offers_its_rate_and_is_never_late(tmp_path: Path) -> None:
    load, history = driven(tmp_path, quick, clients=4, rate=Ramp(100, 100))
    assert (load.offered, load.sent, load.given_up) == (1000, 1000, 0)
    assert max(load.lags) == pytest.approx(0, abs=1e-6)
    assert len(history) == 1000


def test_a_stall_counts_for_every_operation_that_was_due(tmp_path: Path) -> None:
    def stalls(now: float) -> tuple[float, Outcome]:
        return (max(0.001, 4.0 - now), Outcome.OK) if now >= 3.0 else (0.001, Outcome.OK)

    _, history = driven(tmp_path, stalls, clients=1, rate=Ramp(100, 100), timeout=30)
    slow = [op for op in history if (op.latency or 0) > 0.1]
    # One operation hit the one-second stall. Each later one waited for a little less.
    assert len(slow) > 80
    assert max(op.latency or 0 for op in slow) == pytest.approx(1.0, abs=0.02)


def test_an_operation_that_waits_too_long_for_a_client_is_dropped_unsent(
    tmp_path: Path,
) -> None:
    load, history = driven(
        tmp_path, lambda _: (5.0, Outcome.UNKNOWN), clients=2, rate=Ramp(10, 10), timeout=1.0
    )
    never = [op for op in history if op.error and "never sent" in op.error]
    assert load.given_up == len(never) > 50
    assert {op.outcome for op in never} == {Outcome.FAIL}
    assert load.sent + load.given_up == load.offered == 100


def test_a_process_is_retired_after_an_unknown_outcome(tmp_path: Path) -> None:
    turns = itertools.count()

    def sometimes(_: float) -> tuple[float, Outcome]:
        return 0.01, Outcome.UNKNOWN if next(turns) % 5 == 0 else Outcome.OK

    _, history = driven(tmp_path, sometimes, clients=2, rate=Ramp(50, 50))
    last: dict[int, Outcome] = {}
    for operation in history:
        assert last.get(operation.process) is not Outcome.UNKNOWN
        last[operation.process] = operation.outcome


def test_a_closed_loop_sends_after_each_response(tmp_path: Path) -> None:
    load, history = driven(tmp_path, lambda _: (0.1, Outcome.OK), clients=3, think=0.1)
    assert load.sent == load.offered == pytest.approx(150, abs=3)
    assert not load.open_loop
    assert max(op.latency or 0 for op in history) == pytest.approx(0.1, abs=0.001)


def test_a_dead_cluster_does_not_fill_the_history(tmp_path: Path) -> None:
    load, _ = driven(tmp_path, lambda _: (0.0, Outcome.FAIL), seconds=1.0, clients=2)
    assert 150 <= load.sent <= 202


def test_a_number_of_operations_ends_the_load(tmp_path: Path) -> None:
    for rate in (None, Ramp(100, 100)):
        load, _ = driven(tmp_path, quick, seconds=None, clients=4, rate=rate, limit=57)
        assert load.sent == pytest.approx(57, abs=0 if rate else 3)


def test_a_ramp_is_offered_as_it_rises(tmp_path: Path) -> None:
    load, history = driven(tmp_path, quick, clients=8, rate=Ramp(10, 100, over=10))
    assert load.offered == pytest.approx(550, abs=2)
    first = sum(op.intended < history[0].intended + 5 for op in history)
    assert first == pytest.approx(10 * 5 + 9 * 25 / 2, abs=3)


def test_the_same_seed_generates_the_same_operations(tmp_path: Path) -> None:
    first, second = (
        [(o.f, o.args, o.intended) for o in driven(tmp_path, quick, rate=Ramp(50, 50))[1]]
        for _ in range(2)
    )
    assert first == second


@pytest.mark.parametrize("rate", [None, Ramp(100, 100), Ramp(0.1, 0.1)], ids=str)
def test_a_load_can_end_before_its_time(tmp_path: Path, rate: Ramp | None) -> None:
    """Operations in flight are awaited, and no new ones start."""

    def slow(_: float) -> tuple[float, Outcome]:
        return 0.3, Outcome.OK

    load, history = driven(tmp_path, slow, 60.0, until=2.0, clients=40, rate=rate)
    assert load.seconds == 2.0
    assert len(history) > 0
    assert all(op.outcome is Outcome.OK for op in history)
    assert max(op.invoked for op in history) <= 2.0


@pytest.mark.parametrize(
    ("ramp", "in_flight"),
    [
        (Ramp(1, 5, 4.0), [1, 2, 3, 4, 5, 5]),
        (Ramp(0, 2, 4.0), [0, 0, 1, 1, 2, 2]),
        (Ramp(5, 2, 3.0), [5, 4, 3, 2, 2, 2]),
        (Ramp(1, 11, 10.0), [1, 2, 3, 4, 5, 6]),
    ],
)
def test_clients_join_and_leave_along_their_ramp(
    tmp_path: Path, ramp: Ramp, in_flight: list[int]
) -> None:
    moments: list[float] = []

    def answer(now: float) -> tuple[float, Outcome]:
        moments.append(now)
        return 0.125, Outcome.OK

    driven(tmp_path, answer, 6.0, clients=int(max(ramp.start, ramp.end)), client_ramp=ramp)

    assert [sum(e < at + 0.55 < e + 0.125 for e in moments) for at in range(6)] == in_flight


@pytest.mark.parametrize("end", [{"limit": 10}, {"until": 1.0}])
def test_a_load_that_ends_early_does_not_wait_for_its_ramp(
    tmp_path: Path, end: dict[str, Any]
) -> None:
    load, _ = driven(tmp_path, quick, None, clients=3, client_ramp=Ramp(1, 3, 1e6), **end)

    assert load.sent > 0
    assert load.seconds <= 1.0
