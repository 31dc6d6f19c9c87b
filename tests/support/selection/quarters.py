"""A pytest plug-in that bounds the time of CI by dividing the slow test files among four turns.

With `--quarter`, a slow file runs every fourth test, and `--rotation` chooses which. A file is slow
if its recorded duration is above the median of its phase, so a new file runs whole.
"""

from collections.abc import Mapping
from statistics import median

import pytest

from support.selection.durations import Durations
from support.selection.sampling import file_of, grouped, keep_only, stable_hash

TURNS = 4
NEVER_DIVIDED = (
    "tests/acceptance/ground_truth/test_verdicts.py",
    "tests/acceptance/laws/",
    "tests/acceptance/plans/test_make_run.py",
    "tests/acceptance/safety/",
    "tests/compatibility/",
)
"""No change may break these: the verdicts, the README's first command, and the user's files."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--quarter", action="store_true", help="run a quarter of each slow file")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not config.option.quarter:
        return
    slow = _slow_files(Durations.read(config.rootpath).files.get(config.option.phase, {}))
    # A nightly test would lose the only turn that it has.
    regular = [item for item in items if not item.get_closest_marker("nightly")]
    postponed = {
        test
        for file, tests in grouped(regular, file_of).items()
        if file in slow and not file.startswith(NEVER_DIVIDED)
        for position, test in enumerate(tests, stable_hash(file) + config.option.rotation)
        if position % TURNS != 0
    }
    keep_only(set(items) - postponed, items, config)


def _slow_files(seconds: Mapping[str, int]) -> set[str]:
    """Compare the files with each other, because the speed of the recording host is unknown."""
    typical = median(seconds.values() or [0])
    return {file for file, duration in seconds.items() if duration > typical}
