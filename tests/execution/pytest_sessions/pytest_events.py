"""A model of what pytest and its plug-ins can do to a scenario, and of the result of each event."""

CONFTEST = """
import os, signal, pytest

MARKS = {
    "skip_mark": pytest.mark.skip(reason="the reason"),
    "loose": pytest.mark.xfail(reason="the reason"),
    "strict": pytest.mark.xfail(reason="the reason", strict=True),
    "unrun": pytest.mark.xfail(reason="the reason", run=False),
    "rerun": pytest.mark.flaky(reruns=1),
    "flake": pytest.mark.flaky(reruns=1),
    "hang": pytest.mark.timeout(1000),
}
seen = set()

def has(item, event):
    return item.get_closest_marker(event) is not None

def pytest_collection_modifyitems(items):
    for item in items:
        for event, mark in MARKS.items():
            if has(item, event):
                item.add_marker(mark, append=False)

def pytest_runtest_setup(item):
    if has(item, "skip_hook"):
        pytest.skip("the reason")

@pytest.fixture(autouse=True)
def around(request):
    item = request.node
    if has(item, "skip_fixture"):
        pytest.skip("the reason")
    if has(item, "bad_setup"):
        raise OSError("the reason")
    if has(item, "hang"):
        signal.raise_signal(signal.SIGALRM)
    if has(item, "exit"):
        pytest.exit("the reason", returncode=0)
    if has(item, "death"):
        os._exit(0)
    for name in ("SIGINT", "SIGKILL"):
        if has(item, name.lower()):
            signal.raise_signal(getattr(signal, name))
    yield
    if has(item, "bad_teardown") or (has(item, "flake") and item not in seen):
        seen.add(item)
        raise OSError("the reason")
"""
VERDICTS = {
    "nothing": ("passed", "failed"),
    "skip": ("skipped", "skipped"),
    "skip_mark": ("skipped", "skipped"),
    "skip_hook": ("skipped", "skipped"),
    "skip_fixture": ("skipped", "skipped"),
    "unrun": ("skipped", "skipped"),
    "xfail": ("passed", "xfailed"),
    "loose": ("passed", "xfailed"),
    "strict": ("failed", "xfailed"),
    "bad_setup": ("error", "error"),
    "bad_teardown": ("error", "failed"),
    "loose, bad_setup": ("error", "error"),
    "loose, bad_teardown": ("error", "error"),
    "rerun": ("passed", "failed"),
    "rerun, bad_setup": ("error", "error"),
    "flake": ("passed", "failed"),
    "hang": ("error", "error"),
}
"""The verdict if the scenario's check holds and if it does not, by the tags that cause events."""
JUNIT = {
    "passed": "passed",
    "failed": "failure",
    "inconclusive": "failure",
    "error": "error",
    "interrupted": "error",
    "skipped": "skipped",
    "xfailed": "skipped",
    "did not run": "skipped",
}


def fails_the_run(verdict: str) -> bool:
    return JUNIT[verdict] in ("failure", "error")
