"""The laws of polling with a deadline, on a clock that only the pauses and the looks advance."""

import asyncio
import random
import time

import pytest

from planc_host.polling import poll, poll_async


class Clock:
    def __init__(self) -> None:
        self.now = 0

    def read(self) -> int:
        return self.now

    def advance(self, seconds: int) -> None:
        self.now += seconds

    async def sleep(self, seconds: int) -> None:
        self.advance(seconds)


def blocking(look, clock, monkeypatch, **timing):
    with monkeypatch.context() as patch:
        patch.setattr(time, "monotonic", clock.read)
        patch.setattr(time, "sleep", clock.advance)
        return poll(look, **timing)


def asynchronous(look, clock, monkeypatch, **timing):
    with monkeypatch.context() as patch:
        patch.setattr(asyncio, "sleep", clock.sleep)
        return asyncio.run(poll_async(look, clock=clock.read, **timing))


@pytest.mark.parametrize("run", [blocking, asynchronous])
@pytest.mark.parametrize("seed", range(25))
def test_a_change_by_the_deadline_is_seen_however_slow_the_looks_are(run, seed, monkeypatch):
    rng, clock, looks = random.Random(seed), Clock(), []
    change, deadline = rng.randrange(12), rng.randrange(12)
    every, slowness = rng.randrange(1, 4), rng.choice([0, 1, 20])

    def look() -> str:
        looks.append(clock.now)
        clock.advance(slowness)
        return "changed" if looks[-1] >= change else ""

    found = run(look, clock, monkeypatch, deadline=deadline, every=every)

    end, step = min(change, deadline), every + slowness
    assert looks == list(range(0, end + step, step))
    assert found == ("changed" if looks[-1] >= change else "")
    assert found or change > deadline
