"""Tests that project modules are found in the same way on every backend."""

from pathlib import Path
from typing import Any

import pytest

from planc_runtime.engine.import_path import project_path
from planc_runtime.results.summary import ScenarioVerdict

WEB = """
import asyncio
from app.words import GREETING


async def main(node):
    async def answer(reader, writer):
        writer.write(GREETING)
        writer.close()

    server = await asyncio.start_server(answer, node.address, node.ports["lines"])
    await server.serve_forever()
"""
CLIENT = """
import asyncio
from app.words import GREETING


class Client:
    def __init__(self, endpoint):
        self.endpoint = endpoint

    async def greet(self):
        reader, writer = await asyncio.open_connection(self.endpoint.address, self.endpoint.port)
        greeting = await reader.read()
        writer.close()
        return greeting == GREETING


def known():
    return GREETING.decode()
"""
HEAD = """
import planc_runtime.api as planc

PLAN = planc.plan("Modules", source="plans/demo/tiny.plan")  # tiny.plan:1

web = planc.service(
    "web",
    folder="plans/demo/systems",
    python="app.web:main",
    ports={"lines": 7000},
    ready=planc.ready(planc.tcp_open("lines"), within=10.0),
)  # tiny.plan:2
own = planc.client(
    "own",
    over="python",
    python="app.client:Client",
    port="lines",
    operations=[planc.operation("greet", [])],
)  # tiny.plan:3
store = planc.cluster("store", planc.nodes(1, web))  # tiny.plan:4


@planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
async def test_it_works(s: planc.Scenario) -> None:
    greeted = await s.call(own, "greet", on=planc.node(store, "n1"))  # tiny.plan:11
    await s.expect(greeted == True)  # tiny.plan:12
    await s.expect(await s.python("app.client:known") == "hello")  # tiny.plan:13
"""


def package(folder: Path) -> None:
    (folder / "app").mkdir(parents=True)
    (folder / "app" / "web.py").write_text(WEB)
    (folder / "app" / "client.py").write_text(CLIENT)
    (folder / "app" / "words.py").write_text('GREETING = b"hello"\n')


@pytest.mark.system
@pytest.mark.parametrize("backend", ["sim", "local"])
@pytest.mark.parametrize("place", [".", "src"])
def test_the_project_s_modules_are_found(
    project: Any, monkeypatch: pytest.MonkeyPatch, place: str, backend: str
) -> None:
    package(project.root / place)
    if place != ".":
        # As the setting `pythonpath` of pytest does.
        monkeypatch.syspath_prepend(project.root / place)
    summary = project.run(project.module("", HEAD), backend=backend)
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


def test_a_virtual_environment_inside_the_project_is_excluded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    installed, own = tmp_path / ".venv" / "lib" / "site-packages", tmp_path / "src"
    for folder in (installed, own):
        folder.mkdir(parents=True)
        monkeypatch.syspath_prepend(folder)
    monkeypatch.setattr("sys.prefix", str(tmp_path / ".venv"))
    assert project_path(tmp_path) == [tmp_path, own]


@pytest.mark.system
@pytest.mark.parametrize("backend", ["sim", "local"])
def test_a_missing_module_is_reported_with_the_search_path(project: Any, backend: str) -> None:
    package(project.root)
    summary = project.run(project.module("", HEAD.replace("app.web", "absent")), backend=backend)
    assert "there is no module 'absent'" in summary.because
    assert str(project.root) in summary.because
