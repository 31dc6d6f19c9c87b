"""Tests that tags reach the engine only through the strategy of a scenario."""

import ast
from pathlib import Path

from planc_runtime import engine
from planc_runtime.engine.saved_findings import with_tags
from planc_runtime.engine.strategy import Extension, Strategy
from planc_runtime.hunt.trial_strategy import trial_strategy
from planc_runtime.plan.declarations.entities import Plan
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.session.request import ANY_CHECK, SessionRequest


def tagged(strategy: Strategy, *tags: str, xfail: str = "") -> Strategy:
    declaration = ScenarioDeclaration(Plan("p", "p.plan"), "s", print, tags=tags, xfail=xfail)
    return with_tags(strategy, declaration, ignore_xfail=False)


def test_the_engine_reads_tags_only_to_convert_them_and_to_report_them() -> None:
    readers = {
        path.name
        for path in Path(engine.__file__).parent.rglob("*.py")
        if "tags" in (text := path.read_text())
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Attribute) and node.attr in ("tags", "all_tags")
    }
    assert readers == {"run.py", "saved_findings.py", "initial_summary.py"}


def test_a_tag_of_the_user_changes_nothing() -> None:
    assert tagged(Strategy(), "nightly", "exclusive") == Strategy()


def test_a_round_ends_at_its_first_failure_unless_that_is_a_known_bug() -> None:
    assert tagged(Strategy(), "hunted", "in-rounds").stop_at == ANY_CHECK
    assert tagged(Strategy(), "hunted", "in-rounds", xfail="known").stop_at is None
    assert tagged(Strategy(), "in-rounds", "hunted").extends_loads is Extension.ALWAYS


def test_only_a_saved_finding_moves_its_fault_to_another_step() -> None:
    search = trial_strategy(SessionRequest(stop_at=ANY_CHECK))
    assert tagged(Strategy(), "neighbouring-steps").tries_neighbouring_steps
    assert not tagged(search, "neighbouring-steps").tries_neighbouring_steps
    assert not tagged(search, "hunted").overtime
