"""A protocol with its own request syntax needs changes to only four source files.

The test adds a toy protocol to a copy of the source, and uses it from the command line.
"""

import os
import shutil
from pathlib import Path

import pytest

import planc
import planc_grammar
import planc_runtime
import planc_vocabulary
from support import launch

pytestmark = pytest.mark.process

RULE = '       | "toy" NAME "." NAME record -> request_toy\n'
ROW = """\
        Protocol("toy", "a call", "read(k) toy Store.Get { key: k }", ("toy",), ("message",),
                 "planc_runtime.clients.toy:ToyTransport", error_codes="[A-Z_]+"),
"""
RESOLVER = """
from planc import model as m
from planc.analysis.protocols.base import ParameterPositions, parameters_in


def resolve(node, context):
    service, method, message = node.arguments
    name = m.Constant(span=node.span, type="text", value=f"{service}.{method}")
    arguments = (name, context.expressions.analyse(message, context.scope))
    return m.ProtocolRequest(span=node.span, form=node.form, arguments=arguments)


def parameter_positions(request):
    return ParameterPositions(content=parameters_in(request.arguments))
"""
TRANSPORT = """
from planc_runtime.clients.outcome import build_reply
from planc_runtime.interfaces.operation_outcome import Outcome


class ToyTransport:
    sent = False

    def __init__(self, spec): ...

    async def ask(self, endpoint, operation, scope):
        method, message = operation.build(scope).arguments
        fields = {"message": {"value": f"{method} of {message['key']}"}}
        return build_reply(operation, Outcome.OK, {**fields, **scope}, fields)

    async def drop(self, endpoint): ...
    async def close(self): ...
"""
NODE = """
import asyncio


async def main(node):
    server = await asyncio.start_server(lambda r, w: w.close(), node.address, node.ports["rpc"])
    await server.serve_forever()
"""
PLAN = """plan "A toy protocol"

service idle {
  python "idle:main"
  ports  rpc 7000
  ready  tcp on rpc within 5s
}

cluster one { nodes 1 of idle }

client store over toy on port rpc {
  read(k) toy Store.Get {key:k} returns message.value
  fail on UNAVAILABLE
}

scenario "the transport gets the evaluated arguments" {
  let found = call store.read("a")
  expect found == "Store.Get of a"
}
"""


def insert_before(path: Path, marker: str, text: str) -> None:
    source = path.read_text()
    start = source.rindex("\n", 0, source.index(marker)) + 1
    path.write_text(source[:start] + text + source[start:])


@pytest.mark.nightly
def test_four_files_add_a_protocol_to_fmt_diff_and_run(tmp_path: Path) -> None:
    source, project = tmp_path / "source", tmp_path / "project"
    for package in (planc, planc_grammar, planc_runtime, planc_vocabulary):
        shutil.copytree(package.__path__[0], source / package.__name__)
    insert_before(source / "planc_grammar/plan.lark", "-> tcp_line", RULE)
    insert_before(source / "planc_vocabulary/protocols.py", 'Protocol("python"', ROW)
    (source / "planc/analysis/protocols/toy.py").write_text(RESOLVER)
    (source / "planc_runtime/clients/toy.py").write_text(TRANSPORT)
    plan = project / "plans/toy.plan"
    plan.parent.mkdir(parents=True)
    plan.write_text(PLAN)
    (project / "plans/idle.py").write_text(NODE)
    (project / "planc.yaml").write_text("backend: sim\n")
    env = {**os.environ, "PYTHONPATH": str(source), "XDG_CACHE_HOME": str(tmp_path / "cache")}

    def run(*arguments: str) -> str:
        done = launch.planc(*arguments, cwd=project, env=env)
        return done.stdout + done.stderr

    run("fmt")
    assert "toy Store.Get { key: k } returns" in plan.read_text()
    assert "1 passed" in run("run")
    (project / "plans/new.plan").write_text(plan.read_text().replace("Get {", "GetStale {"))
    assert "an operation of `store` (read)" in run("diff", "plans/toy.plan", "plans/new.plan")
