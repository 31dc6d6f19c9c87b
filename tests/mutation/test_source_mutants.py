"""planc mutate --source: small mistakes in a service's code, and who notices them."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.mutation.source import covered_lines
from planc.mutation.source.mutant_result import classify_run
from planc.mutation.source.operators import generate_mutants, sample_mutants
from planc.mutation.source.project_copies import ProjectCopies, is_inside_copy
from planc.project.project import Compiled, CompiledPlan
from planc.runner.result import RunProgress, RunResult
from planc_runtime.results.progress import ScenarioResult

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


def test_mistakes_that_people_make() -> None:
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


def test_a_change_leaves_everything_else_as_it_is() -> None:
    source = SOURCE.encode()
    for change in generate_mutants("a.py", source, EVERY):
        now = change.applied(source).decode().splitlines()
        differ = [n for n, pair in enumerate(zip(SOURCE.splitlines(), now, strict=True), 1)
                  if pair[0] != pair[1]]  # fmt: skip
        assert differ == [change.line]
        compile("\n".join(now), "a.py", "exec")


def test_only_lines_that_ran() -> None:
    assert {each.line for each in generate_mutants("a.py", SOURCE.encode(), {9})} == {9}
    assert generate_mutants("a.py", b"def (", EVERY) == []


def test_few_are_spread_over_the_lines() -> None:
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
def test_a_file_keeps_its_encoding_and_the_change_its_place(text: str, encoding: str) -> None:
    source = text.encode(encoding)
    [change] = generate_mutants("a.py", source, EVERY)
    assert change.applied(source) == text.replace(", 1)", ", 2)").encode(encoding)
    assert change.after == 'x = f("größer", 2)'


def test_a_statement_of_several_lines_ran_where_its_first_did() -> None:
    [change] = generate_mutants("a.py", b"x = f(\n    a < b,\n)\n", {1})
    assert (change.line, change.after) == (2, "a <= b,")


def test_what_only_tells_is_left_alone_and_a_log_of_entries_is_not() -> None:
    source = b"self._logger.info('%d', n + 1)\nLOG.debug(1)\nlog.append(entry)\n"
    assert [each.line for each in generate_mutants("a.py", source, EVERY)] == [3]


def test_every_change_is_a_program() -> None:
    source = b"def f(x):\n    if[x]:\n        return[x]\n    return-x\n"
    found = generate_mutants("a.py", source, EVERY)
    assert len(found) == 3
    for change in found:
        assert b"returnNone" not in change.applied(source)
        compile(change.applied(source), "a.py", "exec")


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


def test_a_copy_has_all_that_runs_need_and_knows_what_is_not_its_own(copies: ProjectCopies) -> None:
    with copies.lent() as copy:
        names = ("near.py", "far.py", "env/lib/other.py")
        assert all((copy / name).is_file() for name in names)
        assert [name for name in names if is_inside_copy(copy / name, copy)] == ["near.py"]


def test_no_two_versions_of_a_file_look_alike_to_python(copies: ProjectCopies) -> None:
    [change] = generate_mutants("src/shop/app.py", b"x = a + b\n", EVERY)
    seconds = set()
    for _ in range(2):
        with copies.changed(change) as copy:
            seconds.add(int((copy / change.path).stat().st_mtime))
        seconds.add(int((copy / change.path).stat().st_mtime))
    assert len(seconds) == 4


def test_what_is_installed_from_the_project_is_found_in_the_copy(
    copies: ProjectCopies, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        sys, "path", ["", *(str(tmp_path / "shop" / at) for at in ("src", "env/lib"))]
    )
    with copies.lent() as copy:
        assert copies.python_path(copy, ["src/shop/app.py"]) == [str(copy / "src")]


@pytest.mark.parametrize(
    ("verdicts", "status", "interrupted", "told"),
    [
        (["passed"], 0, False, "not noticed"),
        (["inconclusive", "failed"], 1, False, "failed"),
        (["error"], 1, False, "error"),
        (["error"], 2, True, "endless"),
        (["inconclusive"], 1, False, "can't tell"),
        (["skipped"], 0, False, "can't tell"),
        (["passed"], -9, False, "can't tell"),
        ([], 2, False, "can't tell"),
    ],
)
def test_only_a_scenario_notices(
    verdicts: list[str], status: int, interrupted: bool, told: str
) -> None:
    [change] = generate_mutants("a.py", b"x = 1", EVERY)
    outcomes = [ScenarioResult("", "", "a", "p:1", each, "", 0.0, "", "") for each in verdicts]
    ended = RunResult(status, RunProgress(outcomes=outcomes), 0.0, interrupted)
    assert classify_run(change, ended).verdict == told


def test_a_check_of_the_plan_is_no_code_of_the_service(planc: Planc, project: Path) -> None:
    assert planc("init", "shop").status == 0
    shop = project / "shop"
    (shop / "plans/checks.py").write_text("import register\ndef fine(): ...\n")
    (shop / "plans/first.plan").write_text(
        PLAN.replace("  expect history is linearizable", '  python "checks:fine"()')
    )
    plan = CompiledPlan("first", "", "plans/first.plan", Path(), (), ())
    assert covered_lines.helper_files(Compiled((plan,)), shop) == {"plans/checks.py"}


@pytest.mark.usefixtures("project")
def test_what_no_scenario_notices_is_told(planc: Planc, project: Path) -> None:
    assert planc("init", "shop").status == 0
    shop = project / "shop"
    (shop / "plans/first.plan").write_text(PLAN)
    service = shop / "plans/systems/register.py"
    before = service.read_text()

    done = planc("mutate", "shop/plans", "--source", "--most", "2", "-n", "1")
    assert done.status == 0, done
    assert "of 2 changes of the code were noticed" in done.out
    told = json.loads((shop / "reports/mutate/source.json").read_text())
    assert [each["path"] for each in told] == ["plans/systems/register.py"] * 2
    assert service.read_text() == before
