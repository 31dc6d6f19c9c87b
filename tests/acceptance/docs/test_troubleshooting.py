"""Tests that the troubleshooting page and the messages in the source agree."""

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[3]
_JUDGING = ("engine", "faults", "checkers", "detection_power", "history", "plan")
_ON_THE_ENGINE = ("hunt", "live", "races", "suites")
PACKAGES = [
    *(ROOT / "runtime" / "planc_runtime" / name for name in (*_JUDGING, *_ON_THE_ENGINE)),
    ROOT / "compiler" / "planc" / "execution" / "gates",
]
FILES = [
    ROOT / "runtime" / "planc_runtime" / "errors.py",
    ROOT / "runtime" / "planc_runtime" / "clients" / "flows" / "flow_steps.py",
    ROOT / "runtime" / "planc_runtime" / "backends" / "kubernetes" / "release_node.py",
    ROOT / "runtime" / "planc_runtime" / "backends" / "sim" / "halt_errors.py",
]
GAP = "…"
"""The mark for a variable part of a message, on the page and in a string of the source."""
_CONSTRUCTORS = {"inconclusive", "Inconclusive", "no_measurement"}
_MIN_WORDS = 4
"""Shorter strings are names and units, or only frame another message."""
_REMEDY = re.compile(r"[:;.] (?:lengthen|make|move|put|use|wait) ")
"""The start of a message's own advice. The page leaves such a message out."""


@cache
def modules() -> list[ast.Module]:
    files = [*FILES, *(file for package in PACKAGES for file in package.rglob("*.py"))]
    return [ast.parse(file.read_text("utf-8")) for file in files]


def strings(node: ast.AST) -> Iterator[str]:
    """Yield the string literals below a node, except docstrings."""
    pending = [node]
    while pending:
        match each := pending.pop():
            case ast.Expr(value=ast.Constant()):
                pass
            case ast.Constant(value=str(text)):
                yield text
            case ast.JoinedStr(values=parts):
                yield "".join(str(p.value) if isinstance(p, ast.Constant) else GAP for p in parts)
            case _:
                pending += ast.iter_child_nodes(each)


def quoted_messages() -> list[str]:
    page = (ROOT / "docs" / "troubleshooting.md").read_text("utf-8")
    cells = re.findall(r"^\| (`.*?`) \| ", page, re.MULTILINE)
    return [a or b for cell in cells for a, b in re.findall(r"`` (.+?) ``|`([^`]+)`", cell)]


def literal_reasons() -> Iterator[str]:
    """Yield the reasons that are written directly in the construction of an inconclusive result."""
    for node in (node for module in modules() for node in ast.walk(module)):
        if isinstance(node, ast.Call) and (
            getattr(node.func, "id", "") in _CONSTRUCTORS
            or any(getattr(each, "attr", "") == "INCONCLUSIVE" for each in node.args)
        ):
            for text in (text for each in node.args for text in strings(each)):
                if len(re.findall(r"[a-z]+", text)) >= _MIN_WORDS:
                    yield text


def test_every_quoted_message_is_in_the_source() -> None:
    source = "\n".join(text for module in modules() for text in strings(module))
    messages = quoted_messages()

    assert len(messages) > 100
    assert [message for message in messages if message not in source] == []


def test_every_literal_reason_for_inconclusive_has_a_remedy() -> None:
    specific = [each for each in quoted_messages() if len(re.findall(r"[a-z]+", each)) >= 3]
    reasons = set(literal_reasons())

    assert len(reasons) > 50
    bare = [each for each in sorted(reasons) if not _REMEDY.search(each)]
    assert [each for each in bare if not any(m in each for m in specific)] == []
