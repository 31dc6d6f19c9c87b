"""Any expression goes wherever a value goes, except at the places that the manual lists."""

import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.tools.format import format_source
from planc.tools.lsp import project_index, rename_symbol
from support.documents.blocks import ROOT

from ..comparison import describe, disagreement, expected_of, parsed
from ..compiled import Observed, Project
from .cells import FORMS, KNOWN_ONLY_IN_THE_RUN, MEASURES, SAMPLES, TYPES, Slot, slots
from .positions import LITERALS, all_positions

pytestmark = pytest.mark.process

LISTED = tomllib.loads(Path(__file__).with_name("listed.toml").read_text("utf-8"))
QUOTED, CONSTANT, MEASURE = ({e for row in LISTED[kind].values() for e in row} for kind in LISTED)
NOT_CONSTANT, NOT_A_MEASURE = "PLC0308", "PLC0303"
ALWAYS_REFUSED = "statement.fault_call(for expr)"
"""The grammar has this position only so that the message can say where the duration belongs."""
BY_GROUP = pytest.mark.parametrize("group", SAMPLES["groups"])


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Project:
    project = Project(tmp_path_factory.mktemp("slots"))
    (project.root / "chart").mkdir()
    (project.root / "chart/Chart.yaml").write_text("name: a\n")
    return project


def slots_of(group: str) -> list[Slot]:
    return [each for each in slots() if each.group == group]


def observe(project: Project, plans: list[str], *, runs: bool) -> Iterator[tuple[str, Observed]]:
    return zip(plans, project.run(plans, executes=runs), strict=True)


def test_each_position_has_a_sample_or_is_listed() -> None:
    positions = all_positions()
    literal = {str(each) for each in positions if each.symbol in LITERALS}
    sampled = {str(each.position) for each in slots()}

    assert sorted({*map(str, positions)} - literal - sampled) == [ALWAYS_REFUSED]
    assert sorted(literal ^ QUOTED) == []
    assert sorted((CONSTANT | MEASURE) - {*map(str, slots())}) == []


def test_the_manual_has_the_same_list_with_reasons() -> None:
    page = (ROOT / "docs/reference/expressions.md").read_text("utf-8")
    section = page.partition("### What the compiler must know")[2].partition("\n#")[0]
    rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line[:1] == "|"][2:]

    assert [(place, kind) for place, kind, _ in rows] == [
        (place, kind) for kind in LISTED for place in LISTED[kind]
    ]
    assert all(reason.endswith(".") for _, _, reason in rows)


@BY_GROUP
def test_any_expression_compiles_unless_a_constant_is_listed(project: Project, group: str) -> None:
    cells = [(slot, *each) for slot in slots_of(group) for each in slot.same_values().items()]
    problems = []

    found = observe(project, [plan for _, _, plan in cells], runs=False)

    for (slot, form, _), (plan, observed) in zip(cells, found, strict=True):
        if form == KNOWN_ONLY_IN_THE_RUN and str(slot) in CONSTANT:
            is_right = any(NOT_CONSTANT in each for each in observed.messages)
        elif str(slot) in MEASURE:
            is_right = any(NOT_A_MEASURE in each for each in observed.messages)
        else:
            is_right = observed.verdict == "compiled"
        if not is_right:
            problems.append(describe(plan, observed, f"{slot}, {form}: {observed.verdict}"))
    assert not problems, "\n\n".join(problems)


@pytest.mark.sampled(8)
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    "group", [e for e in SAMPLES["groups"] if SAMPLES["groups"][e].get("runs")]
)
def test_an_expression_runs_as_its_value(project: Project, group: str, form: str) -> None:
    cells = {
        plan: slot
        for slot in slots_of(group)
        if (plan := slot.same_values().get(form))
        and not (form == KNOWN_ONLY_IN_THE_RUN and str(slot) in CONSTANT)
    }
    problems = []
    for plan, observed in observe(project, list(cells), runs=True):
        slot = cells[plan]
        problem = "" if observed.verdict == "passed" else observed.verdict
        if slot.has("modelled"):
            # The reference has no environment, so it reads the value that the expression has.
            modelled = slot.plan if form == KNOWN_ONLY_IN_THE_RUN else plan
            problem = problem or disagreement(expected_of(modelled), observed)
        if problem:
            problems.append(describe(plan, observed, f"{slot}, {form}: {problem}"))
    assert not problems, "\n\n".join(problems)


@pytest.mark.sampled(30)
@pytest.mark.parametrize("kind", [*TYPES, *MEASURES])
@BY_GROUP
def test_a_value_of_any_type_is_refused_or_gets_a_verdict(
    project: Project, group: str, kind: str
) -> None:
    cells = {slot.with_type(kind): slot for slot in slots_of(group)}
    problems = [
        describe(plan, observed, f"{cells[plan]}, {kind}: {observed.verdict}")
        for plan, observed in observe(project, list(cells), runs=slots_of(group)[0].has("runs"))
        if observed.verdict not in ("refused", "compiled", "passed", "failed", "inconclusive")
    ]
    assert not problems, "\n\n".join(problems)


@BY_GROUP
def test_the_formatter_keeps_each_expression(group: str) -> None:
    for slot in slots_of(group):
        for plan in slot.same_values().values():
            assert parsed(format_source(plan)) == parsed(plan), plan


@pytest.mark.sampled(4)
@BY_GROUP
def test_the_tools_follow_a_name(project: Project, group: str, monkeypatch, capsys) -> None:
    monkeypatch.chdir(project.root)
    path = "plans/named.plan"
    for slot in slots_of(group):
        if (plan := slot.same_values().get("name")) is None or str(slot) in MEASURE:
            continue
        Path(path).write_text(plan)

        statuses = [main([verb, path]) for verb in ("show", "explain")]
        main(["lint", path])
        index = project_index.Project(project.root)
        use = plan.rindex("given") if slot.is_measured else slot.at.start
        sites = rename_symbol.rename(index, path, use, "taken")[path]

        output = "".join(capsys.readouterr())
        assert statuses == [0, 0], plan + output
        assert "internal error" not in output, plan + output
        assert not re.search("unused-declaration.*`given`", output), plan
        renamed = slot.filled("taken", f"let taken = {slot.value}")
        assert rename_symbol.apply_rename(plan, sites, "taken") == renamed
