"""Every clause matters: two runs that differ only in a clause or an option do different things.

CI runs every row on `sim`, and a fixed sample on the real backends. For all rows on those:

    pytest tests/acceptance/ground_truth/test_clauses.py -m nightly
"""

import contextlib
import io
import os
import runpy
import shutil
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from tests.support.docker import require_engine, server_image

from planc.cli.main import main
from planc.cli.run_options import run_parser
from planc.cli.verbs import run as verb
from planc.execution.runner.executor import Executor
from planc.execution.runner.purposes import TEST
from planc_runtime.engine.options import Options, Test
from planc_runtime.results.summary import ScenarioSummary
from support.unforked import run_scenario

from .clauses.options import ELSEWHERE, OPTIONS, PLAN, SETTINGS, Observed, observe
from .clauses.table import FOLDER, Row, clauses_of_grammar, rows

pytestmark = pytest.mark.process

ROWS = rows()
GROUPS = list(dict.fromkeys(row.group for row in ROWS))
SLOW = {"grpc", "web", "clients", "expectations", "faults", "lifecycle", "services", "statements"}
SAMPLE = ("setting_command", "exec_call", "isolate")
NO_CLAUSES = {
    # Structure, which has no meaning of its own.
    *("file", "broken", "block", "arguments", "parameters", "field", "atom"),
    *("name", "soft_name", "dotted", "plain", "ids", "id", "operation_word", "variable_word"),
    *("status_word", "replies", "mark_name", "further_target"),
    # Expressions, whose values tests/runtime/plan/test_expr.py checks.
    *("number", "quantity", "text", "true", "false", "none", "list", "record", "interpolation"),
    *("conditional", "binary", "unary", "range_of", "spread", "attribute", "index", "peers"),
    *("function_call", "function_call_by", "quantifier_call", "named_argument", "key", "slice"),
    *("comparisons", "trailing_conditional", "tuple_of", "comprehension", "list_comprehension"),
    *("loop", "unpacking", "pattern_part", "set_literal", "set_comprehension"),
    *("merged_record", "bare_tuple", "starred"),
    # Positions of expressions; tests/acceptance/meaning/slots checks them.
    *("step_inside", "field_step", "operation_name", "count_group"),
    # For `planc lint` and `planc diff` only; tests/compiler/lint/test_command.py checks it.
    "allow",
    # For `planc hunt` only; tests/commands/hunt/test_declarations.py checks them.
    *("invariant", "tolerates", "fault_name"),
    # It runs before the scenarios; tests/runtime/lifecycle/test_own_programs.py checks it.
    "setting_build_command",
    # It acts before the scenario; tests/runtime/lifecycle/test_joining.py checks it.
    "setting_start_one_by_one",
    # They matter only to later runs; tests/runtime/lifecycle/test_prepared_setups.py checks it.
    *("setting_setup_once", "setting_setup_always"),
    # They need a service with a database; tests/commands/hunt/test_overlaps.py checks them.
    *("explore_together", "known_harm"),
    # So do these; tests/acceptance/races/test_outside_view.py checks them.
    *("allowed_harm", "no_advisory"),
    # It needs a job too; tests/runtime/races/test_study.py checks it.
    "declared_job",
    # It needs a second file; tests/runtime/lifecycle/test_service_settings.py checks it.
    "setting_env_from",
    # These need running servers or Kubernetes; tests/runtime/{external,kubernetes} have them.
    *("setting_addresses", "setting_statefulset", "setting_deployment", "setting_selector"),
    *("setting_chart", "setting_manifests", "setting_values", "setting_values_files"),
    *("delete_pod", "evict", "drain", "rollout"),
}


@pytest.fixture(autouse=True)
def missing_programs_skip(monkeypatch: pytest.MonkeyPatch) -> None:
    """Some rows lack a module on purpose, which CI's setting would turn into an error."""
    monkeypatch.delenv("PLANC_REQUIRE_SYSTEMS", raising=False)


def run_rows(project: Path, chosen: Sequence[Row], backend: str) -> list[str]:
    """Run both plans of each row in this process, and return the problems found."""
    shutil.copytree(FOLDER / "project", project / "plans")
    (project / "planc.yaml").write_text("plans: plans\n")
    wrong = []
    with contextlib.chdir(project):
        for number, row in enumerate(chosen):
            first, second = (run(row, f"row{number}_{side}", side, backend) for side in (1, 2))
            if problem := compare(row, first, second, backend):
                wrong.append(f"{row.name}: {problem}")
    return wrong


