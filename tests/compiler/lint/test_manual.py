"""The manual's examples of `planc lint` work."""

import re
import sys
from pathlib import Path
from types import ModuleType

import pytest
from tests.compiler.lint.conftest import Lint

from planc.config.validation import read
from planc.diagnostics import all_codes
from planc.lint import Rule, all_rules
from support.example_plans import plan_of

PAGE = Path(__file__).parents[3] / "docs/command-line.md"


def test_no_rule_has_the_name_of_a_diagnostic() -> None:
    """`planc explain NAME` must be unambiguous."""
    assert not {code.name for code in all_codes().values()} & set(all_rules())


def block(opening: str) -> str:
    section = PAGE.read_text("utf-8").partition("\n## planc lint\n")[2]
    found = re.search(rf"```{opening}\n(.*?)```", section, re.DOTALL)
    assert found
    return found.group(1)


def test_the_settings_can_be_read() -> None:
    found = read(block("yaml"))["lint"]

    assert found == {"select": [], "ignore": ["covers-nothing"], "plugins": ["our-rules"]}
    assert set(found["ignore"]) <= set(all_rules())


def test_the_custom_rule_example_works(monkeypatch: pytest.MonkeyPatch) -> None:
    module = ModuleType("our_rules")
    monkeypatch.setitem(sys.modules, "our_rules", module)
    exec(compile(block('python title="our_rules.py"'), PAGE.name, "exec"), module.__dict__)
    rule = module.check

    assert isinstance(rule, Rule)
    assert (rule.name, rule.origin) == ("unowned-plan", "our_rules")


def test_the_allow_example_is_a_valid_plan(lint: Lint) -> None:
    steps = "over 1s {\n  crash n1\n}\neventually within 5s  n1.running"
    body = f'scenario "a kept seed" {{\n{block("plan")}{steps}\n}}'
    linted = lint(plan_of(body), "fixed-seed", "unused-allow")

    assert not linted.errors
    assert not linted.found
