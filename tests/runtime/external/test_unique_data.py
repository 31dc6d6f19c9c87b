"""Runs against one server do not see each other's data, and a broken server still fails."""

import pytest

from .conftest import Project

pytestmark = [pytest.mark.process, pytest.mark.realtime]


def keyless(mix: str, *operations: str) -> str:
    client = "client c over http {; " + "; ".join(operations) + "; }\n"
    return client + f"workload w on staging {{; client c; clients 2; mix {mix}; operations 60; }}"


CASES = {
    "registers": ("run registers; expect history is linearizable", ""),
    "durability": ("run registers; expect no acknowledged write is lost", ""),
    "steps": (
        'expect call kv.read(unique_key("a")) has value == none; '
        'call kv.write(unique_key("a"), 1); call kv.write(unique_key("b"), 1); '
        "expect no acknowledged write is lost",
        "",
    ),
    "one register": (
        "call c.read(); run w; expect history of w is linearizable",
        keyless(
            "read 60%, write 40%",
            'read() GET "/kv/one" returns json.value',
            'write(v) PUT "/kv/one" json v',
        ),
    ),
    "one set": (
        "run w; expect history is set-total",
        keyless("add 100%", 'read() GET "/set" returns json.value', 'add(v) POST "/set" json v'),
    ),
    "one counter": (
        "run w; expect history is counter-total",
        keyless(
            "increment 70%, read 30%",
            'read() GET "/counter" returns json.value',
            'increment() POST "/counter"',
        ),
    ),
    "one queue": (
        # The second run of the load leaves messages behind.
        "run w; expect history is queue-total; run w",
        keyless(
            "enqueue 80%, dequeue 20%",
            'enqueue(v) POST "/queue" json v',
            'dequeue() POST "/take" returns json.value',
        ),
    ),
    "appears": (
        "run w; expect every acknowledged c.add appears exactly once in call c.read() within 100ms "
        "and nothing else",
        keyless("add 100%", 'read() GET "/set" returns json.value', 'add(v) POST "/set" json v'),
    ),
}
IN_CI = ("registers", "one set")


@pytest.mark.parametrize(
    "case", [pytest.param(e, marks=() if e in IN_CI else pytest.mark.nightly) for e in CASES]
)
def test_a_second_run_passes_and_a_broken_server_fails(project: Project, case: str) -> None:
    project.write(*CASES[case])
    for _ in range(2):
        summary = project.run()
        assert summary.verdict == "passed", summary.because
    project.server.request("POST", "/mode/lossy")
    summary = project.run()
    assert summary.verdict == "failed", summary.because


def test_an_operation_can_name_a_unique_key_itself(project: Project) -> None:
    client = 'client c over http {; mark(v) PUT "/kv/{unique_key("mark")}" json v; }'
    project.write("call c.mark(1); expect ready(n1)", client)
    assert [project.run().verdict for _ in range(2)] == ["passed", "passed"]
    assert [key.split("-")[0] for key in project.server.request()["keys"]] == ["mark", "mark"]
