"""The tools see the steps in the blocks of a flow, and errors say what a flow cannot do."""

from pathlib import Path

import pytest

from planc.cli.main import main
from planc.tools.diff.change import Verdict

from .diff.test_weaker_edits import verdicts

PLAN = """plan "Pages"

service app {
  python "app:main"
  ports  http 8000
}

cluster api {
  nodes 1 of app
}

client shop over http on port http {
  page(c) GET "/pages/{c}" returns json
  list(v) flow {
    let cursor = v
    repeat until cursor == none within 1s {
      let found = call page(cursor)
      for item in found.items {
        when item.kind == "gift" {
          expect item.price == 0
        } else {
          expect item.price >= 2
        }
      }
      set cursor = found.next
    }
    wait 10ms
  }
}

workload readers on api {
  client shop
}

scenario "the pages have prices" {
  run readers for 2s
}
"""


@pytest.fixture
def planc(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def run(verb, text):
        Path("app.py").write_text("async def main(node): ...")
        Path("a.plan").write_text(text)
        main([verb, "a.plan"])
        return " ".join("".join(capsys.readouterr()).split())

    return run


def test_the_formatter_indents_the_blocks(planc):
    planc("fmt", PLAN.replace("    ", " "))

    assert Path("a.plan").read_text() == PLAN


def test_explain_names_a_call_in_a_block(planc):
    assert "a flow of `page`" in planc("explain", PLAN)


def test_lint_sees_the_calls_and_checks_in_blocks(planc):
    assert "a.plan:" not in planc("lint", PLAN)


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("expect found.next == none", "`found`"),
        ("when v == 1 { let a = 1 } else { expect a == 1 }", "`a`"),
        ("when v == 1 { let cursor = 1 }", "update it with `set cursor = ...`"),
        ("set v = 1", "copy it with `let current = v`"),
        ("for i in 1..2 { set i = call page(i) }", "`i` cannot be set"),
        ("set other = 1", "write `let other = ...` earlier"),
        ("for i in 1s..2s { call page(i) }", "whole numbers"),
        ("crash n1", "concerns the whole scenario"),
        ("when v == 1 {\n crash n1\n }", "concerns the whole scenario"),
        ("together {\n call page(1)\n }", "one request at a time"),
        ("wait until cursor == 1 within 1s", "poll with `call OP(...) until"),
        ("repeat every 1s {\n call page(1)\n }", "no timeline"),
        ("call shop.page(1) on n1", "without a node"),
        ("call other.page(1)", "not of `other`"),
        ("if v == 1 {\n call page(1)\n }", "when v == 1"),
    ],
)
def test_an_error_gives_its_reason(planc, line, words):
    output = planc("check", PLAN.replace("wait 10ms", line))

    assert words in output
    assert output.count("error[") == 1, output


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ("price >= 2", "price >= 1", Verdict.WEAKER),
        ("expect item.price == 0", "", Verdict.WEAKER),
        ("within 1s", "within 9s", Verdict.WEAKER),
        ('"gift"', '"sample"', Verdict.DIFFERENT),
        ("found.items", "found.others", Verdict.DIFFERENT),
        ("found.next", "none", Verdict.DIFFERENT),
        ("10ms", "10ms\n when v == 1 { expect cursor == none }", Verdict.DIFFERENT),
        ("10ms", "10ms\n set cursor = call page(v) until cursor == 1 within 1s", Verdict.DIFFERENT),
    ],
)
def test_diff_ranks_an_edit_in_a_block(tmp_path, old, new, verdict):
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == {verdict}
