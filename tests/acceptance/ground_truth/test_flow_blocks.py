"""Verdicts on flows with branches, loops and variables, in calls, in loads and after faults."""

import pytest

from .families.plans import plan
from .runner import run_plan, verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """place(v) POST "/place" json { value: v }
  page(cursor) GET "/page/{cursor}" returns json.value
  buy(v) flow {
    %s
  }"""
PAGES = """call place(v)
    let seen = []
    let cursor = v
    repeat until cursor == none within 1s {
      let found = call page(cursor)
      set seen = seen + found.lines
      set cursor = found.next
      wait 100ms
    }
    expect seen == [1, 2, 3]"""
ROUNDS = """for round in 1..2 {
      let order = "{v}-{round}"
      call place(order)
      wait 200ms
      let found = call page(order)
      expect found.lines == [1]
    }"""
NO_WORK = """when v == none { call place(v) }
    let found = call page(v)
    expect found.lines == []"""
FIRST = "call place(v)\n let found = call page(v)\n"
COUNTS = f"""{FIRST} let total = 0
    for i in 1..3 {{
      repeat i times {{ set total = total + i }}
    }}
    repeat 2 times {{ set found = call page(found.next) }}
    expect total == 14 and found.lines == [3]"""
UNTAKEN = FIRST + "when found.next == none { expect found.lines == [] }"
EMPTY_LOOP = """let found = call page(v)
    for line in found.lines { expect line > 0 }
    expect found.next == none"""
IDLE = FIRST + "repeat until found.next == none within 50ms { let copy = found }"
ENDED_NAME = """when v != none { let code = 0 }
    call page(v) until code == 200 within 1s"""
NAMED = """call place(v)
    wait 1s
    let found = call page(v) until code == 200 within 2s
    let line = found.lines[0]
    expect line == 1"""
RESPONSE = """call place(v)
    let early = call page(v)
    %s
    wait 200ms
    let found = call page(v)
    expect %s.text != "" and found.lines == [1]
    call place(v)"""
COPIED = RESPONSE % ("let copy = early", "first([copy])")
IN_PLAIN_FLOW = RESPONSE % ("", "first([early])")
CALL = "call api.buy(7)\n expect ready(store)"
RUN = "run traffic for 1s"
CRASH = "run traffic for 3s { at 1050ms crash n1 for 500ms }"

CASES = {
    "all pages": (PAGES, "healthy", RUN, "passed", "true in 10 completed"),
    "a skipped page": (PAGES, "skips", RUN, "failed", "[1, 3]"),
    "a skipped page in a call": (PAGES, "skips", CALL, "failed", "[1, 3]"),
    "endless pages": (PAGES, "endless", RUN, "failed", "did not hold within 1 s"),
    "a crash loses only cursors": (PAGES, "healthy", CRASH, "passed", "stopped before it"),
    "a crash loses the orders": (PAGES, "forgets", CRASH, "failed", "whose work was accepted"),
    "a round is resumed": (ROUNDS, "healthy", CRASH, "passed", "true each time"),
    "a round has lost its order": (ROUNDS, "forgets", CRASH, "failed", "whose work was accepted"),
    "a skipped write is no work": (NO_WORK, "forgets", CRASH, "passed", "stopped before it"),
    "a name for a lost value": (NAMED, "forgets", CRASH, "failed", "false in"),
    "a name for a kept value": (NAMED, "healthy", CRASH, "passed", "true in"),
    "a copy keeps its response": (COPIED, "healthy", CRASH, "passed", "stopped before it"),
    "a response and a lost value": (COPIED, "forgets", CRASH, "failed", "was accepted"),
    "a response without a let": (IN_PLAIN_FLOW, "healthy", CRASH, "passed", "stopped before it"),
    "nested loops count": (COUNTS, "healthy", RUN, "passed", "true in 10 completed"),
    "a round without a request": (IDLE, "healthy", CALL, "failed", "did not hold within 0.05 s"),
    "a name ends with its block": (ENDED_NAME, "healthy", CALL, "passed", ""),
    "nothing is checked": (UNTAKEN, "healthy", RUN, "inconclusive", "reached by 0 of 10"),
    "only one branch runs": (
        UNTAKEN + " else { expect found.lines == [1] }", "healthy", RUN, "passed", "by 0 of 10"
    ),
    "a loop never runs": (EMPTY_LOOP, "healthy", RUN, "inconclusive", "reached by 0 of 10"),
    "a condition has no value": (
        FIRST + "when found.size > 1 { wait 1ms }", "healthy", CALL, "failed", "cannot read"
    ),
    "a list is no condition": (
        FIRST + "when found.lines { wait 1ms }", "healthy", CALL, "failed", "a list"
    ),
    "unlike types": (FIRST + "expect found.next != 1", "healthy", RUN, "failed", "a string"),
    "a loop over no list": (
        FIRST + "for each in found.lines[0] { wait 1ms }", "healthy", CALL, "failed", "a list"
    ),
}  # fmt: skip


def plan_with(steps, body):
    return plan("pages", CLIENT % steps, "clients 20\n rate 10/s\n mix buy 100%", body)


@pytest.mark.parametrize("case", CASES)
def test_the_verdict_and_its_reason(tmp_path, case):
    steps, behaviour, body, verdict, words = CASES[case]

    found, reason = verdict_and_reason(tmp_path, plan_with(steps, body), behaviour)

    assert found == verdict, reason
    assert words in reason


def test_equal_conditions_in_two_branches_have_their_own_verdicts(tmp_path):
    steps = """when text(v) != "3" {
      set found = call page(found.next)
      expect found.lines == [2]
    } else {
      expect found.lines == [2]
    }"""
    text = plan_with(FIRST + steps, RUN)

    run = run_plan(tmp_path, text.replace("$behaviour", "healthy").replace("$expectations", ""))

    assert [each.result for each in run.summary.expectations] == ["passed", "failed"]
