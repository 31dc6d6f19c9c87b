"""A pytest plug-in that selects the tests of `make test` by their recorded durations.

With `--fast`, each test function runs a sample of its cases that fits the budget. A function
without a record runs whole, so an outdated record costs only time.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from pathlib import Path

import pytest

from support.sampling import function_of, grouped, keep_only, sample

BUDGET = 0.3
"""Seconds for all cases of one function."""
RECORD = Path("tests/durations.json")
"""The mean seconds of a case, for each unit test that exceeds the budget."""
_SLOWER_TIER = re.compile(r"^pytestmark = .*pytest\.mark\.(process|system)", re.MULTILINE)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--fast", action="store_true", help="leave out the costly unit tests")
    parser.addoption("--record-durations", action="store_true", help=f"rewrite {RECORD}")


def pytest_configure(config: pytest.Config) -> None:
    """Keep each worker from compiling all of planc again, as pytest does for a plug-in's package.

    The slower tiers need that bytecode for the sessions that they start.
    """
    if config.option.fast:
        marked = getattr(config.pluginmanager.rewrite_hook, "_must_rewrite", set())
        marked -= {"planc", "planc_runtime"}


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not import a module whose tests `make test` would all deselect."""
    if not (config.option.fast and collection_path.match("test_*.py")):
        return None
    text = collection_path.read_text("utf-8")
    return True if _SLOWER_TIER.search(text) and "mark.smoke" not in text else None


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not config.option.fast:
        return
    seconds = json.loads((config.rootpath / RECORD).read_text("utf-8"))
    kept: set[pytest.Item] = set()
    for name, cases in grouped(items, function_of).items():
        kept.update(sample(cases, int(BUDGET / seconds[name])) if name in seconds else cases)
    keep_only(kept, items, config)


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    if not config.option.record_durations or hasattr(config, "workerinput"):
        return
    seconds, cases = Counter(), Counter()
    # The reports of set-ups and teardowns have no category.
    for report in (*terminalreporter.getreports("passed"), *terminalreporter.getreports("")):
        if "unit" in report.keywords:
            seconds[function_of(report.nodeid)] += report.duration
            cases[function_of(report.nodeid)] += report.when == "setup"
    means = {
        name: float(f"{total / cases[name]:.2g}")
        for name, total in sorted(seconds.items())
        if total > BUDGET and cases[name]
    }
    (config.rootpath / RECORD).write_text(json.dumps(means, indent=0) + "\n", "utf-8")
