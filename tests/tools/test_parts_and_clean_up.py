"""The compiler and the tools know titled parts and `after scenario`."""

import re
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.trials.trial import Trial
from planc.project.project import Project
from planc.tools.lsp import project_index, rename_symbol

from .test_nested_statements import HEAD, LOAD, folder, write  # noqa: F401

CLEAN_UP = "after scenario { call kv.write(key, 0) }"
TWO_PARTS = "; ".join(
    f'steps "{title}" {{; let found = call kv.read(key); call kv.write(key, found); {LOAD}; }}'
    for title in "ab"
)
WHOLE = f"{CLEAN_UP}; let key = unique_number(); {TWO_PARTS}"


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ('repeat 2 times { steps "a" { wait 1s } }', "directly in a scenario"),
        ('steps "a" { after scenario { wait 1s } }', "directly in a scenario"),
        ('steps "a" { wait 1s }; steps "a" { wait 2s }', "`a` twice"),
        ('steps "a" { }', "the part has no steps"),
        ('steps "a" { let key = 1 }; ' + CLEAN_UP, "`key`"),
        ("after scenario { wait 1s }; after scenario { wait 2s }", "`after scenario`"),
        ("after scenario { when n1.running { crash n1 } }", "when the test is over"),
        ("after scenario { keeps(1, 2) }", "when the test is over"),
        ("finally { wait 1s }", "after scenario"),
        ("after { wait 1s }", "scenario"),
    ],
)
def test_a_mistake_is_refused(capsys, body, words):
    write(f"{LOAD}; {body}")
    assert main(["check", "a.plan"]) == 1
    assert words in "".join(capsys.readouterr())


def test_the_words_remain_names():
    declared = "steps after { wait 1s }\nsteps steps(length) { wait length }\n"
    uses = "after\n  after()\n  steps(1s)\n  repeat 2 times { after }"
    Path("a.plan").write_text(f'{HEAD}{declared}scenario "it" {{\n  {uses}\n}}\n')
    assert main(["check", "a.plan"]) == 0


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["explain"], 'In the part "b":'),
        (["explain"], "However the scenario ends"),
        (["show"], "6s to 7s crash n1"),
        (["show"], 'steps "b"'),
        (["show"], "after scenario"),
        (["lint", "--ignore", "unused-declaration"], ""),
    ],
)
def test_a_tool_sees_them(capsys, arguments, words):
    write(WHOLE)
    assert main([arguments[0], "a.plan", *arguments[1:]]) == 0
    output = " ".join("".join(capsys.readouterr()).split())
    assert words in output
    assert "found'" not in output


def test_they_are_formatted():
    write('steps   "a"{; wait 1s; }; after   scenario{; wait 2s; }')
    main(["fmt", "a.plan"])
    wanted = '  steps "a" {\n    wait 1s\n  }\n  after scenario {\n    wait 2s\n  }\n'
    assert wanted in Path("a.plan").read_text()


def test_a_rename_follows_their_scopes(tmp_path):
    body = 'after scenario { wait @ }; steps "a" {; let old = 2s; wait old; }; let @ = 1s'
    template, text = write(body), write(body.replace("@", "old"))
    project = project_index.Project(tmp_path)
    sites = rename_symbol.rename(project, "a.plan", template.index("@"), "new")["a.plan"]
    assert rename_symbol.apply_rename(text, sites, "new") == template.replace("@", "new")


@pytest.mark.parametrize(
    ("body", "is_kept"),
    [
        (WHOLE, True),
        (f"let made = call kv.read(1); let key = made.id; {LOAD}; {CLEAN_UP}", True),
        (f"{LOAD}; crash n2; let key = call kv.read(1); {CLEAN_UP}", False),
    ],
)
def test_a_trial_of_a_hunt_cleans_up_what_it_has(body, is_kept):
    write(body)
    [base] = load_base_scenarios(Project.find(), ["a.plan"])
    text = print_plan(Trial(base, base.own_schedule, 5000, 1))
    Path("trial.plan").write_text(text)
    assert main(["check", "trial.plan"]) == 0
    assert (CLEAN_UP in re.sub(r"\s+", " ", text)) is is_kept


def test_a_clean_up_causes_no_stress_run():
    body = f"let key = 1\n  run traffic for 1s\n  expect p99 latency < 1s\n  {CLEAN_UP}"
    Path("a.plan").write_text(f'{HEAD}scenario "it" {{\n  {body}\n}}\n')
    assert main(["compile", "a.plan"]) == 0
    assert "facts: check" not in Path("generated/test_a.py").read_text()
