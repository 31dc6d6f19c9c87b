"""A pytest plug-in that gives every test a timeout through pytest-timeout, so a hang has a name.

The limits are far above the usual durations, because a busy host must not fail a test. The mark
`timeout(SECONDS)` and the option `--timeout` replace them.

pytest-timeout raises its error once, from a signal handler. A timer thread is no alternative: it
ends the whole worker, and a process with threads cannot enter every namespace. The simulator takes
that error for the crash of the node that was running, and goes on. The signal therefore repeats,
and a test that outlasted its limit fails even if it then ends well.
"""

import signal
from collections.abc import Generator
from types import FrameType
from typing import Any

import pytest

LIMITS = {"nightly": 3600, "system": 600, "process": 600, "unit": 300}
"""Seconds for a test with its fixtures, by the first of these marks that it has."""
REPEAT = 30
"""Seconds between the signals after the limit, in which the test's clean-up can run."""

_SETTINGS = pytest.StashKey[Any]()
_EXPIRED = pytest.StashKey[bool]()


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.getoption("timeout") is not None:
        return
    for item in items:
        marks = {mark.name for mark in item.iter_markers()}
        if "timeout" not in marks:
            limit = next((LIMITS[name] for name in LIMITS if name in marks), LIMITS["unit"])
            item.add_marker(pytest.mark.timeout(limit))


@pytest.hookimpl(wrapper=True)
def pytest_timeout_set_timer(item: pytest.Item, settings: Any) -> Generator[None, object, object]:
    result = yield
    if settings.method == "signal" and callable(fail := signal.getsignal(signal.SIGALRM)):

        def expire(number: int, frame: FrameType | None) -> None:
            item.stash[_EXPIRED] = True
            fail(number, frame)

        item.stash[_SETTINGS] = settings
        signal.signal(signal.SIGALRM, expire)
        signal.setitimer(signal.ITIMER_REAL, settings.timeout, min(REPEAT, settings.timeout))
    return result


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Start the timer for each attempt, because pytest-timeout cancels it at a failure."""
    if settings := item.stash.get(_SETTINGS, None):
        item.ihook.pytest_timeout_set_timer(item=item, settings=settings)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    yield
    if item.stash.get(_EXPIRED, False):
        pytest.fail("The test caught the error of its timeout.", pytrace=False)
