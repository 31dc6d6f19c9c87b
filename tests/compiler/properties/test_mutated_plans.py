"""The compiler handles real plans in which one word or line is changed.

Random plans from the grammar rarely get past name resolution. A mutated real plan also exercises
the later checks.
"""

import ast
import random
import re
import tempfile
from functools import cache
from pathlib import Path

from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from tests.tools.diff.revisions import NAMES, SIDES, Files, revision, write

from planc.diagnostics import all_codes
from planc.emit.syntax_allowlist import require_allowed
from planc.pipeline import compile
from planc.pipeline.diff_snapshots import snapshot
from planc.pipeline.lint_driver import apply_fixes, lint_files
from planc.tools.diff import compare

WORDS = re.compile(
    r'"""(?:.|\n)*?"""|"(?:\\.|[^"\\])*"|[A-Za-z_][\w-]*|\d[\w./%]*|[^\s\w]', re.ASCII
)


@cache
def plans() -> list[tuple[Files, str]]:
    """Return each plan of the cases of `planc diff`, as the plans of its revision and its path."""
    revisions = [
        {path: text for path, text in revision(name, side).items() if path.endswith(".plan")}
        for name in NAMES
        for side in SIDES
    ]
    return [(files, path) for files in revisions for path in sorted(files)]


@cache
def lines() -> list[str]:
    return sorted({line for files, path in plans() for line in files[path].splitlines()})


@cache
def words() -> dict[str, list[str]]:
    """Return the tokens of all plans, grouped by kind."""
    found: dict[str, set[str]] = {}
    for files, path in plans():
        for word in WORDS.findall(files[path]):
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
    files, name = rng.choice(plans())
    with tempfile.TemporaryDirectory() as folder:
        write({**files, name: changed(rng, files[name])}, Path(folder))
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
