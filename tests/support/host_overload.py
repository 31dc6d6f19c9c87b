"""A pytest plug-in that repeats a test whose scenario was inconclusive because the host was busy.

planc gives no verdict on a service level after it was denied the CPU for a tenth of a second. That
can happen to any real-time scenario that runs beside other tests, and says nothing about the code.
No other failure is repeated, so an intermittent wrong verdict still fails the test run.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

REPEATS = 2
_OVERLOAD = re.compile(r"less\s+busy\s+host|was\s+overloaded\s+for")


class HostOverloaded(AssertionError):
    """A test failed, and planc reported that the host was too busy for a verdict."""


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    repeat = pytest.mark.flaky(reruns=REPEATS, only_rerun=HostOverloaded.__name__)
    for item in items:
        if item.get_closest_marker("process") or item.get_closest_marker("system"):
            item.add_marker(repeat)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Iterator[None]:
    try:
        return (yield)
    except (AssertionError, pytest.fail.Exception) as failure:
        if any(map(_OVERLOAD.search, _evidence(item, failure))):
            raise HostOverloaded(str(failure)) from failure
        raise


def _evidence(item: pytest.Item, failure: BaseException) -> Iterator[str]:
    """Yield the failure's message, and the JUnit reports of the runs that the test started."""
    yield str(failure)
    folder: Path | None = getattr(item, "funcargs", {}).get("tmp_path")
    for report in folder.rglob("junit.xml") if folder else ():
        if report.is_file():
            yield report.read_text("utf-8", "replace")
