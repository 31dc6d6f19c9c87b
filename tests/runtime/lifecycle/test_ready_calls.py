"""Tests of a readiness probe that is an operation of a client."""

from pathlib import Path

import pytest

from planc.cli.main import main

from .conftest import service

pytestmark = pytest.mark.process
_LOCAL = [pytest.mark.system, pytest.mark.only_on("Linux")]


def members(probe: str, port: str = "line") -> str:
    text = service("app", "unprobed", "ports line 7000", f"ready {probe} within 20s")
    client = f'client admin over http on port {port} {{ who() GET "/" returns text }}'
    return f"{text.replace(':server', ':member')}cluster c {{ nodes 2 of app }}\n{client}\n"


@pytest.mark.parametrize("on", ["sim", pytest.param("local", marks=_LOCAL)])
def test_the_call_is_in_no_history_and_survives_a_restart(project, on):
    body = "restart n2; eventually within 20s ready(n2)"
    summary = project.run(members("call admin.who() has code < 400"), body, on)
    assert summary.verdict == "passed", summary.because
    assert "who" not in next(project.root.glob("reports/**/history.jsonl")).read_text()


@pytest.mark.parametrize(
    ("condition", "reason"),
    [
        ("", "n2 was not ready within 20 s: call admin.who() ended fail: 307"),
        ('has value != "x"', "n2 was not ready within 20 s: call admin.who() ended fail: 307"),
        ("has code == 307", "n1 was not ready within 20 s: call admin.who() ended ok"),
    ],
)
def test_each_node_must_pass(project, condition, reason):
    summary = project.run(members(f"call admin.who() {condition}"), "expect ready(c)")
    assert reason in summary.because


def test_the_service_needs_the_port_of_the_client(project, capsys):
    Path("plans/p.plan").write_text('plan "p"\n' + members("call admin.who()", "other"))
    assert main(["check"]) == 1
    assert "which `app` does not have" in "".join(capsys.readouterr())


def test_the_formatter_keeps_the_call(project):
    plan = Path("plans/p.plan")
    plan.write_text('plan "p"\n' + members("call   admin.who( )  has code==200"))
    assert main(["fmt"]) == 0
    assert "call admin.who() has code == 200 within 20s" in plan.read_text()
