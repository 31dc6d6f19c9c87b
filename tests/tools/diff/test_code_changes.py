"""Tests of changes in the Python code that plans refer to. The code is parsed and never run."""

from pathlib import Path

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Change, Verdict, compare

PLAN = """plan "A till"

use "shops/till.plan"

cluster shop {
  nodes 1 of till
}

workload buyers on shop {
  client  buying
  rate    10/s
}

scenario "the sum is right" {
  run buyers for 5s
  expect history is linearizable as python "sums:model"
}

scenario "the books are right" {
  run buyers for 5s
  expect python "books.audit:balanced"(history)
}
"""
LIBRARY = """library "The till"

service till {
  python "server:main"
  ports  http 80
  status python "probing:state"
}

client buying over python "calls:Buying" {
  read(k)
  write(k, v)
}
"""
FILES = {
    "plans/day.plan": PLAN,
    "plans/shops/till.plan": LIBRARY,
    "plans/shops/server.py": "from goods import (\n    prices,  # what things cost\n)\n",
    "plans/shops/goods/__init__.py": "",
    "plans/shops/goods/prices.py": "BREAD = 3\n",
    "plans/shops/probing.py": "import json\n\ndef state(node): return {}\n",
    "plans/shops/calls.py": "class Buying: pass\n",
    "plans/sums.py": "def model(state, operation): return state\n",
    "plans/books/audit.py": "from . import rules\ndef balanced(history): return rules.STRICT\n",
    "plans/books/rules.py": "STRICT = True\n",
    "plans/unrelated.py": "x = 1\n",
}


def written(root: Path, changed: dict[str, str]) -> str:
    for path, text in (FILES | changed).items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text, "utf-8")
    return str(root)


def changes(tmp_path: Path, changed: dict[str, str]) -> list[Change]:
    old, new = written(tmp_path / "old", {}), written(tmp_path / "new", changed)
    found = compare(*snapshots(old, new))
    assert not found.broken
    return list(found.changes)


@pytest.mark.parametrize(
    ("path", "text", "named", "scenarios"),
    [
        ("plans/sums.py", "def model(s, o): return None\n", "sums:model", 1),
        ("plans/shops/server.py", "raise SystemExit('never run')\n", "server", 2),
        ("plans/shops/goods/prices.py", "BREAD = 4\n", "server", 2),
        ("plans/shops/probing.py", "def state(node): return {'up': True}\n", "probing:state", 2),
        ("plans/shops/calls.py", "class Buying: retries = 9\n", "calls:Buying", 2),
        ("plans/books/rules.py", "STRICT = False\n", "books.audit:balanced", 1),
        ("plans/sums.py", "def model(:\n", "sums:model", 1),
    ],
)
def test_changed_python_is_different(
    tmp_path: Path, path: str, text: str, named: str, scenarios: int
) -> None:
    [change] = changes(tmp_path, {path: text})

    assert change.verdict is Verdict.DIFFERENT
    assert f" of `{named}` (" in change.subject
    assert change.subject.endswith(f"{path})")
    assert len(change.reaches) == scenarios


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("plans/unrelated.py", "x = 2\n"),
        ("plans/shops/goods/prices.py", "# Since the flood.\nBREAD=(3)\n"),
    ],
)
def test_reformatted_or_unused_python_is_not_a_change(tmp_path: Path, path: str, text: str) -> None:
    assert changes(tmp_path, {path: text}) == []


def test_a_script_in_a_command_is_compared(tmp_path: Path) -> None:
    command = LIBRARY.replace(
        'python "server:main"', 'command "python3 tools/serve.py {port.http}"'
    )
    both = {"plans/shops/till.plan": command, "plans/shops/tools/serve.py": "print(1)\n"}
    old = written(tmp_path / "old", both)
    new = written(tmp_path / "new", both | {"plans/shops/tools/serve.py": "print(2)\n"})

    [change] = compare(*snapshots(old, new)).changes
    assert change.subject == "the code of `tools/serve.py` (plans/shops/tools/serve.py)"
