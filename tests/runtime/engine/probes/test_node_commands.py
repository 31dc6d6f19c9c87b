"""Tests that commands on a node share its network, names, directory, environment and files."""

import sys
from typing import Any

import pytest

from planc_host.network_mode_variable import ROOT, USERNS
from planc_runtime.linux.detection import network_mode
from planc_runtime.results.summary import ScenarioVerdict

pytestmark = pytest.mark.system

HEAD = f"""
import planc_runtime.api as planc

PLAN = planc.plan("Commands", source="plans/demo/tiny.plan")  # tiny.plan:1

node, port = planc.var("node"), planc.var("port")
web = planc.service(
    "web",
    folder="plans/demo/systems",
    command=planc.text("{sys.executable} -m http.server --bind ", node["ip"], " ", port["http"]),
    env={{"COLOUR": planc.text("blue for ", node["name"])}},
    files={{"conf/limits": "limit = 1"}},
    ports={{"http": 8000}},
    setup="sh -c 'echo setup $COLOUR > made'",
    ready=planc.ready(READY, within=20.0),
    status=planc.status(
        planc.command("sh -c 'echo $COLOUR in $(pwd)'"), returns=planc.var("output")
    ),
)  # tiny.plan:2

store = planc.cluster("store", planc.nodes(2, web))  # tiny.plan:3
n1, n2 = planc.node(store, "n1"), planc.node(store, "n2")


"""


PREPARED = """planc.command("sh -c 'test -e made && test -e conf/limits'")"""
LISTENING = 'planc.tcp_open("http")'


def play(project: Any, *statements: str, ready: str) -> Any:
    lines = "".join(f"    {line}  # tiny.plan:{n}\n" for n, line in enumerate(statements, 11))
    head = (
        '@planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10\n'
        "async def test_it_works(s: planc.Scenario) -> None:\n"
    )
    path = project.module(head + lines, HEAD.replace("READY", ready))
    return project.run(path, backend="local")


def test_folder_environment_and_files_are_the_nodes(project: Any) -> None:
    summary = play(
        project,
        'made = await s.exec("cat made", on=n2)',
        'await s.expect(made["output"] == "setup blue for n2\\n")',
        "own = await s.exec(\"sh -c 'echo $COLOUR, $0' there\", on=n1)",
        'await s.expect(own["output"] == "blue for n1, there\\n")',
        'await s.expect(planc.contains(n1["status"], "blue for n1 in /"))',
        "await s.do(planc.stop(n1))",
        "await s.exec(\"sh -c 'echo limit = 2 > conf/limits'\", on=n1)",
        "await s.do(planc.start(n1))",
        'kept = await s.exec("cat conf/limits", on=n1)',
        'await s.expect(kept["output"] == "limit = 2\\n")',
        "lost = await s.exec(\"sh -c 'echo why >&2; exit 3'\", on=n1)",
        'await s.expect(planc.text(lost["exit"], lost["output"], lost["errors"]) == "3why\\n")',
        "await s.exec(\"sh -c 'sleep 1000 &'\", on=n1)",
        'await s.exec("no-such-program", on=n1)',
        ready=PREPARED,
    )
    failed = [(e.line, e.measured) for e in summary.expectations if e.result.value != "passed"]
    message = "no-such-program on n1: program 'no-such-program' is not on the PATH"
    assert failed == [("tiny.plan:24", message)], summary.because


@pytest.mark.skipif(network_mode.select().name not in (ROOT, USERNS), reason="there is no lab here")
def test_network_and_names_are_the_nodes(project: Any) -> None:
    reaching = (
        "import socket; s = socket.create_connection((socket.gethostbyname('n2'), 8000), 1);"
        "print(s.getsockname()[0], socket.gethostname())"
    )
    command = f'{sys.executable} -c \\"{reaching}\\"'
    summary = play(
        project,
        f'there = await s.exec("{command}", on=n1)',
        'await s.expect(there["output"] == planc.text(n1["ip"], " n1\\n"))',
        "await s.do(planc.partition(n1, n2))",
        f'cut = await s.exec("{command}", on=n1)',
        'await s.expect(cut["exit"] == 1)',
        ready=LISTENING,
    )
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


def test_a_setup_command_that_needs_a_later_file_gets_a_hint(project: Any) -> None:
    head = HEAD.replace("READY", PREPARED).replace("echo setup $COLOUR > made", "cat conf/limits")
    body = """
    @planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
    async def test_it_works(s: planc.Scenario) -> None:
        pass
    """
    summary = project.run(project.module(body, head), backend="local")
    assert "conf/limits is written after `setup`" in summary.because
