"""The compiler handles real plans in which one word or line is changed.

Random plans from the grammar rarely get past name resolution. A mutated real plan also exercises
the later checks.
"""

from __future__ import annotations

import ast
import random
import re
import tempfile
from functools import cache
from pathlib import Path

from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from planc.diagnostics import all_codes
from planc.diff import compare
from planc.emit.syntax_allowlist import require_allowed
from planc.pipeline import compile
from planc.pipeline.diff_snapshots import snapshot
from planc.pipeline.lint_driver import apply_fixes, lint_files

CASES = Path(__file__).parents[1] / "diff" / "cases"
WORDS = re.compile(
    r'"""(?:.|\n)*?"""|"(?:\\.|[^"\\])*"|[A-Za-z_][\w-]*|\d[\w./%]*|[^\s\w]', re.ASCII
)


@cache
def plans() -> list[Path]:
    return sorted(path for path in CASES.rglob("*.plan") if path.stat().st_size < 6000)


@cache
def lines() -> list[str]:
    return sorted({line for path in plans() for line in path.read_text("utf-8").splitlines()})


@cache
def words() -> dict[str, list[str]]:
    """Return the tokens of all plans, grouped by kind."""
    found: dict[str, set[str]] = {}
    for path in plans():
        for word in WORDS.findall(path.read_text("utf-8")):
            found.setdefault(kind(word), set()).add(word)
    return {name: sorted(of_kind) for name, of_kind in found.items()}


def kind(word: str) -> str:
    return "text" if word[0] == '"' else "number" if word[0].isdigit() else str(word.isidentifier())


def changed(rng: random.Random, text: str) -> str:
    """Delete a line, insert a line from another plan, or replace a word."""
    rows = text.split("\n")
    match rng.randrange(8):
        case 0:
            del rows[rng.randrange(len(rows))]
        case 1 | 2:
            rows.insert(rng.randrange(len(rows) + 1), rng.choice(lines()))
        case _:
            found = list(WORDS.finditer(text))
            old = rng.choice(found)
            same = [each.group() for each in found if kind(each.group()) == kind(old.group())]
            new = rng.choice(same if rng.random() < 0.5 else words()[kind(old.group())])
            return text[: old.start()] + new + text[old.end() :]
    return "\n".join(rows)


@settings(max_examples=40, deadline=None, suppress_health_check=list(HealthCheck))
@given(seed=st.integers(0, 2**32))
def test_a_mutated_plan_gives_a_module_or_diagnostics(seed: int) -> None:
    rng = random.Random(seed)
    path = rng.choice(plans())
    case = next(each for each in path.parents if each.parent.parent == CASES)
    text = changed(rng, path.read_text("utf-8"))
    name = path.relative_to(case).as_posix()
    with tempfile.TemporaryDirectory() as folder:
        for each in case.rglob("*.plan"):
            copy = Path(folder, each.relative_to(case))
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(each.read_bytes())
        Path(folder, name).write_text(text, "utf-8")
        result = compile([Path(folder, name)], root=folder, cache=False)
        lint_files(folder, [name])
        apply_fixes(folder, [name])
        now = snapshot(folder, [name])

    assert {each.code for each in result.diagnostics} <= set(all_codes())
    assert not compare(now, now).changes
    for plan in result.plans:
        if plan.text is not None:
            require_allowed(plan.text)
            ast.parse(plan.text)