def run(row: Row, name: str, side: int, backend: str) -> ScenarioSummary | str:
    """Return the summary of one plan of a row, or the compiler's diagnostics."""
    plan = Path(f"plans/{name}.plan")
    plan.write_text(row.plan(side))
    output = io.StringIO()
    with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
        status = main(["compile", str(plan), "--output-format", "concise"])
    if status != 0:
        plan.unlink()
        return output.getvalue()
    names = runpy.run_path(str(Path.cwd() / f"generated/test_{name}.py"))
    declaration = next(v for k, v in names.items() if k.startswith("test_")).planc_scenario
    parameters = {
        name: value
        for columns, cases in declaration.parameters
        for name, value in zip(columns, cases[0], strict=True)
    }
    reports, plant = Path("reports").absolute(), row.slots.get("plant")
    options = Options(backend, reports=reports, plant=plant, verdict_only=True)
    summary, _ = run_scenario(declaration, parameters, options, Test(name))
    plan.unlink()
    # The two plans of a row must not differ by the names of their files.
    return ScenarioSummary.model_validate_json(summary.model_dump_json().replace(name, "row"))


def outcome(result: ScenarioSummary | str) -> tuple[str, str]:
    if isinstance(result, str):
        return "rejected", result
    return result.verdict.value, result.because


def compare(row: Row, first: Any, second: Any, backend: str) -> str:
    (one, why_one), (two, why_two) = outcome(first), outcome(second)
    if backend == "sim" and row.slots.get("on") in ("real", "root", "docker", "local"):
        # The simulator has to refuse what it cannot do. It must not ignore the clause.
        return (
            "" if one in ("skipped", "inconclusive") else f"the simulator ignores it: {one}, {two}"
        )
    if one != "passed":
        return f"the first plan is {one}: {why_one}"
    if field := row.slots.get("field"):
        differs = two == "passed" and getattr(first, field) != getattr(second, field)
        return "" if differs else f"both plans have the same {field}, or the second is {two}"
    wanted = row.slots.get("second", "failed")
    return "" if two == wanted else f"the second plan is {two}, not {wanted}: {why_two}"


def test_every_clause_has_a_row() -> None:
    clauses = {each for each in clauses_of_grammar() if each.partition(".")[0] not in NO_CLAUSES}
    assert {clause for row in ROWS for clause in row.clauses} == clauses


@pytest.mark.parametrize(
    "group",
    [pytest.param(each, marks=[pytest.mark.nightly] if each in SLOW else []) for each in GROUPS],
)
def test_every_clause_matters_on_sim(group: str, tmp_path: Path) -> None:
    wrong = run_rows(tmp_path, [row for row in ROWS if row.group == group], "sim")
    assert not wrong, "\n".join(wrong)


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.parametrize("backend", ["local", "docker"])
@pytest.mark.parametrize(
    "group", ["sample", *(pytest.param(group, marks=pytest.mark.nightly) for group in GROUPS)]
)
def test_every_clause_matters_on_real_backends(group: str, backend: str, tmp_path: Path) -> None:
    if backend == "docker":
        require_engine()
    excluded = ("sim",) if os.geteuid() == 0 else ("sim", "root")
    excluded += ("local",) if backend == "docker" else ("docker",)
    if backend == "docker" and group == "images":
        server_image()
    chosen = [
        row
        for row in ROWS
        if (row.name in SAMPLE if group == "sample" else row.group == group)
        and row.slots.get("on") not in excluded
    ]
    wrong = run_rows(tmp_path, chosen, backend)
    assert not wrong, "\n".join(wrong)


def test_every_option_has_a_row() -> None:
    options = {
        action.option_strings[0] for action in run_parser()._actions if action.option_strings
    }
    assert {*OPTIONS, *ELSEWHERE} == options - {"-h"}
    for option, file in ELSEWHERE.items():
        assert f'"{option}"' in (FOLDER.parents[2] / file).read_text()


@pytest.mark.system
@pytest.mark.nightly
@pytest.mark.parametrize("backend", ["sim", "local", "docker"])
def test_every_option_matters(
    backend: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    if backend == "docker":
        require_engine()
    shutil.copytree(FOLDER / "project", tmp_path / "plans")
    (tmp_path / "plans/options.plan").write_text(PLAN)
    (tmp_path / "planc.yaml").write_text(f"backend: {backend}\n{SETTINGS}")
    monkeypatch.chdir(tmp_path)
    with Executor(TEST, tmp_path, forks=True) as executor:
        # Runs are forked from one process, as under `--watch`, because starting pytest is slow.
        monkeypatch.setattr(verb, "Executor", lambda *_, **__: executor)

        @cache
        def observed(arguments: str) -> Observed:
            shutil.rmtree(tmp_path / "reports", ignore_errors=True)
            status = main(["run", *arguments.split()])
            return observe(tmp_path, status, "".join(capfd.readouterr()))

        wrong = []
        for option, (common, value, aspect) in OPTIONS.items():
            other = "sim" if value == backend else value  # `--on` needs another backend.
            without, given = observed(common), observed(f"{common} {option} {other}")
            refused = backend != "sim" and given.status == 2 and option in given.output
            if not refused and (given.status == 2 or aspect(given) == aspect(without)):
                wrong.append(f"{option}: {aspect(without)}, then {aspect(given)}\n{given.output}")
    assert not wrong, "\n".join(wrong)
