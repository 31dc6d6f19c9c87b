"""A generated plan passes on healthy APIs, and not on those that were broken in the survey too."""

from __future__ import annotations

import json
import shutil
from http.client import HTTPMessage
from pathlib import Path
from typing import Any

import pytest
from tests.scaffold import notes_api

from planc.cli.main import main
from planc.hunt.base_scenario import Load
from planc.hunt.base_scenario_loader import load_base_scenarios
from planc.hunt.syntax_node_helpers import has_upgrade
from planc.project.project import Project
from planc.scaffold.plan_summary import summary_lines
from planc.scaffold.stack_facts import Entry
from planc.scaffold.stack_plan import StackPlan
from planc.scaffold.survey import background_work, operation_trials, stack_survey
from planc.scaffold.survey.http_sender import HttpSender
from planc.scaffold.survey.node_networks import NodeNetworks, RunningNode
from planc_vocabulary.compose.loader import load_stack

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
    "stale-record-PUT": ("failed", "effect_of_put"),
    "stale-record-PATCH flag": ("failed", "effect_of_patch"),
    "stale-record-DELETE soft": ("failed", "effect_of_delete"),
    "stale-list-POST": ("failed", "times_in"),
    "stale-list-PUT pages": ("failed", "times_in"),
    "stale-list-DELETE newest": ("failed", "times_in"),
    "no-update": ("failed", "effect_of_put"),
    "twice newest": ("failed", "copies == 1"),
    "restart-doubles pages upper": ("failed", "duplicated"),
    "restart-undoes-DELETE": ("failed", "missing"),
    "restart-undoes-PUT list-only": ("failed", "missing"),
    "job lossy": ("failed", "post_notes_2"),
    "job no-worker": ("inconclusive", "the end of the work"),
    "no-table": ("inconclusive", "other than a health check"),
    "stale-list-POST stale-list-PUT stale-list-DELETE": ("failed", "times_in"),
}


class Clock:
    now = 0.0

    def monotonic(self) -> float:
        self.now += 0.001
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for module in (background_work, operation_trials):
        monkeypatch.setattr(module, "time", Clock())
    monkeypatch.setattr(stack_survey, "_QUIET_SECONDS", 0)
    Path("compose.yaml").write_text("services: {api: {image: x}}\n")


def plan_for(traits: str, documents: dict[str, str] | None = None) -> StackPlan:
    notes = notes_api.Notes(traits)

    def exchange(_: Any, method: str, path: str, headers: Any, body: str) -> Any:
        is_hidden = documents and path == "/openapi.json"
        status, text = (404, "") if is_hidden else notes.answer(method, path, body)
        return status, HTTPMessage(), text

    networks = NodeNetworks(nodes := [RunningNode("api", ("127.0.0.1",), None)])
    order = stack_survey.SurveyOrder(
        Path.cwd(), ["api"], [Entry("api", 8000)], ["api"], [], {}, documents or {}, may_write=True
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(HttpSender, "_exchange", exchange)
        patch.setattr(networks, "ports", lambda service: [8000])
        facts = stack_survey.StackSurvey(order, nodes, networks).facts()
    return StackPlan(load_stack(".", ["compose.yaml"]), facts)


@pytest.mark.process
@pytest.mark.parametrize("half", [0, pytest.param(1, marks=pytest.mark.nightly)])
def test_each_api_gets_its_verdict(half: int) -> None:
    wanted = dict(list(VERDICTS.items())[half::2])
    Path("plans").mkdir()
    Path("planc.yaml").write_text("pytest: isolated\n")
    shutil.copy(notes_api.__file__, "plans")
    for index, traits in enumerate(wanted):
        text = plan_for(traits).text(SERVICE.replace("TRAITS", traits))
        text = text.replace("only on docker", "").replace("patience = 30s", "patience = 6s")
        Path(f"plans/p{index}.plan").write_text(text.replace('scenario "', f'scenario "{traits}: '))
    assert main(["lint"]) == 0

    main(["run", "--on", "sim"])

    found = {}
    for file in Path("reports").glob("*/scenarios/*/summary.json"):
        summary = json.loads(file.read_text())
        traits, because = summary["title"].partition(":")[0], summary.get("because", "")
        cause = VERDICTS[traits][1]
        found[traits] = summary["verdict"], cause if cause in because else because
    assert found == wanted


def test_a_field_that_the_write_sets_is_not_called_work() -> None:
    plan = plan_for("")
    summary = "\n".join(summary_lines(plan))

    assert "`status`" not in summary
    assert "each POST /notes is listed once: GET /notes" in summary
    assert "stays deleted after DELETE /notes/{id}: GET /notes/{id}, GET /notes" in summary
    assert 'scenario "6 of 6 known operations' in plan.text('use "compose.yaml"')


def test_a_description_that_no_port_serves_is_named() -> None:
    Path("other.yaml").write_text("openapi: 3.1.0\npaths: {/pets: {post: {}}}\n")

    assert "other.yaml is not used" in plan_for("", {"other.yaml": ""}).facts.notes[0]


def test_a_hunt_keeps_the_checks_but_not_the_load_of_each_fault() -> None:
    facts = plan_for("").facts
    facts.links, facts.entries[0].operations[0].reaches = [("api", "db")], frozenset({"api", "db"})
    Path("compose.yaml").write_text("services: {api: {image: x, depends_on: [db]}, db: {image: y}}")
    Path("planc.yaml").touch()
    plan = StackPlan(load_stack(".", ["compose.yaml"]), facts)
    Path("stack.plan").write_text(plan.text('use "compose.yaml"'))
    assert main(["lint", "stack.plan"]) == 0

    [base] = load_base_scenarios(Project.find(), ["stack.plan"], "docker")

    assert [each.text for each in base.notes if not each.is_checked] == []
    assert sum(isinstance(each, Load) for each in base.steps) == 2
    assert not has_upgrade(tuple(base.step_nodes()))
