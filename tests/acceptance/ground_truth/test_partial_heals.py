"""Healing some nodes of a fault leaves it active on the others, and the records say so."""

import pytest

from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = """
import asyncio

async def main(node):
    async def serve(reader, writer):
        while await reader.readline():
            writer.write(b"pong\\n")

    await asyncio.start_server(serve, node.address, node.ports["lines"])
    await asyncio.Future()
"""
PLAN = """
plan "Partial heals"
service echo {
  python "echo:main"
  ports  lines 7000
  ready  tcp on lines within 30s
}
service newer {
  python "echo:main"
  ports  lines 7000
  env    NEW = "1"
}
client talk over tcp on port lines {
  ping() line "ping" returns reply
  timeout 500ms
}
cluster store { nodes 3 of echo }
scenario "cell" {
  $body
}
"""


def serves(node):
    return f'eventually within 30s call talk.ping() on {node} has value == "pong"'


def is_out(node):
    return f'expect call talk.ping() on {node} has outcome != "ok"'


def run(project, *lines, backend="sim"):
    text = PLAN.replace("$body", "\n".join(lines))
    return run_plan(project, text, backend=backend, files={"echo.py": SERVICE}).summary


def durations(summary):
    """Return the targets and the whole seconds of each record of the first fault."""
    first = [each for each in summary.faults if each.line == summary.faults[0].line]
    return [(" ".join(each.targets), round(each.end - each.start)) for each in first]


@pytest.mark.parametrize("backend", ["sim", pytest.param("local", marks=pytest.mark.system)])
@pytest.mark.parametrize(
    ("fault", "heal"),
    [("crash", "start"), ("stop", "heal"), ("pause", "resume"), ("isolate", "heal")],
)
def test_only_the_named_nodes_serve_again(tmp_path, backend, fault, heal):
    first = (f"{heal} n2", serves("n2"), is_out("n1"), is_out("n3"))
    second = (f"{heal} n3", serves("n3"), is_out("n1"))
    last = ("heal all", serves("n1"))

    summary = run(tmp_path, f"{fault} all of store", *first, *second, *last, backend=backend)

    assert summary.verdict.value == "passed", summary.because
    assert [targets for targets, _ in durations(summary)] == ["n2", "n3", "n1"]


@pytest.mark.parametrize(
    ("fault", "heal", "expected"),
    [
        ("crash all of store", "start n1, n2", [("n1 n2", 1), ("n3", 5)]),
        ("crash all of store", "start all of store", [("n1 n2 n3", 1)]),
        ("restart all of store for 3s", "start n1", [("n1", 1), ("n2 n3", 3)]),
        ("stop all of store", "upgrade n1 to newer", [("n1", 1), ("n2 n3", 5)]),
        ("skew all of store by 1s", "heal n3", [("n3", 1), ("n1 n2", 5)]),
        ("slow links of all of store by 1ms for 3s", "heal n1", [("n1", 1), ("n2 n3", 3)]),
        (
            "isolate all of store",
            "together { heal n1\n heal n2 }",
            [("n1", 1), ("n2", 1), ("n3", 5)],
        ),
        ("partition n1, n2 | n3", "heal n1", [("n1 n2", 1)]),
        (
            'pause n1, n2 after n3 answers "*" for 3s\n at 10ms call talk.ping() on n3',
            "heal n1",
            [("n1", 1), ("n2", 3)],
        ),
    ],
)
def test_the_other_nodes_keep_the_duration_and_the_block(tmp_path, fault, heal, expected):
    summary = run(
        tmp_path, "over 5s {", f"at 0s {fault}", f"at 1s {heal}", "}", "wait 2s", serves("n3")
    )

    assert durations(summary) == expected, summary.because


@pytest.mark.parametrize("nodes", ["n1, n2", "n3"])
def test_a_node_that_was_already_down_is_no_missed_fault(tmp_path, nodes):
    summary = run(
        tmp_path,
        "crash n3",
        "crash all of store",
        f"start {nodes}",
        "expect n1.running != n3.running",
    )

    assert summary.verdict.value == "passed", summary.because
    assert {each.hold.value for each in summary.faults} == {"installed"}
