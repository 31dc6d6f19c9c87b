"""A body that planc itself has cut short is not taken for the value of a store."""

import asyncio
import sys

import pytest

from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.parser import CutResponse
from planc_runtime.clients.programs.command_transport import CommandTransport
from planc_runtime.clients.spec import ClientSpec, Command, Endpoint, OperationSpec
from planc_runtime.faults.reply_cuts import ReplyCuts
from planc_runtime.interfaces.node_commands import MAX_OUTPUT
from planc_runtime.plan.expressions.undecodable_body import CUT_BY_FAULT, Undecodable
from planc_runtime.plan.values.scope import Scope
from planc_runtime.report.plain_text import describe

from .conftest import Project

STORE = """
service app { python "programs:unframed"; ports http 7000; ready tcp on http within 20s }
cluster store { nodes 1 of app }
client kv over http on port http {
  read(k) GET "/{k}" returns if text == "null" then none else text
  write(k, v) PUT "/{k}?{v}"
}
client page over http on port http { slow() GET "/slow" returns text }
workload traffic on store { client kv; keys 1 uniform; rate 100/s; values size 200B }"""
CUTS = (
    "run traffic for 1s { at 300ms cut connections of n1 mid reply for 400ms }; "
    "expect history is linearizable"
)


@pytest.mark.system
def test_a_body_that_a_fault_has_ended_is_unknown(project: Project) -> None:
    crash = 'crash n1 after it answers "GET /slow" for 100ms'
    body = f'{CUTS}; {crash}; expect call page.slow() has error contains "no Content-Length"'
    summary = project.run(STORE, body, "local")
    assert summary.verdict == "passed", describe(summary)
    assert any("cut their bodies short" in each for each in summary.remarks)


def test_a_simulation_knows_which_bodies_it_has_cut(project: Project) -> None:
    summary = project.run(STORE, CUTS)
    assert summary.verdict == "passed", describe(summary)
    assert any("cut their bodies short" in each for each in summary.remarks)


def test_a_failure_names_the_replies_that_were_cut(project: Project) -> None:
    summary = project.run(STORE, f"{CUTS}; expect availability == 100%")
    assert summary.verdict == "failed"
    assert "were cut short by planc" in describe(summary)


def test_a_fault_concerns_the_connections_to_its_target_that_it_overlaps() -> None:
    cuts = ReplyCuts()
    for address in ("a", "b"):
        cuts.register(address, [1, 2])
    earlier = [cuts.watch(*each) for each in (("a", 1), ("name", 1), ("a", 2), ("b", 1))]
    assert not any(was_cut() for was_cut in earlier)
    end = cuts.begin([("a", 1)])
    during = cuts.watch("a", 1)
    end()
    end()
    assert [was_cut() for was_cut in earlier] == [True, True, False, False]
    assert during()
    later = cuts.watch("a", 1)
    assert not later()
    cuts.begin([("a", None)])
    assert later()


@pytest.mark.parametrize(
    ("body", "json"),
    [
        (b'{"a": 12}', {"a": 12}),
        (b'{"a": 1', CUT_BY_FAULT),
        (b"1", CUT_BY_FAULT),
        (b"", CUT_BY_FAULT),
    ],
)
def test_only_json_shows_that_a_body_is_whole(body: bytes, json: object) -> None:
    fields = fields_of(CutResponse(200, {}, body, complete=False))
    assert (fields["status"], fields["json"], fields["text"]) == (200, json, CUT_BY_FAULT)


def plain(value: object) -> object:
    """Evaluate a field, as the expressions of a plan do."""
    return value.value(Scope({})) if isinstance(value, Undecodable) else value


@pytest.mark.process
@pytest.mark.parametrize(("size", "outcome"), [(MAX_OUTPUT - 1, "ok"), (MAX_OUTPUT + 1, "unknown")])
def test_the_kept_part_of_a_long_output_is_no_value(size: int, outcome: str) -> None:
    command = Command((sys.executable, "-Sc", f"print('x' * {size}, end='')"))
    read = OperationSpec("read", (), lambda _: command, lambda names: plain(names["output"]))
    transport = CommandTransport(ClientSpec("tool", "command", {"read": read}))
    assert (
        asyncio.run(transport.ask(Endpoint("n1", "127.0.0.1", None), read, {})).outcome == outcome
    )
