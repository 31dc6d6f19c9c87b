"""Generated plans get the same results from planc and from the reference interpreter."""

import ast
import sys
from collections import Counter
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

from .comparison import describe, disagreement, parsed
from .compiled import Project
from .drafts import Draft
from .generator import Case, cases, numbered_case

SEED = 1
UNHURRIED = [each for each in Draft.STATEMENTS if each not in ("timelines", "measures", "nodes")]
"""The topics whose verdicts do not depend on how fast a real node is."""
BLOCKS = (n.FaultDeclaration, n.At, n.Together, n.For, n.When, n.RepeatUntil, n.RepeatEvery)
STATEMENTS = (n.Let, n.Assign, n.For, n.When, n.RepeatUntil, n.FaultCall, n.Eventually)
NESTINGS = {(block, statement) for block in BLOCKS for statement in STATEMENTS}
NESTINGS |= {(n.FaultDeclaration, each) for each in (n.Run, n.Over, n.Always)}
NESTINGS |= {(n.TitledPart, each) for each in (n.ExpectMeasure, n.ExpectHistory, n.Fault, n.Window)}
NESTINGS |= {(n.Client, each) for each in (n.CallOutcome, n.RepeatUntil, n.When)}


def nestings_in(case: Case) -> set[tuple[type, type]]:
    kinds = (*BLOCKS, n.TitledPart, n.Client)
    blocks = (each for each in walk(parsed(case.plan)) if isinstance(each, kinds))
    return {(type(block), type(statement)) for block in blocks for statement in walk(block.body)}


@pytest.fixture(scope="module")
def sample() -> list[Case]:
    """The first 600 plans, and a later one for each rare nesting that they lack."""
    chosen = [numbered_case(SEED, number) for number in range(600)]
    missing = NESTINGS.difference(*map(nestings_in, chosen))
    for number in range(600, 5000):
        if not missing:
            break
        case = numbered_case(SEED, number)
        if found := missing & nestings_in(case):
            chosen.append(case)
            missing -= found
    return chosen


def assert_agreement(project: Project, chosen: list[Case]) -> None:
    for case, observed in zip(chosen, project.run([each.plan for each in chosen]), strict=True):
        difference = disagreement(case.expected, observed)
        assert not difference, describe(case.plan, observed, difference)


@pytest.mark.process
def test_the_sample_agrees(project: Project, sample: list[Case]) -> None:
    assert_agreement(project, sample)


@pytest.mark.process
@settings(max_examples=100, suppress_health_check=list(HealthCheck))
@given(case=cases())
def test_any_plan_agrees(project: Project, case: Case) -> None:
    assert_agreement(project, [case])


@pytest.mark.system
@pytest.mark.parametrize("number", range(8))
def test_real_nodes_agree(local_project: Project, number: int) -> None:
    assert_agreement(local_project, [numbered_case(SEED, number, UNHURRIED, pace=8)])


@pytest.mark.process
def test_the_verdicts_are_balanced(sample: list[Case]) -> None:
    verdicts = Counter(case.expected.verdict for case in sample)

    assert min(verdicts["passed"], verdicts["failed"]) > len(sample) / 4
    assert sum(case.expected.ended_early for case in sample) < len(sample) / 10


@pytest.mark.process
def test_the_sample_has_the_statements_in_each_kind_of_block(sample: list[Case]) -> None:
    assert NESTINGS.difference(*map(nestings_in, sample)) == set()


def test_the_reference_imports_only_the_syntax_tree() -> None:
    folder, imported = Path(__file__).parent, set()
    for file in [*folder.glob("reference/*.py"), *folder.glob("system/*_node.py")]:
        for each in ast.walk(ast.parse(file.read_text("utf-8"))):
            if isinstance(each, ast.Import):
                imported |= {alias.name for alias in each.names}
            elif isinstance(each, ast.ImportFrom) and each.level != 1:
                imported.add(each.module)

    assert imported - sys.stdlib_module_names == {
        "planc.syntax",
        "planc.syntax.traversal",
        "system.counter_node",
        "system.shop_node",
    }
