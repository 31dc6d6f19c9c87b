"""A generated plan passes on healthy APIs, and not on those that were broken in the survey too."""

import json
import shutil
from pathlib import Path

import pytest
from tests.commands.init import notes_api
from tests.commands.init.guessed_plans import Clock, guessed, learned, summary_of

from planc.cli.main import main
from planc.hunt.plans.syntax_node_helpers import has_upgrade
from planc.hunt.scenarios.base_scenario import Load
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.init.guessing import operation_trials, visitor
from planc.init.learning import learner, write_trials
from planc.init.learning.stores.footprints import Mark, Query, Reader
from planc.init.printing.stack_plan import StackPlan
from planc.init.recording.exchanges import Answer, EntryPoint, SentRequest
from planc.init.recording.plan_client import Send
from planc.init.recording.survey import responding_ports
from planc.init.recording.survey.request_templates import NUMBER
from planc.project.project import Project
from planc_formats.compose.loader import load_stack

SERVICE = """service notes {
  python "notes_api:main"
  ports http 8000
  ready GET "/health" on http within 5s
  param traits = "TRAITS"
}
cluster api {
  nodes 1 of notes
}"""
VERDICTS = {
    "job reuse gone-410": ("passed", ""),
    "envelope upper pages gone-200": ("passed", ""),
    "newest soft flag": ("passed", ""),
    "slug gone-403": ("passed", ""),
    "list-only": ("passed", ""),
    "stale-record-PUT": ("failed", "update_note"),
    "stale-record-PATCH flag": ("failed", "update_note"),
    "stale-record-DELETE soft": ("failed", "delete_note"),
    "stale-list-POST": ("failed", "_and_list"),
    "stale-list-PUT pages": ("failed", "update_note"),
    "stale-list-DELETE newest": ("failed", "delete_note"),
    "no-update": ("failed", "update_note"),
    "twice newest": ("failed", "create_note"),
    "restart-doubles pages upper": ("failed", "duplicated"),
    "restart-undoes-DELETE": ("failed", "still present"),
    "restart-undoes-PUT list-only": ("failed", "missing"),
    "job lossy": ("failed", "create_note"),
    "job no-worker": ("inconclusive", "the end of the work"),
    "no-table": ("inconclusive", "a checked write"),
    "stale-list-POST stale-list-PUT stale-list-DELETE": ("failed", "_and_list"),
}


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for module in (operation_trials, learner, write_trials):
        monkeypatch.setattr(module, "time", Clock())
    Path("compose.yaml").write_text("services: {api: {image: x}}\n")


def fresh(traits: str, *, is_described: bool = True) -> Send:
    notes = notes_api.Notes(traits)

    def send(entry_point: EntryPoint, request: SentRequest) -> Answer:
        if request.target == "/openapi.json" and not is_described:
            return Answer(404)
        status, text = notes.answer(request.method, request.target, request.body.decode())
        return Answer(status, text=text)

    return send


def plan_for(traits: str, documents: dict[str, str] | None = None) -> StackPlan:
    send = fresh(traits, is_described=not documents)
    with pytest.MonkeyPatch.context() as patch:
        for module in (visitor, responding_ports):
            patch.setattr(
                module, "send_to", lambda _, entry_point, request: send(entry_point, request)
            )
        guesses = guessed(8000, documents)
    return learned(guesses, fresh(traits))


@pytest.mark.process
@pytest.mark.parametrize("half", [0, pytest.param(1, marks=pytest.mark.nightly)])
def test_each_api_gets_its_verdict(half: int) -> None:
    wanted = dict(list(VERDICTS.items())[half::2])
    Path("plans").mkdir()
    Path("planc.yaml").write_text("pytest: isolated\n")
    shutil.copy(notes_api.__file__, "plans")
    for index, traits in enumerate(wanted):
        text = plan_for(traits).text(SERVICE.replace("TRAITS", traits))
        text = text.replace("patience = 30s", "patience = 6s")
        text = text.replace("think   100ms", "think   400ms")
        # An upgrade takes no time on `sim`.
        text = text.replace("replace_mid_write", "restart_mid_write")
        Path(f"plans/p{index}.plan").write_text(text.replace('scenario "', f'scenario "{traits}: '))
    assert main(["lint"]) == 0

    main(["run", "--on", "sim"])

    found = {}
    for file in Path("reports").glob("*/scenarios/*/summary.json"):
        summary = json.loads(file.read_text())
        traits, because = summary["title"].partition(":")[0], summary.get("because", "")
        cause = VERDICTS[traits][1]
        found[traits] = summary["verdict"], cause if cause in because else because
    assert found == wanted, "\n".join(f"{k}: {v}" for k, v in found.items() if v != wanted[k])


def test_a_field_that_the_write_sets_is_not_called_work() -> None:
    plan = plan_for("")
    summary = summary_of(plan)

    assert "`status`" not in summary
    assert "leaves a row in GET /notes, once" in summary
    assert "removes it from GET /notes/{id}" in summary


def test_a_list_that_never_shows_a_record_is_a_gap() -> None:
    assert "a record of POST /notes in GET /notes" in plan_for("unlisted").gaps[0]


def test_lists_are_also_checked_beside_a_footprint() -> None:
    plan = plan_for("")
    rows = Query(Reader("api", "tables", "redis"), "notes", "command")
    for write in plan.facts.writes:
        write.footprint.marks = [Mark(rows, NUMBER, rows, "a row")]

    summary = summary_of(StackPlan(plan.stack, plan.facts))

    assert summary.count("GET /notes on a fresh stack") == len(plan.facts.writes) == 3


def test_a_description_that_no_port_serves_is_named() -> None:
    Path("other.yaml").write_text("openapi: 3.1.0\npaths: {/pets: {post: {}}}\n")

    assert "other.yaml is not used" in plan_for("", {"other.yaml": ""}).facts.notes[0]


def test_a_hunt_keeps_the_checks_but_not_the_load_of_each_fault() -> None:
    facts = plan_for("").facts
    facts.links, facts.writes[0].reaches = [("api", "db")], frozenset({"api", "db"})
    Path("compose.yaml").write_text("services: {api: {image: x, depends_on: [db]}, db: {image: y}}")
    Path("planc.yaml").touch()
    plan = StackPlan(load_stack(".", ["compose.yaml"]), facts)
    Path("stack.plan").write_text(plan.text('use "compose.yaml"'))
    assert main(["lint", "stack.plan"]) == 0

    [base] = load_base_scenarios(Project.find(), ["stack.plan"], "docker")

    assert [each.text for each in base.notes if not each.is_checked] == []
    assert sum(isinstance(each, Load) for each in base.steps) == 1
    assert not has_upgrade(tuple(base.step_nodes()))
