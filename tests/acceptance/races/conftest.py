import pytest

from .corpus import live_runs

collect_ignore = ["services"]
_HAS_PASSED = pytest.StashKey[bool]()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if call.when == "call":
        item.stash[_HAS_PASSED] = report.passed
    return report


@pytest.fixture(autouse=True)
def _corpus(request):
    yield
    has_passed = request.node.stash.get(_HAS_PASSED, False)
    live_runs.end_test(request.node.nodeid, has_passed=has_passed)
