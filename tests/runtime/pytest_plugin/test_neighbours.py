"""Tests of the rules on which scenarios may run side by side."""

import os
import runpy
from dataclasses import replace

import pytest

from planc_runtime.backend_support.tenancy import Cause, Tenancy
from planc_runtime.engine.options import Options
from planc_runtime.pytest_plugin.neighbours import GuardReport, Neighbours

LOCAL = Options(backend="local")
HEAD = """plan "Neighbours"
service app {
  command "app"
  ports   http 8000
}
service built {
  command       "app"
  build command "make"
}
cluster one { nodes 1 of app }
cluster other { nodes 1 of built }
client kv over http on port http {
  read(k) GET "/{k}"
}
client shell over exec {
  note() run "true"
}
workload commands on one { client shell }
workload load on one { client kv }
"""
LOAD = "run load for 1s { crash one.n1 for 1s }\n"
SCENARIOS = {
    "recovery": LOAD + "expect recovery after each fault < 10s",
    "latency": LOAD + "expect p99 latency < 1s",
    "availability": LOAD + "expect availability >= 99%",
    "step": 'let reply = http GET "http://{one.n1.ip}:8000/"\nexpect reply.latency < 1s',
    "throttle": "throttle cpu of one.n1 to 10% for 1s",
    "call": "call shell.note() on one",
    "commands": "run commands for 1s",
    "python": 'python "own:note"()',
    "build": "crash other.n1",
}


@pytest.fixture
def declared(project, planc):
    bodies = "".join(f'scenario "{name}" {{\n{body}\n}}\n' for name, body in SCENARIOS.items())
    (project / "plans/own.py").write_text("def note(): ...\n")
    (project / "plans/small.plan").write_text(HEAD + bodies)
    assert (done := planc("compile")).status == 0, done.out + done.err
    names = runpy.run_path(str(project / "generated/test_small.py"))
    return {name: names[f"test_{name}"].planc_scenario for name in SCENARIOS}


@pytest.fixture
def neighbours():
    with Neighbours() as found:
        yield found


def test_what_a_declaration_tells(declared, neighbours):
    reason, plain = neighbours.reason_to_run_alone, declared["recovery"]
    assert {name: reason(each, LOCAL, ()) for name, each in declared.items()} == {
        "recovery": None,
        "latency": "it judges latency",
        "availability": None,
        "step": "it judges the latency of a step",
        "throttle": "a throttled node must get its share of the CPU",
        "call": "it runs a program in the project, where that may write any file",
        "commands": "it runs a program in the project, where that may write any file",
        "python": None,
        "build": None,
    }
    assert "own:note" in reason(declared["python"], Options(backend="docker"), ())
    assert "`exclusive`" in reason(plain, LOCAL, ["exclusive"])
    assert "edited" in reason(replace(plain, stated_facts=None), LOCAL, ())
    for backend in ("external", "kubernetes", "a-plug-in"):
        assert backend in reason(plain, Options(backend=backend), ())


def test_a_build_waits_for_scenarios_that_do_not_have_it(declared, neighbours):
    tenancy = neighbours.admit(declared["recovery"])
    assert neighbours.admit(declared["build"]) is None
    assert neighbours.leave(tenancy) == GuardReport()
    assert all(neighbours.admit(declared["build"]) for _ in range(2))


def test_no_run_overtakes_an_evicted_one_and_an_innocent_one_stands(declared, neighbours):
    plain = declared["recovery"]
    first, second, third = (neighbours.admit(plain) for _ in range(3))
    assert not Tenancy(first).ask_for_host("a file")
    assert neighbours.admit(plain) is None
    assert neighbours.leave(first) == GuardReport("a file", Cause.NEEDS_HOST)
    assert neighbours.leave(second) == GuardReport()
    assert not Tenancy(third).ask_for_host("the same file")
    assert neighbours.leave(third).cause
    assert neighbours.reason_to_run_alone(plain, LOCAL, ()) == "a file"
    assert Tenancy(neighbours.admit(plain)).ask_for_host("a file")


def test_a_claim_ends_with_its_run(declared, neighbours):
    first, second, third = (neighbours.admit(declared["recovery"]) for _ in range(3))
    assert all(Tenancy(first).claim("key", "") for _ in range(2))
    assert not Tenancy(second).claim("key", "a key")
    neighbours.leave(first)
    assert Tenancy(third).claim("key", "")


def test_a_log_that_is_read_voids_the_runs_of_its_plan(declared, neighbours, project):
    plain = declared["recovery"]
    first, second, third = (neighbours.admit(plain) for _ in range(3))
    foreign = neighbours.admit(replace(plain, plan=replace(plain.plan, source="other.plan")))
    (log := project / "wal.log").touch()
    Tenancy(first).note_log(str(log))
    assert not neighbours.leave(first).cause
    os.utime(log, (log.stat().st_atime + 1,) * 2)
    assert neighbours.leave(second).cause is Cause.CONFLICT
    assert not neighbours.leave(foreign).cause
    assert str(log) in neighbours.leave(third).reason
    assert not any(neighbours.leave(e).cause for e in [neighbours.admit(plain) for _ in range(2)])


def test_a_run_that_had_a_neighbour_never_gets_the_host(declared, neighbours):
    first, second = (neighbours.admit(declared["recovery"]) for _ in range(2))
    neighbours.leave(second)
    assert not Tenancy(first).ask_for_host("a file")
