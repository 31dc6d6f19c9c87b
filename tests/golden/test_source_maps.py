"""Tests that the runtime maps every generated statement and nested action to its plan line."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc_runtime.plan.sourcemap import module_map

CASES = Path(__file__).parent / "cases"
MODULES = sorted(CASES.glob("*/generated/**/*.py"))
COMMENT = re.compile(r"# (\S+\.plan)?:(\d+)(  # fmt: skip)?$")
ACTIONS = re.compile(r"crash|partition|skew|together|pick|repeat|fault|heal|pause|for_each|when")


def calls(tree: ast.Module) -> Iterator[ast.expr | ast.stmt]:
    """Yield the statements, and the nested actions that can have their own source mark."""
    for node in ast.walk(tree):
        if isinstance(
            node, ast.Expr | ast.Assign | ast.Return | ast.AsyncWith | ast.For | ast.If
        ) or (isinstance(node, ast.Call) and ACTIONS.fullmatch(getattr(node.func, "attr", ""))):
            yield node


def expected(lines: list[str], node: ast.expr | ast.stmt) -> tuple[str, int] | None:
    """Read the source mark of a node, which is on its first line."""
    match = COMMENT.search(lines[node.lineno - 1])
    return (match[1] or "", int(match[2])) if match else None


@pytest.mark.parametrize("module", MODULES, ids=lambda path: path.stem)
def test_every_line_is_found(module: Path) -> None:
    text = module.read_text("utf-8")
    found = module_map(str(module))
    checked = 0
    for node in calls(ast.parse(text)):
        wanted = expected(text.split("\n"), node)
        if wanted is not None:
            assert found.comment_for(node.lineno) == wanted, ast.unparse(node)[:80]
            checked += 1
    assert checked > 0


@pytest.mark.parametrize("module", MODULES, ids=lambda path: path.stem)
def test_no_mark_follows_a_closing_bracket_line(module: Path) -> None:
    lines = module.read_text("utf-8").splitlines()
    assert [line for line in lines if line.lstrip()[:1] in ")]}" and COMMENT.search(line)] == []
