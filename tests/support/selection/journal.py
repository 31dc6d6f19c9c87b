"""A pytest plug-in that records each test when it ends, so that an interrupted run can resume.

With `--journal FILE`, the tests that have passed according to the file do not run again.
"""

import json
import os
from collections import defaultdict
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from support.launch.plugin import forked_cpu_seconds
from support.selection.sampling import keep_only

_CPU_AT_START = pytest.StashKey[float]()
_PASSED = pytest.StashKey[list[str]]()


class JournalEntry(NamedTuple):
    test: str
    has_passed: bool
    seconds: float
    cpu: float
    is_unit: bool
    is_nightly: bool


def read_journal(path: Path) -> list[JournalEntry]:
    """Return the last entry of each test."""
    entries = {}
    for line in path.read_text("utf-8").splitlines() if path.exists() else ():
        with suppress(ValueError):  # A killed run can leave half a line.
            entry = JournalEntry(**json.loads(line))
            entries[entry.test] = entry
    return list(entries.values())


class _Writer:
    def __init__(self, path: Path, passed: list[str]) -> None:
        self._path = path
        self._passed = passed
        self._reports: dict[str, dict[str, pytest.TestReport]] = defaultdict(dict)

    def pytest_report_header(self) -> list[str]:
        return [f"resuming: {len(self._passed)} tests have passed"] if self._passed else []

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        """All workers must collect the same tests, also one that replaces a crashed worker."""
        node.workerinput["passed"] = self._passed

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._reports[report.nodeid][report.when] = report
        if report.when != "teardown":
            return
        steps = self._reports.pop(report.nodeid)
        entry = JournalEntry(
            test=report.nodeid,
            has_passed="call" in steps and all(each.passed for each in steps.values()),
            seconds=round(sum(each.duration for each in steps.values()), 3),
            cpu=dict(report.user_properties).get("cpu", 0.0),
            is_unit="unit" in report.keywords,
            is_nightly="nightly" in report.keywords,
        )
        with self._path.open("a", encoding="utf-8") as file:
            print(json.dumps(entry._asdict()), file=file)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--journal", type=Path, metavar="FILE", help="record the tests, and resume")


def pytest_configure(config: pytest.Config) -> None:
    if hasattr(config, "workerinput"):
        config.stash[_PASSED] = config.workerinput.get("passed", [])
    elif path := config.option.journal:
        config.stash[_PASSED] = [each.test for each in read_journal(path) if each.has_passed]
        config.pluginmanager.register(_Writer(path.absolute(), config.stash[_PASSED]))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if passed := set(config.stash.get(_PASSED, ())):
        keep_only({item for item in items if item.nodeid not in passed}, items, config)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    item.stash[_CPU_AT_START] = _cpu_seconds()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None]:
    """Add the property `cpu` to the JUnit report. A test that takes much longer mostly waits."""
    try:
        yield
    finally:
        if _CPU_AT_START in item.stash:
            # A fork server that is replaced can take its count with it.
            used = max(0.0, _cpu_seconds() - item.stash[_CPU_AT_START])
            item.user_properties.append(("cpu", round(used, 2)))


def _cpu_seconds() -> float:
    """Return the CPU time of this process and of the descendants that have been waited for."""
    times = os.times()
    children = times.children_user + times.children_system + forked_cpu_seconds()
    return times.user + times.system + children
