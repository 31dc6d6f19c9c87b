"""Tests that misbehaving user code costs one scenario and is reported with its location."""

import json
from typing import Any

import pytest

from planc_runtime.engine.usercode import python_process_client
from planc_runtime.results.summary import ScenarioVerdict

pytestmark = pytest.mark.system


def notes(project: Any) -> list[str]:
    lines = (project.folder / "events.jsonl").read_text().splitlines()
    return [event["text"] for event in map(json.loads, lines) if event["kind"] == "note"]


HANGING = """
import threading, time

class Client:
    def __init__(self, endpoint): pass
    def read(self, k): time.sleep(3600)
    def write(self, k, v): pass

def waits():
    threading.Event().wait()

def spins():
    while True: pass

async def blocks_its_loop():
    time.sleep(3600)
"""


@pytest.mark.parametrize("step", ["waits", "spins", "blocks_its_loop"])
def test_a_step_that_never_returns_fails_at_the_timeout(user_code: Any, step: str) -> None:
    summary = user_code(HANGING, f'await s.python("own:{step}")', timeout=1.0)
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "the scenario did not end within" in summary.because


def test_a_client_that_holds_the_interpreter_lock_costs_one_scenario(
    user_code: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(python_process_client._TIMEOUTS, "drop", 1.0)
    module = """
    import ctypes

    class Client:
        def __init__(self, endpoint): pass
        def read(self, k): ctypes.PyDLL(None).sleep(3600)
        def write(self, k, v): pass
    """
    summary = user_code(module, "async with s.run(load, seconds=1.0): pass", patience=0.2)
    assert summary.verdict is ScenarioVerdict.ERROR
    assert "blocks its process" in summary.because


def test_a_slow_close_does_not_block_other_clients(
    user_code: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    is_responsive = python_process_client.PythonProcessClient._is_responsive

    async def responds_eventually(python: python_process_client.PythonProcessClient) -> bool:
        """The short timeout is meant for the close, but this check has the same one."""
        for _ in range(60):
            if await is_responsive(python):
                return True
        return False

    monkeypatch.setitem(python_process_client._TIMEOUTS, "drop", 0.5)
    monkeypatch.setattr(
        python_process_client.PythonProcessClient, "_is_responsive", responds_eventually
    )
    module = """
    import asyncio

    class Client:
        def __init__(self, endpoint): self.asked = 0
        async def write(self, k, v): pass
        async def read(self, k):
            self.asked += 1
            await asyncio.sleep(0 if self.asked < 5 else 3600)
        async def close(self): await asyncio.sleep(3600)
    """
    summary = user_code(
        module,
        """
        async with s.run(load, seconds=2.0): pass
        await s.expect(planc.node(store, "n1")["running"])
        """,
        patience=0.2,
    )
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


@pytest.mark.parametrize("backend", ["sim", "local"])
def test_an_exception_is_reported_however_long_the_client_takes_to_close(
    user_code: Any, backend: str
) -> None:
    module = """
    import asyncio

    class Client:
        def __init__(self, endpoint): pass
        async def read(self, k): raise ValueError("broken")
        async def write(self, k, v): pass
        async def close(self): await asyncio.sleep(3600)
    """
    body = """
    reply = await s.call(own, "read", "a")
    await s.expect(planc.contains(reply["error"], "ValueError: broken"))
    """
    summary = user_code(module, body, backend=backend)
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


def test_an_import_that_never_ends_is_reported(
    user_code: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(python_process_client._TIMEOUTS, "find", 1.0)
    summary = user_code("import time\ntime.sleep(3600)", 'await s.call(own, "read", "a")')
    assert summary.verdict is ScenarioVerdict.ERROR
    assert "the import of own:Client did not end within 1 s" in summary.because


@pytest.mark.parametrize(
    ("end", "how"),
    [
        ("os._exit(3)", "status 3"),
        ("ctypes.string_at(0)", "signal 11"),
        ("os.abort()", "signal 6"),
    ],
)
@pytest.mark.sampled(1)
def test_a_crash_is_reported_with_the_call_in_progress(user_code: Any, end: str, how: str) -> None:
    module = f"""
    import ctypes, os

    class Client:
        def __init__(self, endpoint): pass
        def read(self, k): {end}
        async def write(self, k, v): {end}
    """
    summary = user_code(module, "async with s.run(load, seconds=3.0): pass")
    assert summary.verdict is ScenarioVerdict.ERROR
    assert f"ended its process with {how} during own.read" in summary.because
    if how.startswith("signal"):
        assert 'own.py", line 6 in read' in summary.because


ONE_AT_A_TIME = """
import threading, time

class Client:
    def __init__(self, endpoint):
        self.inside = threading.Lock()
        self.thread = threading.get_ident()

    def read(self, k):
        self.alone(0.4)

    def write(self, k, v): pass

    def close(self):
        self.alone(0)
        closed.append(self)

    def alone(self, seconds):
        assert threading.get_ident() == self.thread
        if not self.inside.acquire(blocking=False):
            together.append(self)
            return
        time.sleep(seconds)
        self.inside.release()

closed, together = [], []

def expected():
    return {"closed": len(closed) > 0, "together": len(together)}
"""


def test_an_object_is_closed_when_its_method_has_returned(user_code: Any, project: Any) -> None:
    summary = user_code(
        ONE_AT_A_TIME,
        """
        async with s.run(load, seconds=1.5): pass
        expected = await s.python("own:expected")
        await s.expect(expected["closed"] == True)
        await s.expect(expected["together"] == 0)
        """,
        patience=0.1,
        stress=False,
    )
    results = [e.result.value for e in summary.expectations]
    assert results == ["passed", "passed"], summary.because
    assert notes(project) == []


FLAKY = """
attempts = 0

class Client:
    def __init__(self, endpoint):
        global attempts
        attempts += 1
        if attempts < 3:
            raise ValueError("the worker is still closed")

    async def read(self, k): return "here"
    async def write(self, k, v): pass
    async def close(self): raise RuntimeError("it was lost long ago")
"""


def test_a_constructor_is_retried_and_close_may_raise(user_code: Any, project: Any) -> None:
    summary = user_code(
        FLAKY,
        """
        first = await s.call(own, "read", "a")
        await s.expect(first["outcome"] == "fail")
        await s.expect(planc.contains(first["error"], "still closed (own.py:9)"))
        second = await s.call(own, "read", "a")
        await s.expect(planc.contains(second["error"], "still closed (own.py:9)"))
        third = await s.call(own, "read", "a")
        await s.expect(third == "here")
        """,
    )
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because
    assert notes(project) == [
        "client own: close raised RuntimeError: it was lost long ago (own.py:13)"
    ]


MISTAKES = {
    "syntax": ("def f(:\n    pass", "SyntaxError: invalid syntax (own.py:1)"),
    "import": ("from json import nothing", "(own.py:1)"),
    "library": ("\nimport no_such_library", "No module named 'no_such_library' (own.py:2)"),
    "raises": ("\n\nprint(1 / 0)", "ZeroDivisionError: division by zero (own.py:3)"),
    "exits": ("import sys\nsys.exit('no')", "SystemExit: no (own.py:2)"),
    "no method": (
        "class Client:\n    async def write(self, k, v): pass",
        "the client own:Client has no method 'read'",
    ),
}


@pytest.mark.parametrize("backend", ["sim", "local"])
@pytest.mark.parametrize("mistake", MISTAKES)
@pytest.mark.sampled(6)
def test_a_broken_module_is_reported_before_anything_starts(
    user_code: Any, project: Any, mistake: str, backend: str
) -> None:
    module, message = MISTAKES[mistake]
    summary = user_code(module, 'await s.call(own, "read", "a")', backend=backend)
    assert summary.verdict is ScenarioVerdict.ERROR
    assert message in summary.because
    assert not (project.folder / "logs" / "n1.log").exists()


def test_a_status_function_that_raises_is_named_with_its_line(user_code: Any) -> None:
    module = """
    async def status(node):
        raise ValueError("the reason")
    """
    body = 'await s.eventually(planc.node(store, "n1")["status"]["x"] == 1, within=0.5)'
    summary = user_code(module, body, status=True)
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "ValueError: the reason (own.py:3)" in json.dumps(summary.model_dump(mode="json"))


@pytest.mark.nightly
def test_an_overloaded_worker_is_not_blamed_on_the_system(user_code: Any) -> None:
    """Each response waits for the other clients' computation, not for the system."""
    module = """
    class Client:
        def __init__(self, endpoint): pass
        async def read(self, k): sum(range(8_000_000))
        async def write(self, k, v): pass
    """
    summary = user_code(
        module,
        """
        async with s.run(load, seconds=2.0): pass
        await s.expect(planc.latency("p50") < 0.1)
        """,
    )
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "planc itself, with the plan's own Python, was overloaded" in summary.because
