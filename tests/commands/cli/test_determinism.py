"""Tests of `planc run --check-determinism`."""

from pathlib import Path

import pytest

from .conftest import Planc

PLAN = """
plan "Twice" 

service talker {
  python "talker:main"
  ports  a 8000
  ready  tcp on a within 5s
}

scenario "it talks" {
  cluster one {
    nodes 1 of talker
  }
  wait 1s
  expect count(running(one)) == 1
}
"""
SERVICE = """
import asyncio


async def main(node):
    server = await asyncio.start_server(lambda r, w: w.close(), node.address, node.ports["a"])
    for letter in LETTERS:
        await asyncio.wait_for(asyncio.sleep(ord(letter) / 1000), 1)
        print(letter)
    await server.serve_forever()
"""


@pytest.fixture
def twice(project: Path) -> Path:
    for plan in project.glob("plans/*.plan"):
        plan.unlink()
    (project / "plans/twice.plan").write_text(PLAN)
    return project / "plans/talker.py"


@pytest.mark.process
def test_the_first_difference_is_named_with_the_line_it_came_from(
    twice: Path, planc: Planc
) -> None:
    twice.write_text(SERVICE.replace("LETTERS", 'dict.fromkeys("abcdefgh").keys() - {"a"}'))
    done = planc("run", "--check-determinism")
    assert done.status == 1, done.out + done.err
    assert "not deterministic: the runs diverge at 0." in done.out
    assert "scheduled at plans/talker.py:8" in done.out
    assert not list((twice.parent.parent / "reports").rglob("trace.txt"))


@pytest.mark.process
def test_identical_runs_are_reported_as_deterministic(twice: Path, planc: Planc) -> None:
    twice.write_text(SERVICE.replace("LETTERS", 'set("abcdefgh")'))
    done = planc("run", "--check-determinism")
    assert done.status == 0, done.out + done.err
    assert "deterministic: 1 scenario ran identically" in done.out


def test_real_processes_are_not_compared(twice: Path, planc: Planc) -> None:
    twice.write_text(SERVICE)
    done = planc("run", "--check-determinism", "--on", "local")
    assert done.status == 2
    assert "--on sim" in done.err
