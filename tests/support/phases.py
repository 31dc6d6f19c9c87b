"""A pytest plug-in that assigns each test to a phase of `.ci/run`, and records its CPU time.

A test with the mark `realtime` depends on the wall clock, so it must not compete with simulations
for the CPU. A system test has that mark unless it has the mark `deterministic`.
"""

from __future__ import annotations

import os
from collections.abc import Generator

import pytest

_CPU_AT_START = pytest.StashKey[float]()


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Add the mark before `-m` selects by it."""
    for item in items:
        if item.get_closest_marker("system") and not item.get_closest_marker("deterministic"):
            item.add_marker(pytest.mark.realtime)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    item.stash[_CPU_AT_START] = _cpu_seconds()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None, None, None]:
    """Add the property `cpu` to the JUnit report. A test that takes much longer mostly waits."""
    try:
        yield
    finally:
        if _CPU_AT_START in item.stash:
            used = _cpu_seconds() - item.stash[_CPU_AT_START]
            item.user_properties.append(("cpu", round(used, 2)))


def _cpu_seconds() -> float:
    """Return the CPU time of this process and of the descendants that have been waited for."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system
