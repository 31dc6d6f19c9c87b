"""The precise timer fires once per time, never early, and not after it is cancelled."""

import asyncio
import time

import pytest

from planc_runtime.workloads.precise_timer import PreciseTimer

pytestmark = pytest.mark.quiet


@pytest.mark.parametrize("kernels_own", [True, False])
def test_it_fires_at_each_time_and_not_before(
    kernels_own: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def wait() -> list[tuple[float, float]]:
        if not kernels_own:
            monkeypatch.setattr(asyncio, "SelectorEventLoop", type("Another", (), {}))
        alarm = PreciseTimer(time.monotonic)
        assert alarm.exact == kernels_own
        began = time.monotonic()
        fired: list[tuple[float, float]] = []
        try:
            times = (began + step * 0.0007 for step in range(20))
            await alarm.each(times, lambda when: fired.append((when, time.monotonic())))
        finally:
            alarm.close()
        assert [when for when, _ in fired] == [began + step * 0.0007 for step in range(20)]
        return fired

    early = max(when - now for when, now in asyncio.run(wait()))
    # An event loop timer may be early by the resolution of its clock.
    assert early <= time.get_clock_info("monotonic").resolution


def test_it_does_not_fire_after_cancellation() -> None:
    async def wait() -> list[float]:
        now = 0.0
        alarm, fired = PreciseTimer(lambda: now), list[float]()
        try:
            with pytest.raises(TimeoutError):
                async with asyncio.timeout(0):
                    await alarm.each(iter([0.002]), fired.append)
            now = 1.0  # The time comes only after the cancellation, however slow the host is.
            later = PreciseTimer(time.monotonic)
            await later.each(iter([time.monotonic() + 0.004]), lambda when: None)
            later.close()
        finally:
            alarm.close()
        return fired

    assert asyncio.run(wait()) == []


def test_an_exception_in_the_callback_ends_the_wait() -> None:
    async def wait() -> None:
        alarm = PreciseTimer(time.monotonic)
        try:
            await alarm.each(iter([time.monotonic() + 0.001]), lambda when: 1 / 0)  # type: ignore[arg-type,return-value]
        finally:
            alarm.close()

    with pytest.raises(ZeroDivisionError):
        asyncio.run(wait())
