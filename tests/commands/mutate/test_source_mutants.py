"""Tests of `planc mutate --source`: mutation operators, project copies and verdicts."""

import json
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.execution.runner.result import RunProgress, RunResult
from planc.mutate.source import covered_lines
from planc.mutate.source.mutant_result import MutantVerdict, classify_run
from planc.mutate.source.operators import generate_mutants, sample_mutants
from planc.mutate.source.project_copies import ProjectCopies, is_inside_copy
from planc.project.project import Compiled, CompiledPlan
from planc_runtime.results.progress_messages import ScenarioResult

Planc = Callable[..., Any]

SOURCE = '''"""A store."""
import os

LIMIT = 3

def write(data, file):
    if len(data) <= LIMIT and file:
        file.write("größer" + data)
        os.fsync(file)
        print(data)
    return data + 1
'''
EVERY = range(1, 100)

PLAN = """plan "A register"

use "systems/register.plan"

cluster registers { nodes 1 of register }

workload traffic on registers {
  client kv
  rate   50/s
  mix    read 50%, write 50%
  keys   2 uniform
}

scenario "reads see the latest write" {
  run traffic for 2s
  expect history is linearizable
  expect availability >= 99%
}
"""


def test_mutation_operators() -> None:
    found = {(each.line, each.after) for each in generate_mutants("a.py", SOURCE.encode(), EVERY)}
    assert found == {
        (4, "LIMIT = 4"),
        (7, "if len(data) < LIMIT and file:"),
        (7, "if len(data) <= LIMIT or file:"),
        (7, "if not (len(data) <= LIMIT and file):"),
        (8, "pass"),
        (9, "pass"),
        (11, "return data - 1"),
        (11, "return data + 2"),
        (11, "return None"),
    }


def test_a_mutant_changes_exactly_one_line() -> None:
    source = SOURCE.encode()
    for mutant in generate_mutants("a.py", source, EVERY):
        now = mutant.apply(source).decode().splitlines()
        differ = [n for n, pair in enumerate(zip(SOURCE.splitlines(), now, strict=True), 1)
                  if pair[0] != pair[1]]  # fmt: skip
        assert differ == [mutant.line]
        compile("\n".join(now), "a.py", "exec")


def test_only_executed_lines_are_mutated() -> None:
    assert {each.line for each in generate_mutants("a.py", SOURCE.encode(), {9})} == {9}
    assert generate_mutants("a.py", b"def (", EVERY) == []


def test_a_sample_is_spread_over_the_lines() -> None:
    found = generate_mutants("a.py", SOURCE.encode(), EVERY)
    chosen = sample_mutants(found, 5, seed=1)
    assert len({each.line for each in chosen}) == 5
    assert chosen == sample_mutants(found, 5, seed=1)
    assert len(sample_mutants(found, 50, seed=1)) == len(found)


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        ('# coding: latin-1\r\nx = f("größer", 1)\r\n', "latin-1"),
        ('x = f("größer", 1)\n', "utf-8-sig"),
    ],
)
def test_a_mutant_preserves_the_file_encoding(text: str, encoding: str) -> None:
    source = text.encode(encoding)
    [mutant] = generate_mutants("a.py", source, EVERY)
    assert mutant.apply(source) == text.replace(", 1)", ", 2)").encode(encoding)
    assert mutant.after == 'x = f("größer", 2)'


def test_a_multi_line_statement_is_covered_by_its_first_line() -> None:
    [mutant] = generate_mutants("a.py", b"x = f(\n    a < b,\n)\n", {1})
    assert (mutant.line, mutant.after) == (2, "a <= b,")


def test_logging_is_not_mutated_but_a_replicated_log_is() -> None:
    source = b"self._logger.info('%d', n + 1)\nLOG.debug(1)\nlog.append(entry)\n"
    assert [each.line for each in generate_mutants("a.py", source, EVERY)] == [3]


def test_every_mutant_compiles() -> None:
    source = b"def f(x):\n    if[x]:\n        return[x]\n    return-x\n"
    found = generate_mutants("a.py", source, EVERY)
    assert len(found) == 3
    for mutant in found:
        assert b"returnNone" not in mutant.apply(source)
        compile(mutant.apply(source), "a.py", "exec")


