"""Tests of a client protocol that another package provides through an entry point."""

from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

PLAN = """plan "A protocol of somebody else"

service shelf {
  python "shelf:main"
  ports  front 7000
  ready  tcp on front within 5s
}

cluster one { nodes 1 of shelf }

client loud over shout on port front {
  read(k)     line "read {k}" returns reply
  write(k, v) command ["write", k, v]
}

scenario "it is spoken" {
  call loud.write("a", 1)
  let found = call loud.read("a")
  expect found == "READ A"
}
"""
SHELF = """
import asyncio

async def main(node):
    server = await asyncio.start_server(lambda r, w: w.close(), node.address, node.ports["front"])
    await server.serve_forever()
"""
WIRE = """
from planc_runtime.clients.outcome import build_reply
from planc_runtime.interfaces.operation_outcome import Outcome


class Shout:
    sent = False

    def __init__(self, spec): ...

    async def ask(self, endpoint, operation, scope):
        request = operation.build(scope)
        said = request.text if hasattr(request, "text") else " ".join(map(str, request.words))
        fields = {"reply": said.upper()}
        return build_reply(operation, Outcome.OK, {**fields, **scope}, fields)

    async def drop(self, endpoint): ...
    async def close(self): ...
"""


@pytest.fixture
def brought(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = tmp_path_factory.mktemp("installed")
    (folder / "shouting.py").write_text(WIRE)
    info = folder / "shouting-1.0.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: shouting\nVersion: 1.0\n")
    (info / "entry_points.txt").write_text("[planc.clients]\nshout = shouting:Shout\n")
    monkeypatch.syspath_prepend(folder)
    monkeypatch.setenv("PYTHONPATH", str(folder))


def put(project: Path) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    (project / "plans/shelf.py").write_text(SHELF)


@pytest.mark.process
@pytest.mark.usefixtures("brought")
def test_it_runs_like_any_other(project: Path, planc: Planc) -> None:
    put(project)
    done = planc("run")
    assert "1 passed" in done.out, done.out + done.err


def test_without_the_package_it_is_unknown(project: Path, planc: Planc) -> None:
    put(project)
    done = planc("check")
    assert done.status == 1
    assert "`shout` is not a protocol" in done.out
