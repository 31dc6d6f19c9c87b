"""A comprehension is stopped while it runs: at the timeout, by an interrupt, and for its memory."""

import asyncio
import itertools
import signal

import pytest

from planc_runtime import api as planc
from planc_runtime.backend_support import interruptible_loop
from planc_runtime.plan.values import evaluation_meter
from planc_runtime.plan.values.evaluation_meter import EvaluationStopped
from planc_runtime.plan.values.scope import Scope

NUMBERS = planc.let("numbers", list(range(100_000)))
ENDLESS = planc.collect(
    a
    for a in planc.items_of("a", NUMBERS)
    for b in planc.items_of("b", NUMBERS)
    if planc.where(a + b < 0)
)


@pytest.fixture(autouse=True)
def slow_rounds(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let each round take a second."""
    monkeypatch.setattr(evaluation_meter, "thread_time", itertools.count().__next__)


def test_the_timeout_ends_it() -> None:
    limits = evaluation_meter.limited(lambda spent: 10 - spent, lambda: False)
    with limits, pytest.raises(EvaluationStopped, match=r"for a in numbers .* after 10.0 s"):
        ENDLESS.value(Scope())


def test_its_memory_ends_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(evaluation_meter, "resident_mebibytes", itertools.count(1, 100).__next__)
    with pytest.raises(EvaluationStopped, match="the memory of an evaluation"):
        ENDLESS.value(Scope())


def test_the_first_interrupt_ends_it() -> None:
    async def main() -> None:
        signal.raise_signal(signal.SIGINT)
        with evaluation_meter.limited(lambda spent: 100 - spent, interruptible_loop.is_interrupted):
            with pytest.raises(asyncio.CancelledError):
                ENDLESS.value(Scope())
            stopped.append(True)

    stopped: list[bool] = []
    earlier = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            interruptible_loop.run(main)
    finally:
        signal.signal(signal.SIGINT, earlier)
    assert stopped
    assert not interruptible_loop.is_interrupted()