@pytest.fixture
def copies(tmp_path: Path) -> ProjectCopies:
    root = tmp_path / "shop"
    for name in ("src/shop/app.py", "env/pyvenv.cfg", "env/lib/other.py", "../outside.py"):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text("x = a + b\n")
    (root / "near.py").symlink_to(root / "src/shop/app.py")
    (root / "far.py").symlink_to("../outside.py")
    os.mkfifo(root / "pipe")
    (tmp_path / "scratch").mkdir()
    return ProjectCopies(root, tmp_path / "scratch", root / "reports")


def test_a_copy_is_complete_and_distinguishes_linked_files(copies: ProjectCopies) -> None:
    with copies.lend() as copy:
        names = ("near.py", "far.py", "env/lib/other.py")
        assert all((copy / name).is_file() for name in names)
        assert [name for name in names if is_inside_copy(copy / name, copy)] == ["near.py"]


def test_each_file_version_gets_a_new_mtime(copies: ProjectCopies) -> None:
    [mutant] = generate_mutants("src/shop/app.py", b"x = a + b\n", EVERY)
    seconds = set()
    for _ in range(2):
        with copies.lend_mutated(mutant) as copy:
            seconds.add(int((copy / mutant.path).stat().st_mtime))
        seconds.add(int((copy / mutant.path).stat().st_mtime))
    assert len(seconds) == 4


def test_editable_installs_resolve_to_the_copy(
    copies: ProjectCopies, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        sys, "path", ["", *(str(tmp_path / "shop" / at) for at in ("src", "env/lib"))]
    )
    with copies.lend() as copy:
        assert copies.python_path(copy, ["src/shop/app.py"]) == [str(copy / "src")]


@pytest.mark.parametrize(
    ("verdicts", "status", "interrupted", "expected"),
    [
        (["passed"], 0, False, "not noticed"),
        (["inconclusive", "failed"], 1, False, "failed"),
        (["error"], 1, False, "error"),
        (["error"], 2, True, "endless"),
        (["inconclusive"], 1, False, MutantVerdict.INCONCLUSIVE),
        (["skipped"], 0, False, MutantVerdict.INCONCLUSIVE),
        (["passed"], -9, False, MutantVerdict.INCONCLUSIVE),
        ([], 2, False, MutantVerdict.INCONCLUSIVE),
    ],
)
def test_only_a_scenario_verdict_or_a_timeout_kills_a_mutant(
    verdicts: list[str], status: int, interrupted: bool, expected: str
) -> None:
    [mutant] = generate_mutants("a.py", b"x = 1", EVERY)
    outcomes = [ScenarioResult("", "", "a", "p:1", each, "", 0.0, "", "") for each in verdicts]
    ended = RunResult(status, RunProgress(outcomes=outcomes), 0.0, interrupted)
    assert classify_run(mutant, ended).verdict == expected


def test_the_checks_of_a_plan_are_not_mutated(planc: Planc, project: Path) -> None:
    assert planc("init", "shop").status == 0
    shop = project / "shop"
    (shop / "plans/checks.py").write_text("import register\ndef fine(): ...\n")
    (shop / "plans/first.plan").write_text(
        PLAN.replace("  expect history is linearizable", '  python "checks:fine"()')
    )
    plan = CompiledPlan("first", "", "plans/first.plan", Path(), (), ())
    assert covered_lines.helper_files(Compiled((plan,)), shop) == {"plans/checks.py"}


@pytest.mark.nightly
@pytest.mark.process
@pytest.mark.usefixtures("project")
def test_mutants_are_run_and_reported(planc: Planc, project: Path) -> None:
    assert planc("init", "shop").status == 0
    shop = project / "shop"
    (shop / "plans/first.plan").write_text(PLAN)
    service = shop / "plans/systems/register.py"
    before = service.read_text()

    done = planc("mutate", "shop/plans", "--source", "--most", "2", "-n", "1")
    assert done.status == 0, done
    assert "of 2 mutants were killed" in done.out
    rows = json.loads((shop / "reports/mutate/source.json").read_text())
    assert [each["path"] for each in rows] == ["plans/systems/register.py"] * 2
    assert service.read_text() == before
