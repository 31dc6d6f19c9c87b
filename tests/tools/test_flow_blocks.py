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
        ("set v = 1", "such as `let current = v`"),
        ("for i in 1..2 { set i = call page(i) }", "`set` cannot change it"),
        ("set other = 1", "define it first with `let other = ...`"),
        ("for i in 1s..2s { call page(i) }", "whole numbers"),
        ("crash n1", "concerns the whole scenario"),
        ("when v == 1 {\n crash n1\n }", "concerns the whole scenario"),
        ("together {\n call page(1)\n }", "one request at a time"),
        ("wait until cursor == 1 within 1s", "watch a call"),
        ("call page(1) timeout 1s", "as its client declares it"),
        ("always call page(1)", "no timeline"),
        ("expect p99 latency < 1s", "covers a whole run"),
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
        ("wait 10ms", "within 1s { wait 10ms }", Verdict.STRONGER),
        ('"gift"', '"sample"', Verdict.DIFFERENT),
        ("found.items", "found.others", Verdict.DIFFERENT),
        ("found.next", "none", Verdict.DIFFERENT),
        ("10ms", "10ms\n when v == 1 { expect cursor == none }", Verdict.DIFFERENT),
        ("10ms", "10ms\n set cursor = call page(v) until cursor == 1 within 1s", Verdict.DIFFERENT),
    ],
)
def test_diff_ranks_an_edit_in_a_block(tmp_path, old, new, verdict):
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == {verdict}


BLOCK = "within 5s {\n call shop.page(1)\n wait 1s\n }"
POLL = "let found = call shop.page(1) until json.size >= 2 within 5s"
CHECK = "eventually within 5s call shop.page(1) has json.size >= 2"


@pytest.mark.parametrize("place", ["wait 10ms", "run readers for 2s"], ids=["flow", "scenario"])
@pytest.mark.parametrize(
    ("old", "new"),
    [
        (BLOCK, BLOCK.replace("5s", "9s")),
        (BLOCK, "call shop.page(1)\n wait 1s"),
        (POLL, POLL.replace("5s", "9s")),
        (POLL, POLL.replace(">= 2", ">= 1")),
        (POLL, "let found = call shop.page(1)"),
        (CHECK, CHECK.replace("5s", "9s")),
        (CHECK, CHECK.replace(">= 2", ">= 1")),
        ("stays for 5s call shop.page(1)", "stays for 1s call shop.page(1)"),
    ],
)
def test_a_looser_deadline_or_condition_is_weaker(tmp_path, place, old, new):
    plans = (PLAN.replace(place, f"{place}\n {each}") for each in (old, new))

    assert verdicts(tmp_path, *plans) == {Verdict.WEAKER}


@pytest.mark.parametrize(
    ("lines", "shown"),
    [
        ("isolate n1; wait 20s; heal; wait 5s", "0s to 20s isolate n1"),
        ("isolate n1; wait 20s; heal n1; wait 5s", "0s to 20s isolate n1"),
        ("isolate n1; wait 20s", "0s to 20s isolate n1"),
        ("crash n1 for good; wait 20s", "0s to 20s crash n1"),
        ("crash n1; wait 3s; resume n1; wait 4s; start n1; wait 5s", "0s to 7s crash n1"),
        ("heal; pause n1; wait 7s; resume n1; wait 5s", "0s to 7s pause n1"),
        ("over 30s { at 9s heal; at 1s isolate n1 for 20s }", "1s to 9s isolate n1"),
        ('within 60s { wait 3s }; mark "a"', "0s to 1min within 60s"),
    ],
)
def test_show_draws_a_line_until_it_ends(planc, lines, shown):
    plan = PLAN.replace("run readers for 2s", lines.replace("; ", "\n") + "\n expect n1.running")

    assert shown in planc("show", plan)
