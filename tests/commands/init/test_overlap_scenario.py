"""A learned plan begins with the recorded session, on shared records."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from tests.commands.init.test_learning import plan_of

from planc.commands.init.learning import write_trials
from planc.commands.init.learning.stores.system_stores import SystemStores
from planc.commands.init.printing.merging.checksums import Checksums
from planc.commands.init.printing.merging.plan_merge import PlanMerge
from planc.commands.init.printing.plan_summary import summary_lines
from planc.commands.init.printing.stack_plan import StackPlan
from planc.commands.init.project_files import StackProject, errors_in, project_settings
from planc.commands.init.trying.plan_trial import try_plan
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result

USE = 'use "compose.yaml"'


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "_QUIET_SECONDS", 0)
    monkeypatch.setattr(SystemStores, "databases", {"web"})
    Path("compose.yaml").write_text("services: {web: {image: x, ports: ['8000:8000']}}\n")


def block_of(plan: StackPlan) -> list[str]:
    text, root = plan.text(USE), Path.cwd()
    assert not errors_in(root, StackProject(project_settings(root, "docker")[0], "p.plan"), text)[0]
    assert "explore together" in text.split("scenario ")[1]
    assert not re.search(r"(_\d|_first)\(|\nfault ", text), text
    # The same recording changes nothing, even if no checksum says what is unedited.
    assert PlanMerge({"p.plan": text}, Checksums(), text).texts == {"p.plan": text}
    return [re.sub(r"call web_client\.| on web", "", str(each)) for each in plan.draft.explored]


def test_the_writes_share_their_records() -> None:
    assert block_of(plan_of("basic")) == [
        "let board_id = create_board(unique_number())",
        "get_board(board_id)",
        "let card_id = create_card(board_id, unique_number())",
        "get_card(board_id, card_id)",
        "update_card(board_id, card_id, unique_number())",
        'delete_card(board_id, card_id, "not sent")',
    ]


def test_a_token_that_works_once_is_fetched_for_each_attempt() -> None:
    assert block_of(plan_of("forms")) == [
        "get_notes()",
        "let note_n = unique_number()",
        "create_note_from_page(note_n)",
        "let note_id = look_up_note(note_n)",
        "edit_note_page(note_id)",
        "update_note_from_page(note_id, unique_number())",
        "delete_note_from_page(note_id)",
    ]


def test_graphql_operations_have_their_own_names() -> None:
    assert block_of(plan_of("graphql")) == [
        "let shirt_id = add_shirt(unique_number())",
        "get_shirt(shirt_id)",
    ]


def test_a_call_that_fails_in_the_trial_takes_its_dependents_with_it() -> None:
    def run(text_of):
        lines = text_of(None).splitlines()
        results = [
            ExpectationSummary(
                line=f"survey.plan:{at}", text="", result=Result.FAILED, measured="409"
            )
            for at, each in enumerate(lines, 1)
            if "= call web_client.create_card(" in each
        ]
        return SimpleNamespace(results=results, has_passed=not results)

    plan = plan_of("basic")
    sessions = SimpleNamespace(run=run, forget=lambda: None)
    try_plan(sessions, USE, plan, lambda facts: StackPlan(plan.stack, facts))

    tried = StackPlan(plan.stack, plan.facts)
    assert "card" not in "".join(block_of(tried))
    assert len(tried.checks) == len(plan.checks)
    assert "it failed on a fresh system: 409" in "\n".join(summary_lines(tried))
