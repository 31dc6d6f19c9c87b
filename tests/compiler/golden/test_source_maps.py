"""Tests that the runtime maps every generated statement and nested action to its plan line."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import pytest

from planc import pipeline
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import locate, module_map

CASES = Path(__file__).parent / "cases"
MODULES = sorted(CASES.glob("*/generated/**/*.py"))
COMMENT = re.compile(r" *# :(\d+)(?:-\d+)?")
ACTIONS = re.compile(r"crash|partition|skew|together|pick|repeat|fault|heal|pause|do_for|when")


def calls(tree: ast.Module) -> Iterator[ast.expr | ast.stmt]:
    """Yield the statements, and the nested actions that can have their own source mark."""
    for node in ast.walk(tree):
        if isinstance(
            node, ast.Expr | ast.Assign | ast.Return | ast.AsyncWith | ast.For | ast.If
        ) or (isinstance(node, ast.Call) and ACTIONS.fullmatch(getattr(node.func, "attr", ""))):
            yield node


@pytest.mark.parametrize("module", MODULES, ids=lambda path: path.stem)
def test_every_line_is_found(module: Path) -> None:
    """The quotes must lead to the lines whose numbers the emitter wrote in their place."""
    case = CASES / module.relative_to(CASES).parts[0]
    with mock.patch("planc.pipeline.build.quote_lines", lambda text, plan: text):
        modules = pipeline.compile(root=case, cache=False).modules
    [numbered] = (each.text for each in modules if case / each.output == module)
    lines, found = numbered.split("\n"), module_map(str(module))
    checked = 0
    for node in calls(ast.parse(numbered)):
        if match := COMMENT.fullmatch(lines[node.lineno - 2]):
            mark = found.section_at(node.lineno).comment_for(node.lineno)
            assert mark == ("", int(match[1])), ast.unparse(node)[:80]
            checked += 1
    assert checked > 0
    assert not found.unresolved


def test_the_line_of_a_scenario_is_that_of_the_map() -> None:
    for module in MODULES:
        found = module_map(str(module))
        for number, line in enumerate(module.read_text("utf-8").split("\n"), 1):
            if line.startswith("@") and (mark := found.section_at(number).comment_for(number)):
                assert locate(SourceLocation(str(module), number), found.source).number == mark[1]


def test_only_the_section_of_a_line_is_parsed() -> None:
    module = max(MODULES, key=lambda each: len(module_map(str(each)).starts))
    module_map.cache_clear()
    _, first, second, *others = module_map(str(module)).starts
    with mock.patch("ast.parse", wraps=ast.parse) as parse:
        for line in (first, second, *others, second - 3):
            locate(SourceLocation(str(module), line))
    (only,) = parse.call_args_list
    assert only.args[0].count("@planc.scenario(") == 1
