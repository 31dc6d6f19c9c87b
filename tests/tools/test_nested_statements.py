"""The tools see variables, loops and the statements that `steps` contain."""

import re
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.trials.trial import Trial
from planc.project.project import Project
from planc.tools.lsp import inlay_hints, project_index, rename_symbol

HEAD = """plan "Blocks"
service app {
  python "app:main"
  ports  http 8000
}
cluster store { nodes 3 of app }
client kv over http on port http {
  read(k)     GET "/{k}" returns json
  write(k, v) PUT "/{k}" json v
}
workload traffic on store {
  client kv
  rate   10/s
  clients 4
}
steps loaded(length) {
  run traffic for length { at 1s crash n1 for 1s }
}
steps watched(node) {
  always node.running
  at 2s crash n1 for 1s
}
steps keeps(key, wanted) {
  let found = call kv.read(key)
  invariant expect found == wanted
  call kv.write(key, wanted)
}
"""
LOAD = "run traffic for 5s { at 1s crash n1 for 1s }"
COUNT = "let x = 0; repeat until x == 3 within 9s { set x = x + 1 }"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("planc.yaml").write_text("")
    Path("app.py").write_text("async def main(node): ...")


def write(body):
    """Write a plan whose scenario has these lines, which `; ` separates."""
    lines = body.replace("; ", "\n  ")
    text = f'{HEAD}scenario "it" {{\n  {lines}\n  expect history is linearizable\n}}\n'
    Path("a.plan").write_text(text)
    return text


@pytest.mark.parametrize(
    ("verb", "body", "words"),
    [
        ("explain", f"{COUNT}; {LOAD}", "within 9s, repeatedly set `x` to x + 1"),
        ("explain", "loaded(4s)", "in line 17: 40 operations"),
        ("show", "wait 3s; loaded(4s)", "4s to 5s  crash n1"),
        ("show", "for i in 1..3 { loaded(4s) }", "12s  expect history"),
        ("show", f"{COUNT}; {LOAD}", "0s to 9s  repeat until"),
        ("check", "timeout 30s; loaded(40s)", "takes 40s"),
        ("lint", f"timeout 10s; loaded(4s); {COUNT}", "timeout-before-patience"),
        ("lint", f"let x = 0; set x = x + 1; {LOAD}", "nothing reads the value `x`"),
        ("lint", f"repeat until 1 == 2 within 9s {{ {LOAD} }}", "constant-condition"),
    ],
)
def test_a_tool_sees_the_statement(capsys, verb, body, words):
    write(body)
    main([verb, "a.plan"])
    assert words in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    "body",
    [
        f"{COUNT}; loaded(5s)",
        "let x = 0; repeat until x == 2 within 20s {; loaded(5s); set x = x + 1; }",
        "cases; | x |; | 5s |; repeat 2 times {; let x = x * 2; loaded(x); }",
        'allow shadowed-name "same"; cases; | x |; | 5s |; for x in [x] { loaded(x) }',
    ],
)
def test_lint_has_no_finding_of_its_own(capsys, body):
    write(body)
    main(["lint", "a.plan", "--ignore", "unused-declaration"])
    codes = re.findall(r"(?:warning|error)\[(.*?)\]", "".join(capsys.readouterr()))
    assert set(codes) <= {"PLC0270"}


@pytest.mark.parametrize(
    "body",
    [
        "let @ = 0; repeat until @ == 1 within 1s { set @ = @ + 1 }",
        "together { let @ = 1 }; expect @ == 1",
        "let @ = 0; repeat until @ == 1 within 1s {; let old = 2; expect old == 2; }; wait @",
        "let @ = 0; repeat 1 times {; together {; let old = 1; expect @ == 0; }; wait old; }",
    ],
)
def test_a_rename_follows_the_scopes(tmp_path, body):
    template, text = write(body), write(body.replace("@", "old"))
    project = project_index.Project(tmp_path)
    sites = rename_symbol.rename(project, "a.plan", template.index("@"), "new")["a.plan"]
    assert rename_symbol.apply_rename(text, sites, "new") == template.replace("@", "new")


def test_a_hint_gives_the_time_of_steps_at_their_use(tmp_path):
    text, project = write(f"{COUNT}; loaded(4s)"), project_index.Project(tmp_path)
    hints = inlay_hints.hints(project, project.document("a.plan"), 0, len(text))
    assert [label for _, label, _ in hints] == ["0s–9s", "≤9s–13s"]


@pytest.mark.parametrize(
    ("body", "kept", "omitted"),
    [
        ("loaded(5s)", "run traffic", "loaded"),
        ("pick one {; weight 1 wait 1s; weight 1 loaded(5s); }", "run traffic", "pick"),
        ("let r = 5..6; for i in r { run traffic for 5s at i * 1/s }", "let i = 5", "[0]"),
        (f"{COUNT}; call kv.write(1, x); {LOAD}", "set x = x + 1", "?"),
        (f"{LOAD}; {COUNT}; invariant expect x == 3", "set x = x + 1", "?"),
        (f"{LOAD}; together {{ let x = call kv.read(1) }}; invariant expect x == 3", "x == 3", "?"),
        ("let x = 0; run traffic for 5s { at 1s set x = 1 }; invariant expect x == 1", "", "x =="),
        ("run traffic for 5s {; let v = n2; always v.running; at 1s crash n1; }", "let v", "?"),
        (f"{LOAD}; always n2.running; crash n1", "always n2.running", "?"),
        ("run traffic for 5s { watched(n2) }", "always n2.running", "watched"),
        (
            "run traffic for 5s {; for n in [n2] {; always n.running; at 1s pause n; }; }",
            "always",
            "?",
        ),
        ("run traffic for 5s { for i in 1..2 { at i * 1s pause n1 for 1s } }", "", "pause"),
        ("run traffic for 5s { abort when error rate > 50% }", "abort when", "?"),
        (f"{LOAD}; keeps(unique_number(), 1)", "let key_2 = unique_number()", "keeps"),
        (f"let found = 1; {LOAD}; keeps(1, found)", "found_2 == found\n", "keeps"),
        (f"cases; | k |; | unique_number() |; call kv.write(k, k); {LOAD}", "write(k, k)", "?"),
    ],
)
def test_a_hunt_derives_a_plan_that_compiles(body, kept, omitted):
    write(body)
    [base] = load_base_scenarios(Project.find(), ["a.plan"])

    for schedule in ((), base.own_schedule):
        text = print_plan(Trial(base, schedule, 5000, 1))
        Path("trial.plan").write_text(text)
        assert main(["check", "trial.plan"]) == 0
        assert kept in re.sub(" +", " ", text)
        assert omitted not in text
