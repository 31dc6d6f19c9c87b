"""A pytest plug-in that selects the tests of `make test` by their recorded durations.

With `--fast`, each test function runs a sample of its cases that fits the budget. A function
without a record runs whole, so an outdated record costs only time.
"""

import re
from pathlib import Path

import pytest

from support.selection.durations import Durations
from support.selection.sampling import function_of, grouped, keep_only, sample

_SLOWER_TIER = re.compile(r"^pytestmark = .*pytest\.mark\.(process|system)", re.MULTILINE)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--fast", action="store_true", help="leave out the costly unit tests")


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
    sizes = Durations.read(config.rootpath).fast_cases
    kept: set[pytest.Item] = set()
    for name, cases in grouped(items, function_of).items():
        kept.update(sample(cases, sizes[name]) if name in sizes else cases)
    keep_only(kept, items, config)
