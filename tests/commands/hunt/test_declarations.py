"""Tests of `invariant` and `tolerates`, with which a plan tells a hunt what must hold, and when."""

from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from planc.tools.format import format_source

PLAN = """plan "p"

service s {
  python    "node:main"
  ports     http 8000
  tolerates delays, lose unsynced with 2 down
}

cluster pair {
  nodes 2 of s
}

let patience = 5s

scenario "s" {
  invariant eventually within patience (n1.running or n2.running)
  invariant expect count(nodes(pair)) == 2
}
"""


@pytest.fixture
def plan(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("plans/node.py").write_text("async def main(node): ...\n")
    Path("plans/a.plan").write_text(PLAN)
    return Path("plans/a.plan")


def test_declarations_are_formatted_shown_and_compared(plan: Path, planc: Planc) -> None:
    assert format_source(PLAN) == PLAN
    shown = " ".join(planc("explain", str(plan)).out.split())
    assert "with at most 2 down at once" in shown
    assert shown.count("(under all tolerated faults)") == 2

    Path("plans/b.plan").write_text(
        PLAN.replace("invariant expect", "expect").replace("delays, ", "")
    )
    changes = planc("diff", "plans/a.plan", "plans/b.plan").out
    assert "weaker" in changes
    assert "the invariant for hunts" in changes
    assert "`tolerates`" in changes


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("lose unsynced", "lose unsinced", "did you mean `lose unsynced`?"),
        ("with 2", "with 1.5", "must be a whole number"),
        ("delays", "crash, crash", "`tolerates` lists `crash` twice"),
        ("invariant expect", "invariant", "error"),
    ],
)
def test_mistakes_are_reported(plan: Path, planc: Planc, old: str, new: str, message: str) -> None:
    plan.write_text(PLAN.replace(old, new))
    done = planc("check")
    assert done.status != 0
    assert message in done.out + done.err


def test_the_keywords_remain_valid_names(plan: Path, planc: Planc) -> None:
    declared = "let tolerates = 1s\nlet down = 1s\nfault invariant(n) { pause n for down }\n"
    text = PLAN.replace("let patience", f"{declared}let patience")
    plan.write_text(
        text.replace("  invariant expect", "  invariant(n1)\n  wait tolerates\n  expect")
    )
    done = planc("check")
    assert done.status == 0, done.out + done.err
