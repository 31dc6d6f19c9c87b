"""Configurations of a plan, and the workloads, clients and mocks that a scenario adjusts."""

import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff.compare import compare
from support import launch

from .compiled import HEADER, SYSTEM, Project

pytestmark = pytest.mark.process

CONFIGURED = """\
plan "Counters" for begin in [0, 5] { stress off }
use "counters.plan"
allow covers-nothing "It tests the language."
extend store { param first = begin }
scenario "it starts at zero" {
  run calm for 200ms
  expect n1.status.count == 0
}
"""
ADJUSTED = """\
plan "Counters" { stress off }
use "counters.plan"
allow covers-nothing "It tests the language."
steps load { run calm for 1s }
scenario "{amount} additions" for amount in [2, 3] {
  client api {
    total() POST "/add/{amount}" returns json
    timeout amount * 1s
  }
  workload calm {
    operations amount
    nodes      n1
  }
  mock echo {
    GET "/" -> 200 json { amount: amount }
    GET "/late" -> 503 (amount - 1) times then 200
  }
  load
  repeat amount - 1 times { expect http GET "{echo.url}/late" has code == 503 }
  expect http GET "{echo.url}/late" has code == 200
  expect n1.status.count == amount * amount
  expect http GET "{echo.url}/" has json.amount == amount
}
scenario "the others keep the originals" {
  let few = 4
  run calm for 200ms with clients few
  expect n1.status.count == 0
}
"""
ADDED = """\
plan "Counters" { stress off }
use "counters.plan"
allow covers-nothing "It tests the language."
client bare { total() GET "/status" }
scenario "a run" {
  client api { twice() POST "/add/2" }
  run calm with operations 3, mix twice 100%
  expect n1.status.count == 6
}
scenario "a workload" {
  client api { twice() POST "/add/2" }
  workload calm {
    operations 3
    mix        twice 100%
  }
  run calm
  expect n1.status.count == 6
}
scenario "a client without a workload" {
  client bare { twice() POST "/add/2" }
  run bare on n1 with operations 3, mix twice 100%
  expect n1.status.count == 6
}
"""


def project_with(root: Path, plan: str) -> Path:
    shutil.copytree(SYSTEM, root / "plans")
    (root / "planc.yaml").touch()
    (root / "plans/case.plan").write_text(plan)
    return root


def results(root: Path, *options: str) -> dict[str, bool]:
    """Return whether each test of the JUnit file has passed."""
    done = launch.planc("run", "plans/case.plan", *options, cwd=root)
    files = list(root.glob("reports/**/junit.xml"))
    assert files, done.stdout + done.stderr
    cases = ElementTree.parse(files[0]).iter("testcase")
    return {
        e.attrib["name"]: not {"failure", "error", "skipped"} & {c.tag for c in e} for e in cases
    }


def test_each_configuration_has_its_own_result(tmp_path: Path) -> None:
    found = results(project_with(tmp_path, CONFIGURED))

    assert [(name.endswith(("0", "0)")), passed) for name, passed in found.items()] == [
        (True, True),
        (False, False),
    ]
    assert list(results(tmp_path, "-k", "begin_0").values()) == [True]


def test_parameters_reach_the_declarations_of_their_scenario(tmp_path: Path) -> None:
    assert list(results(project_with(tmp_path, ADJUSTED)).values()) == [True] * 3


def test_a_mix_can_name_an_operation_that_its_scenario_adds(tmp_path: Path) -> None:
    assert list(results(project_with(tmp_path, ADDED)).values()) == [True] * 3


@pytest.mark.parametrize("plan", [CONFIGURED, ADJUSTED], ids=["configured", "adjusted"])
@pytest.mark.parametrize("command", ["fmt", "lint", "show", "explain"])
def test_the_tools_know_the_forms(tmp_path: Path, plan: str, command: str) -> None:
    done = launch.planc(command, "plans/case.plan", cwd=project_with(tmp_path, plan))

    assert done.returncode == 0, done.stdout + done.stderr
    assert "warning" not in done.stdout + done.stderr


@pytest.mark.parametrize(
    ("plan", "old", "new", "verdicts"),
    [
        (CONFIGURED, "[0, 5]", "[5]", {"weaker"}),
        (CONFIGURED, "[0, 5]", "[5, 0]", set()),
        (CONFIGURED, "[0, 5]", "[0, 5, 7]", {"stronger"}),
        (ADJUSTED, "few = 4", "few = 2", {"weaker"}),
        (ADJUSTED, " with clients few", " with clients few, nodes n1", {"weaker"}),
        (ADJUSTED, "    nodes      n1\n", "    nodes      n1\n    rate 1/s\n", {"weaker"}),
        (ADJUSTED, "steps load", "# A comment.\nsteps load", set()),
    ],
    ids=["dropped", "reordered", "added", "let", "nodes", "scenario", "comment"],
)
def test_diff_ranks_a_change(
    tmp_path: Path, plan: str, old: str, new: str, verdicts: set[str]
) -> None:
    roots = project_with(tmp_path / "a", plan), project_with(tmp_path / "b", plan.replace(old, new))

    changes = compare(*snapshots(*map(str, roots))).changes

    assert {each.verdict.value for each in changes} - {"neutral"} == verdicts, changes


@pytest.mark.parametrize(
    "declaration",
    [
        "workload calm { rate LIMIT * 1/s }",
        "workload own on store {\n client api\n clients LIMIT\n mix total 100%\n }",
        "client api { timeout LIMIT * 1s }",
        "cluster store { nodes LIMIT of counter }",
        'mock billing { GET "/" -> 200 after LIMIT * 1s }',
    ],
)
def test_a_declaration_cannot_use_a_let_of_its_scenario(project: Project, declaration: str) -> None:
    body = f"let limit = 2\n {declaration}\nrun calm for 1s\nexpect limit == 2"
    plans = (
        f'{HEADER}scenario "case" {{\n{body.replace("LIMIT", e)}\n}}\n' for e in ("limit", "2")
    )

    named, written = project.run(list(plans), executes=False)

    assert "`limit` has no value yet, because a scenario's declarations" in named.messages[0]
    assert written.verdict == "compiled", written.messages
