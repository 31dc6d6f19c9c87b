"""Each view of a result leads with the first thing that went wrong."""

import re
import sys

import pytest

from planc_runtime.engine.explain.failure_message import headline
from planc_runtime.report import in_short
from planc_runtime.report.plain_text import describe
from planc_runtime.results.failure_text import failure_text
from planc_vocabulary.result_kinds import Routine

from .conftest import Project, service

NODE = """
import asyncio

async def main(node):
    await asyncio.sleep(10)
    raise RuntimeError("too old")
"""
SYSTEM = 'service db {; python "db:main"; }\ncluster store {; nodes 2 of db; }'
FAILS, TIMES_OUT = "expect count(store) == 7", "wait until count(store) == 3 within"


@pytest.mark.parametrize(
    ("body", "first"),
    [
        (f"{FAILS}; {TIMES_OUT} 1s", FAILS),
        (f"always n1.running; stop n1; wait 1s; {FAILS}; {TIMES_OUT} 1s", "always n1.running"),
        (f"{FAILS}; always n1.running; wait 1s; stop n1; {TIMES_OUT} 1s", FAILS),
        (f"{FAILS}; {TIMES_OUT} 20s", "n1 exited unexpectedly"),
        (f"wait 11s; {FAILS}; {TIMES_OUT} 1s", "n1 exited unexpectedly"),
    ],
)
def test_each_view_names_the_first_of_the_worst_failures(
    project: Project, body: str, first: str
) -> None:
    (project.root / "plans/db.py").write_text(NODE)
    summary = project.run(SYSTEM, body)

    assert "did not become true" in failure_text(summary)
    assert first in in_short(summary)
    assert first in headline(summary)
    assert first in "".join(failure_text(summary).splitlines()[:2])


def test_a_missed_within_names_its_slowest_line(project: Project) -> None:
    (project.root / "plans/db.py").write_text(NODE)
    summary = project.run(SYSTEM, "within 2s {; wait 100ms; wait 1500ms; wait 700ms; }")

    assert re.search(r"slowest line took 1.5 s of that: \S+  wait 1500ms", failure_text(summary))


def test_a_routine_remark_is_no_part_of_a_failure(project: Project) -> None:
    (project.root / "plans/db.py").write_text(NODE)
    summary = project.run(SYSTEM, FAILS)
    summary.remarks += [Routine("it has a handler"), "it was not checked"]

    assert "it was not checked" in describe(summary)
    assert "it has a handler" not in describe(summary)


ROLES = """service db {; python "programs:claimant"; ports http 8000
  status GET "/" on http returns json; role leader when status.role == "Lead"; }
cluster store {; nodes 3 of db; }"""
ONE_LEADER = "count(leaders(store)) == 1"


@pytest.mark.parametrize(
    "check",
    [
        f"wait until {ONE_LEADER} within 1s",
        f"eventually within 1s {ONE_LEADER}",
        f"expect {ONE_LEADER}",
        f"always {ONE_LEADER}; wait 1s",
        "always count(leaders(store)) <= 1; wait 1s",
        'expect n2.role == "leader"',
    ],
)
def test_a_condition_on_a_role_shows_what_its_line_has_read(project: Project, check: str) -> None:
    text = failure_text(project.run(ROLES, f"wait 1s; {check}"))

    assert '.plan:7  role leader when status.role == "Lead"' in text
    assert 'n1, n3: status.role was "rest"' in text
    assert 'n2: status.role was "lead"' in text


STEPS = """
import asyncio

async def returns():
    await asyncio.sleep(1)

async def hangs():
    await asyncio.Event().wait()
"""


@pytest.mark.parametrize("between", ["", 'wait 1s; python "steps:returns"(); '])
def test_python_that_hangs_blames_no_fault_that_a_step_has_outlived(
    project: Project, between: str
) -> None:
    (project.root / "plans/steps.py").write_text(STEPS)
    body = f'timeout 9s; restart app; {between}python "steps:hangs"()'
    text = failure_text(project.run(service("app"), body))

    assert "steps:hangs did not return" in text
    assert ("fault:" in text) == (not between)


USAGE = """
import sys
print("unknown flag", *(f"usage {number}" for number in range(100)), sep="\\n")
sys.exit(2)
"""


@pytest.mark.process
@pytest.mark.realtime
@pytest.mark.parametrize("probe", ['ready log "listening" within 20s', ""])
def test_a_failed_start_shows_its_command_and_both_ends_of_its_output(
    project: Project, probe: str
) -> None:
    (project.root / "usage.py").write_text(USAGE)
    command = f"{sys.executable} {{project}}/usage.py {{param.flags}} --password madeUp81"
    service = f'service db {{; command "{command}"; param flags = "--peer a"; {probe}; }}'
    text = failure_text(project.run(service, "wait until not db.running within 20s", "local"))

    for part in ("usage.py '--peer a' --password ***", "unknown flag", "usage 99"):
        assert part in text
    assert "usage 50" not in text
