"""The settings of a project's unit tests either work for scenarios, or are named in an error."""

import asyncio
import functools
import json
import time
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from planc_runtime.backend_support import interruptible_loop
from planc_runtime.errors import CannotRun
from planc_runtime.pytest_plugin.project_patches import require_effects, suspicion
from support import launch

CONFTEST = """import socket, time, pytest

@pytest.fixture(autouse=True)
def setting(request, monkeypatch):
    if request.node.name == "test_frozen":
        monkeypatch.setattr(time, "monotonic", lambda: 1.0)
    if request.node.name == "test_offline":
        monkeypatch.setattr(socket.socket, "connect", lambda *_: 1 / 0)
"""
APP = "import asyncio\nasync def main(node):\n    await asyncio.sleep(3600)\n"
PLAN = """plan "Life"
service app {
  python "app:main"
  ports http 8000
  ready GET "/" on http within 1s
}
cluster apps { nodes 1 of app }
scenario "frozen" { expect n1.running }
scenario "offline" { expect n1.running }
"""


@pytest.mark.parametrize("simulated", [True, False])
@pytest.mark.parametrize(
    "name", ["asyncio.sleep", "socket.socket", "subprocess.Popen", "builtins.open"]
)
def test_a_patch_without_the_effect_is_named(name: str, simulated: bool) -> None:
    with pytest.raises(CannotRun, match=f"a mock replaced `{name}`"), mock.patch(name):
        require_effects(simulated=simulated)


def test_a_patch_with_the_effect_is_accepted(monkeypatch: pytest.MonkeyPatch) -> None:
    for module, name in ((time, "monotonic"), (asyncio, "sleep")):
        monkeypatch.setattr(module, name, functools.partial(getattr(module, name)))
    require_effects(simulated=False)
    monkeypatch.setattr(time, "monotonic", lambda: 1.0)
    require_effects(simulated=True)


def test_another_date_is_a_suspect() -> None:
    assert "`time.time`" not in suspicion()
    with mock.patch("time.time", return_value=0.0):
        assert "`time.time`" in suspicion()


def test_real_backends_use_no_loop_of_the_project() -> None:
    async def running() -> Any:
        return type(asyncio.get_running_loop())

    with mock.patch("asyncio.events.new_event_loop", side_effect=AssertionError):
        assert interruptible_loop.run(running) is asyncio.SelectorEventLoop


@pytest.mark.system
@pytest.mark.only_on("Linux")
def test_a_run_names_the_fixture_and_the_remedy(tmp_path: Path) -> None:
    (tmp_path / "plans").mkdir()
    files = {"conftest.py": CONFTEST, "app.py": APP, "plans/life.plan": PLAN}
    for name, text in (files | {"planc.yaml": "backend: local\n"}).items():
        (tmp_path / name).write_text(text)
    done = launch.planc("run", cwd=tmp_path, timeout=300)
    assert json.loads((tmp_path / "reports/summary.json").read_text())["verdict"] == "error"
    output = " ".join(done.stdout.split())
    assert "replaced `time.monotonic`" in output
    assert "replaced `socket.socket.connect`" in output
    assert output.count("`pytest: isolated`") >= 2
