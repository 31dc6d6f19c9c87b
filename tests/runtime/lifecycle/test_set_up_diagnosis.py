"""A mistake in the plan that shows before the first fault is named, with the line to check."""

from functools import partial
from typing import Any

import pytest

from planc_runtime.engine.options import Options
from planc_runtime.engine.probes import readiness
from planc_runtime.engine.statements import set_up_diagnosis
from planc_runtime.results.failure_text import failure_text
from support import running

from .conftest import Project

LONER = """
import asyncio, os

async def main(node):
    values = {}

    async def serve(reader, writer):
        while line := await reader.readline():
            match line.decode().split():
                case ["SET", key, value]:
                    values[key], answer = value, "OK"
                case ["GET", key]:
                    answer = values.get(key, "nothing")
                case _:
                    answer = "ERR unknown command"
            writer.write(answer.encode() + b"\\n")
        writer.close()

    await asyncio.start_server(serve, node.address, node.ports["peer"])
    if node.name == os.environ["STUCK"]:
        print("error: wrong password", *["retrying"] * 20, sep="\\n", flush=True)
    else:
        await asyncio.start_server(serve, node.address, node.ports["line"])
    await asyncio.Event().wait()
"""
SYSTEM = """
service loner {{
  python "loner:main"
  env    STUCK = "{stuck}"
  ports  line 7000, peer 7001
  ready  tcp on line within {within}
  start one by one
}}
client kv over tcp on port line {{
  read(k)     line "GET {{k}}" returns reply
  write(k, v) line "{verb} {{k}} {{v}}" unknown when reply != "OK"
}}
cluster store {{
  nodes 3 of loner
  {more}
}}
"""
WRITE = 'wait until call kv.write("k", "1") on n1 within 1s'
NEVER_WORKED, NOT_JOINED = "has never worked", "may not have formed one cluster"


def reported(project: Project, body: str, on: str = "sim", **parts: str) -> str:
    (project.root / "plans/loner.py").write_text(LONER)
    system = SYSTEM.format(**{"stuck": "none", "verb": "SET", "more": "", "within": "20s"} | parts)
    return failure_text(project.run(system, body, on))


def read(key: str, node: str) -> str:
    return f'wait until call kv.read("{key}") on {node} has value == "2" within 1s'


@pytest.mark.parametrize(
    ("body", "more"),
    [(WRITE, ""), ("expect ready(store)", 'after ready { call kv.write("k", "1") }')],
)
def test_an_operation_that_never_worked_points_at_its_line(
    project: Project, body: str, more: str
) -> None:
    text = reported(project, body, verb="PUT", more=more)

    assert NEVER_WORKED in text
    assert 'write(k, v) line "PUT {k} {v}"' in text
    assert "ERR unknown command" in text


def test_the_plan_is_not_blamed_after_a_fault(project: Project) -> None:
    text = reported(project, f"crash n3; {WRITE}", verb="PUT")

    assert "did not become true" in text
    assert NEVER_WORKED not in text


@pytest.mark.parametrize(
    ("key", "node", "is_named"), [("k", "n2", True), ("k", "n1", False), ("other", "n2", False)]
)
def test_a_write_that_only_other_nodes_miss_points_at_the_joining(
    project: Project, key: str, node: str, is_named: bool
) -> None:
    text = reported(project, f"{WRITE}; {read(key, node)}")

    assert "did not become true" in text
    assert (NOT_JOINED in text, NEVER_WORKED in text) == (is_named, False)


def test_a_node_whose_sibling_is_ready_is_compared_with_it(project: Project) -> None:
    text = reported(project, "expect ready(store)", stuck="n2")

    assert "n1 has passed the same probe" in text
    assert "the first lines:\n      error: wrong password" in text
    assert "one by one" not in text


@pytest.mark.process
@pytest.mark.realtime
def test_a_wait_shows_once_what_it_keeps_getting(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    events: list[dict[str, Any]] = []
    monkeypatch.setattr(set_up_diagnosis, "SLOW_WAIT", 0.0)
    monkeypatch.setattr(running, "Options", partial(Options, progress=events.append))

    reported(project, WRITE, "local", verb="PUT")

    [notice] = [each["text"] for each in events if "but so far" in each.get("text", "")]
    assert "PUT k 1" in notice
    assert NEVER_WORKED in notice


@pytest.mark.process
@pytest.mark.realtime
@pytest.mark.nightly
def test_a_start_that_is_stuck_halfway_shows_while_the_wait_goes_on(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    events: list[dict[str, Any]] = []
    monkeypatch.setattr(readiness, "SLOW_START", 5.0)
    monkeypatch.setattr(running, "Options", partial(Options, progress=events.append))

    text = reported(project, "expect ready(store)", "local", stuck="n2", within="7s")

    [notice] = [each["text"] for each in events if "waiting up to" in each.get("text", "")]
    for each in (notice, text):
        assert "it has opened its port `peer`, but not yet `line`" in each
