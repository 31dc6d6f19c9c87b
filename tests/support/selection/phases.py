"""A pytest plug-in that selects the tests of one phase of `.ci/run`."""

import re
from enum import StrEnum
from pathlib import Path

import pytest

from support.selection.sampling import keep_only


class Phase(StrEnum):
    DETERMINISTIC = "deterministic"
    REALTIME = "realtime"
    SERIAL = "serial"
    QUIET = "quiet"


SERIAL_FOLDERS = ("tests/runtime/kubernetes", "tests/execution/isolated_engine")
"""Their tests need a whole cluster or engine, which uses CPU time until the session ends."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--phase", type=Phase, choices=list(Phase), help="run one phase of .ci/run")


def depends_on_the_clock(item: pytest.Item) -> bool:
    marks = {mark.name for mark in item.iter_markers()}
    return bool(marks & {"realtime", "quiet"}) or (
        "system" in marks and "deterministic" not in marks
    )


def phase_of(item: pytest.Item) -> Phase:
    if item.get_closest_marker("quiet"):
        return Phase.QUIET
    if _is_serial(item.path, item.config):
        return Phase.SERIAL
    return Phase.REALTIME if depends_on_the_clock(item) else Phase.DETERMINISTIC


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Spare the two small phases the import of every test module."""
    if not collection_path.match("test_*.py"):
        return None
    if config.option.phase is Phase.SERIAL and not _is_serial(collection_path, config):
        return True
    if config.option.phase is Phase.QUIET and not _names_the_quiet_mark(collection_path):
        return True
    return None


def pytest_itemcollected(item: pytest.Item) -> None:
    if depends_on_the_clock(item):
        item.add_marker(pytest.mark.realtime)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.option.phase is None:
        return
    phases = {item: phase_of(item) for item in items}
    for path in {item.path for item in items if phases[item] is Phase.QUIET}:
        if not _names_the_quiet_mark(path):
            raise pytest.UsageError(f"{path} must apply `mark.quiet` itself, or no phase runs it")
    keep_only({item for item in items if phases[item] is config.option.phase}, items, config)


def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """A shard, a change or a resumed run can leave a phase without tests."""
    if session.config.option.phase and exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
        session.exitstatus = pytest.ExitCode.OK


def _is_serial(path: Path, config: pytest.Config) -> bool:
    return str(path).startswith(tuple(f"{config.rootpath}/{each}/" for each in SERIAL_FOLDERS))


def _names_the_quiet_mark(path: Path) -> bool:
    return re.search(r"\bmark\.quiet\b", path.read_text("utf-8")) is not None
