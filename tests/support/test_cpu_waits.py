"""A timeout does not count the time for which the process was denied a CPU."""

import asyncio
import time

import pytest

from support import cpu_waits


def outlasts_a_stall(monkeypatch: pytest.MonkeyPatch, waited: float) -> bool:
    """Block a loop beyond a timeout, while the kernel reports this share of the time as a wait."""
    monkeypatch.setattr(cpu_waits, "seconds_waited", lambda: waited * time.monotonic())

    async def stall() -> None:
        async with asyncio.timeout(0.2):
            time.sleep(0.25)  # noqa: ASYNC251
            for _ in range(3):
                await asyncio.sleep(0)

    try:
        asyncio.run(stall())
    except TimeoutError:
        return False
    return True


def test_a_wait_for_a_cpu_does_not_count(monkeypatch: pytest.MonkeyPatch) -> None:
    assert outlasts_a_stall(monkeypatch, waited=1)


def test_any_other_delay_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    assert not outlasts_a_stall(monkeypatch, waited=0)


@pytest.mark.realtime
def test_a_test_in_real_time_has_the_real_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    assert not outlasts_a_stall(monkeypatch, waited=1)
