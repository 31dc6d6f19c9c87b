"""The compiler and the adapter for other modules find the same facts in a scenario."""

import inspect
import re
import runpy
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

import planc_runtime.api as planc
from planc import pipeline
from planc_runtime.plan.modules.bytecode_facts import facts_of
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_vocabulary.scenario_facts import Facts, Feature

ROOT = Path(__file__).parents[3]
PLAN = """plan "Facts" { %s }
service idle {
  python "idle:main"
  ports  http 8000
}
client kv over http on port http {
  read(k) GET "/values/{k}" returns json.value
  visit(k) flow {
    let found = call read(k)
    expect found != 1
  }
}
cluster one { nodes 1 of idle }
workload throughput on one {
  client kv
  mix    read 100%%
}
workload off on one {
  client kv
  mix    visit 100%%
}
fault stress() { pause any of one for 1s }
scenario "a" {
  %s
}
"""
LOAD = "run throughput for 5s\n"


def declarations(module: Path) -> list[ScenarioDeclaration]:
    names = runpy.run_path(str(module))
    return [each.planc_scenario for name, each in names.items() if name.startswith("test_")]


def adaptable(declaration: ScenarioDeclaration) -> Facts:
    """A module that needs the adapter always runs alone, so it needs no fact about that."""
    facts = declaration.stated_facts
    assert facts is not None
    features = facts.features - {Feature.HOST_PROGRAM, Feature.EXPECTS_ERRORS}
    return replace(facts, features=features, failing=frozenset())


def assert_adapter_agrees(declaration: ScenarioDeclaration) -> None:
    """The adapter knows no order, so it keeps the stress run for the checks of a set-up."""
    stated, adapted = adaptable(declaration), facts_of(declaration.body)
    before_load = inspect.getsource(declaration.body).partition("s.run(")[0]
    if stated.workloads and re.search(
        r"s\.(call|http|exec|python|expect|eventually)\(", before_load
    ):
        stated = replace(stated, features=stated.features | (adapted.features & {Feature.CHECK}))
    assert stated == adapted, declaration.location


def compiled(root: Path, body: str, header: str = "") -> ScenarioDeclaration:
    (root / "a.plan").write_text(PLAN % (header, body))
    (root / "idle.py").write_text("async def main(node): ...\n")
    result = pipeline.compile([root / "a.plan"], root=root, cache=False)
    assert result.plans[0].text, [each.message for each in result.diagnostics]
    (root / "test_a.py").write_text(result.plans[0].text)
    [found] = declarations(root / "test_a.py")
    assert_adapter_agrees(found)
    return found


@pytest.mark.parametrize("folder", ["generated", "tests/compiler/golden/cases"])
def test_the_adapter_agrees_with_the_compiler(folder: str) -> None:
    found = [each for path in (ROOT / folder).rglob("test_*.py") for each in declarations(path)]
    assert found
    for each in found:
        assert_adapter_agrees(each)


def test_names_and_marks_are_not_facts(tmp_path: Path) -> None:
    body = LOAD + 'mark "linearizable"\nmark "delivery latency"\nmark "crash"'
    assert compiled(tmp_path, body).facts == Facts(workloads=frozenset({"throughput"}))


@pytest.mark.parametrize(
    ("statement", "is_check", "is_measure"),
    [
        ("expect availability > 10%", False, True),
        ("expect goodput within 5% of 10/s", False, True),
        ("abort when error rate > 50%", False, True),
        ("wait until within 1s call kv.read(1)", False, False),
        ("let reply = call kv.read(1)", True, False),
        ("over 2s { at 1s call kv.read(1) }", True, False),
        ("over 2s { always n1.running }", True, False),
        ("run off for 1s", True, False),
    ],
)
def test_checks_and_measures_are_separate_facts(
    tmp_path: Path, statement: str, is_check: bool, is_measure: bool
) -> None:
    facts = compiled(tmp_path, LOAD + statement).facts
    assert (Feature.CHECK in facts.features, bool(facts.measures)) == (is_check, is_measure)


@pytest.mark.parametrize(
    ("body", "is_check"),
    [
        (f"call kv.read(1)\nexpect n1.running\n{LOAD}", False),
        (f"{LOAD}call kv.read(1)\n{LOAD}", True),
        (f"repeat 2 times {{\ncall kv.read(1)\n{LOAD}}}", True),
        (f"invariant always n1.running\n{LOAD}", True),
        ("call kv.read(1)", True),
    ],
)
def test_the_set_up_gives_a_stress_run_nothing_to_judge(
    tmp_path: Path, body: str, is_check: bool
) -> None:
    assert (Feature.CHECK in compiled(tmp_path, body).facts.features) == is_check


@pytest.mark.parametrize(
    ("header", "own", "wanted"),
    [
        ("tags stress, off", "tags stress\nlet stress = 1s\nwait stress", None),
        ("stress off", "", False),
        ("stress off", "stress on", True),
        ("stress on", "stress off", False),
    ],
)
def test_stress_is_inherited_and_remains_a_name(
    tmp_path: Path, header: str, own: str, wanted: bool | None
) -> None:
    found = compiled(tmp_path, f"{own}\nstress()\nrun off for 1s", header)
    assert (found.stress, found.facts.faults) == (wanted, {"pause"})


def test_the_facts_in_an_edited_copy_of_a_module_are_ignored(tmp_path: Path) -> None:
    compiled(tmp_path, LOAD + "stress()")
    without_header = (tmp_path / "test_a.py").read_text().partition("\n")[2]
    (tmp_path / "copy.py").write_text(without_header.replace("planc.pause", "planc.crash"))

    [found] = declarations(tmp_path / "copy.py")

    assert found.facts.faults == {"crash"}
    assert found.requirements.words == ("crash",)


def test_a_hand_written_body_may_branch_and_have_many_names() -> None:
    names: dict[str, Any] = {"api": planc, "crash": planc.crash}
    source = f"""async def body(s):
        {", ".join(f"x{n}" for n in range(300))}
        await s.do(crash(a if b else c))
        await s.expect(api.history(a or b).is_("sequential"), a if b else await c)
    """
    exec(source, names)

    facts = facts_of(names["body"])

    assert (facts.faults, facts.properties) == ({"crash"}, {"sequential"})


def test_a_hand_written_condition_may_join_a_check_and_a_measure() -> None:
    async def mixed(s: Any) -> None:
        await s.expect(planc.both(planc.var("x") == 1, planc.availability() > 0.1))

    async def pure(s: Any) -> None:
        await s.expect(planc.both(planc.goodput() > 1, planc.availability() > 0.1))

    assert [Feature.CHECK in facts_of(each).features for each in (mixed, pure)] == [True, False]
    assert facts_of(mixed).measures == {"availability"}
