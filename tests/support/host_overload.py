"""A pytest plug-in that repeats a test whose scenario was inconclusive because the host was busy.

planc gives no verdict on a service level after it was denied the CPU for a tenth of a second. That
can happen to any real-time scenario that runs beside other tests, and says nothing about the code.
No other failure is repeated, so an intermittent wrong verdict still fails the test run.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc_vocabulary.result_kinds import ResultKind

REPEATS = 2
_OVERLOAD = re.compile(r"less\s+busy\s+host|was\s+overloaded\s+for")
"""For a failed assertion that quotes planc's output, where no kind is available."""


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
        if _OVERLOAD.search(str(failure)) or _ended_overloaded(item):
            raise HostOverloaded(str(failure)) from failure
        raise


def _ended_overloaded(item: pytest.Item) -> bool:
    """Return whether overload may explain the test's last scenario that did not pass."""
    folder: Path | None = getattr(item, "funcargs", {}).get("tmp_path")
    files = filter(Path.is_file, folder.rglob("scenarios/*/summary.json")) if folder else ()
    for file in sorted(files, key=lambda file: file.stat().st_mtime_ns, reverse=True):
        try:
            summary = json.loads(file.read_bytes())
            if summary["verdict"] != "passed":
                results = (*summary["reasons"], *summary["expectations"])
                return any(each["kind"] == ResultKind.OVERLOAD for each in results)
        except ValueError, LookupError, TypeError:
            continue  # Some tests write damaged reports, or those of earlier releases.
    return False
