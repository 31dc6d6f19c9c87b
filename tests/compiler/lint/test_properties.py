"""Property tests of the linter: it never crashes, never runs user code, and fixes safely."""

import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from tests.compiler.lint.test_cases import CASES, NAMES

from planc.config.coverage_catalogue_reader import rows_in
from planc.lint import Selection, all_rules
from planc.pipeline.diff_snapshots import snapshot
from planc.pipeline.lint_driver import apply_fixes, lint_files
from planc.tools.diff import Verdict, compare
from planc.tools.format import format_source
from support.lint_preamble import LIBRARY
from support.plans import plan_texts

QUICK = settings(max_examples=60, deadline=None, suppress_health_check=list(HealthCheck))
REPOSITORY = Path(__file__).parents[3]
FIXABLE = [name for name in NAMES if all_rules()[name].fixable]


@pytest.mark.nightly
@QUICK
@given(plan_texts())
def test_any_plan_is_linted(text: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "a.plan").write_text(text, "utf-8")
        linted = lint_files(folder, ["a.plan"])
        fixed_result = apply_fixes(folder, ["a.plan"])

    assert not {each.code for each in linted.found} - set(all_rules())
    assert len(fixed_result.errors) <= len(linted.errors)


@cache
def scenarios() -> list[str]:
    """Return the individual declarations of all cases, as building blocks for plans."""
    found = set()
    for name in NAMES:
        for which in ("bad", "good"):
            text = (CASES / name / f"{which}.plan").read_text("utf-8")
            found.update(_declarations(text))
    return sorted(found)


def _declarations(text: str) -> Iterator[str]:
    """Yield the declarations after the header that all cases share."""
    _, _, rest = text.partition("keys    20 uniform\n}\n")
    yield from (part.strip() for part in rest.split("\n\n") if part.startswith("scenario"))


@QUICK
@given(st.lists(st.integers(0, 10_000), min_size=1, max_size=6, unique=True))
def test_scenarios_of_different_cases_combined(picked: list[int]) -> None:
    """Each rule sees the cases of other rules. A fixed plan keeps its meaning and is clean."""
    head = (CASES / "any-is-all" / "bad.plan").read_text("utf-8").partition("\nscenario")[0]
    chosen = [scenarios()[number % len(scenarios())] for number in picked]
    text = head + "\n" + "\n\n".join(dict.fromkeys(chosen)) + "\n"
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        (root / "kv.plan").write_text(LIBRARY, "utf-8")
        (root / "a.plan").write_text(text, "utf-8")
        before = snapshot(folder, ["a.plan"])
        fixed_result = apply_fixes(folder, ["a.plan"])
        (root / "a.plan").write_text(fixed_result.texts.get("a.plan", text), "utf-8")
        again = apply_fixes(folder, ["a.plan"])
        after = snapshot(folder, ["a.plan"])

    assert not again.texts
    assert not [each for each in again.found if each.fix]
    changes = compare(before, after).changes
    assert {each.verdict for each in changes} <= {Verdict.NEUTRAL}, [c.text for c in changes]


@pytest.mark.parametrize("name", FIXABLE)
def test_a_fix_preserves_meaning_and_is_idempotent(name: str, tmp_path: Path) -> None:
    (tmp_path / "kv.plan").write_text(LIBRARY, "utf-8")
    (tmp_path / "a.plan").write_text((CASES / name / "bad.plan").read_text("utf-8"), "utf-8")
    root = str(tmp_path)
    before = snapshot(root, ["a.plan"])
    selection = None if all_rules()[name].is_default else Selection((name,))
    first = apply_fixes(root, ["a.plan"], selection)
    (tmp_path / "a.plan").write_text(first.texts["a.plan"], "utf-8")

    assert not apply_fixes(root, ["a.plan"], selection).texts
    assert not [each for each in first.found if each.fix]
    changes = compare(before, snapshot(root, ["a.plan"])).changes
    assert {each.verdict for each in changes} <= {Verdict.NEUTRAL}, [c.text for c in changes]


@pytest.mark.parametrize("name", NAMES)
def test_cases_are_formatted(name: str) -> None:
    text = (CASES / name / "bad.plan").read_text("utf-8")
    assert format_source(text) == text


def test_nothing_a_plan_names_is_imported_or_run(tmp_path: Path) -> None:
    mark = tmp_path / "was-run"
    (tmp_path / "evil.py").write_text(f"open({str(mark)!r}, 'w')\ndef f(*a): ...\n", "utf-8")
    (tmp_path / "a.plan").write_text(
        'plan "hostile"\n\nservice s {\n  python "evil:f"\n}\n\ncluster c {\n  nodes 1 of s\n}\n\n'
        f'scenario "x" {{\n  exec "touch {mark}" on c\n  python "evil:f"(1)\n}}\n',
        "utf-8",
    )
    linted = lint_files(str(tmp_path), ["a.plan"])

    assert not linted.errors
    assert not mark.exists()


@pytest.mark.parametrize(
    "text", ["def f(:", "\0", "#" * 2_000_000 + "\nimport random; random.random()"]
)
def test_python_that_cannot_be_read_is_left_alone(text: str, tmp_path: Path) -> None:
    (tmp_path / "odd.py").write_text(text, "utf-8")
    (tmp_path / "a.plan").write_text('plan "odd"\n\nscenario "x" {\n  python "odd:f"(1)\n}\n')
    linted = lint_files(str(tmp_path), ["a.plan"])

    assert not linted.errors
    assert not linted.found


@pytest.mark.nightly
@pytest.mark.process
def test_our_own_plans_have_nothing_to_report() -> None:
    plans = [path.relative_to(REPOSITORY).as_posix()
             for path in sorted((REPOSITORY / "plans").rglob("*.plan"))]  # fmt: skip
    rows = rows_in((REPOSITORY / "plans/catalogue.yaml").read_text())
    linted = lint_files(str(REPOSITORY), plans, catalogue=rows)

    assert not linted.errors
    assert [f"{each.span.path}:{each.span.line} {each.code}" for each in linted.found] == []
