"""Edits that merge cleanly in a plan merge cleanly in its module, and give the right module."""

import subprocess
from itertools import combinations
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc import pipeline
from planc_vocabulary.source_marks import PlanCursor

PLAN = """plan "Merges" {
  owner "us"
}

service idle {
  python "idle:main"
  ports  http 8000
  env    A = "1"
  env    B = "1"
  env    C = "1"
}

client kv over http on port http {
  read(k) GET "/values/{k}" returns json.value
}

cluster one {
  nodes 1 of idle
}

workload w on one {
  client  kv
  clients 4
  rate    50/s
  keys    5 uniform
}

scenario "first" {
  timeout 50s

  wait 1s

  wait 1s
  # A comment between two statements.
  expect n1.running

  run w for 10s {
    at 1s crash n1 for 1s

    at 5s crash n1 for 2s
  }
}

scenario "{n} is small" {
  cases
    | n |
    | 1 |
    | 2 |
    | 3 |
  wait 1s
  expect n < 10
}
"""
COSMETIC = [
    ('plan "Merges"', '# A comment.\n\nplan "Merges"'),
    ("expect n < 10", 'expect n < 10  # A "remark".'),
    ("  wait 1s\n\n", "  # Why we wait.\n  wait   1s\n\n"),
]
EDITS = [
    *COSMETIC,
    ('"us"', '"them"'),
    ('A = "1"', 'A = "2"'),
    ('C = "1"', 'C = "2"'),
    ("nodes 1", "nodes 3"),
    ("clients 4", "clients 8"),
    ("5 uniform", "9 uniform"),
    ('"first"', '"the first"'),
    ("50s\n\n  wait 1s", "50s\n\n  wait 3s"),
    ("wait 1s\n  # A", "wait 2s\n  # A"),
    ("expect n1.running", "expect not n1.running"),
    ("n1 for 1s", "n1 for 3s"),
    ("at 1s crash", "at 1s restart"),
    ("at 5s crash", "at 5s pause"),
    ("for 2s\n  }\n", "for 2s\n  }\n  expect availability >= 50%\n"),
    ("expect n1.running", "expect n1.running\n  expect p99 latency < 1s"),
    ("| 1 |", "| 0 |"),
    ("| 3 |", "| 3 |\n    | 4 |"),
    ("n < 10\n}\n", 'n < 10\n}\n\nscenario "last" {\n  wait 1s\n}\n'),
    ('scenario "first"', 'scenario "new" {\n  wait 1s\n}\n\nscenario "first"'),
]


def module_of(root: Path, plan: str) -> str:
    (root / "a.plan").write_text(plan)
    (root / "idle.py").write_text("async def main(node): ...\n")
    result = pipeline.compile([root / "a.plan"], root=root, cache=False)
    assert result.plans[0].text, list(result.diagnostics)
    return result.plans[0].text


def merged(root: Path, ours: str, base: str, theirs: str) -> str | None:
    """Return the result of git's merge, or None for a conflict."""
    for name, text in (("ours", ours), ("base", base), ("theirs", theirs)):
        (root / name).write_text(text)
    command = ["git", "merge-file", "--stdout", "ours", "base", "theirs"]
    done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
    return None if done.returncode else done.stdout


@pytest.mark.parametrize(("old", "new"), COSMETIC)
def test_comments_and_alignment_do_not_change_the_module(
    tmp_path: Path, old: str, new: str
) -> None:
    assert old in PLAN
    assert module_of(tmp_path, PLAN.replace(old, new)) == module_of(tmp_path, PLAN)


@pytest.mark.process
def test_every_pair_of_edits_that_merges_in_the_plan_merges_in_the_module(tmp_path: Path) -> None:
    plans = {edit: PLAN.replace(*edit, 1) for edit in EDITS}
    assert PLAN not in plans.values()
    modules = {edit: module_of(tmp_path, plan) for edit, plan in plans.items()}
    base, clean, wrong = module_of(tmp_path, PLAN), 0, []
    for ours, theirs in combinations(EDITS, 2):
        if plan := merged(tmp_path, plans[ours], PLAN, plans[theirs]):
            clean += 1
            if merged(tmp_path, modules[ours], base, modules[theirs]) != module_of(tmp_path, plan):
                wrong.append((ours, theirs))
    assert wrong == []
    assert clean > 150


@given(st.data(), st.lists(st.sampled_from(["wait 1s", "wait  1s # x", '"#"', "}"]), min_size=1))
def test_marks_lead_back_to_their_lines_in_any_order(data: st.DataObject, lines: list[str]) -> None:
    numbers = data.draw(st.lists(st.integers(1, len(lines))))
    writer, reader = PlanCursor("\n".join(lines)), PlanCursor("\n".join(["# new", *lines]))

    assert [reader.line_of(writer.mark_for(each)) for each in numbers] == [n + 1 for n in numbers]
