"""Tests of `expect reached "name"`: a service logs a line when it reaches a rare state."""

from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.system

PLAN = """
plan "Rare states"

service porter {
  python "porter:main"
  ports  a 8000
  ready  tcp on a within 5s
}

scenario "the door was opened" {
  cluster one {
    nodes 1 of porter
  }
  wait 100ms
  expect reached "the door is open"
}
"""
SERVICE = """
import asyncio


async def main(node):
    server = await asyncio.start_server(lambda r, w: w.close(), node.address, node.ports["a"])
    print('reached "STATE"')
    await server.serve_forever()
"""


@pytest.mark.nightly
@pytest.mark.parametrize("backend", ["sim", "local"])
def test_a_printed_line_is_all_it_takes(project: Path, planc: Planc, backend: str) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    service = project / "plans/porter.py"
    service.write_text(SERVICE.replace("STATE", "the door is open"))
    done = planc("run", "--on", backend)
    assert done.status == 0, done.out + done.err
    service.write_text(SERVICE.replace("STATE", "the door is closed"))
    done = planc("run", "--on", backend)
    assert done.status == 3, done.out + done.err
    assert 'did you mean "the door is closed"' in " ".join(done.out.split())
