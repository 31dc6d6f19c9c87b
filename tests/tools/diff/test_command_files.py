"""A changed file that a plan runs is named, and one in the plans' folder is part of the test."""

import subprocess
from pathlib import Path

import pytest
from tests.tools.diff.revisions import write

from planc.cli.main import main
from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare

pytestmark = pytest.mark.only_on("Linux", "macOS")

PLAN = """plan "a"
service peer {
  %s
  ports http 80
}
client admin over http on port http {
  members() GET "/nodes"
}
scenario "s" { call admin.members() }
"""
FILES = {
    "plans/lib/sink.py": "import rules\nopen(f'{HERE}/limits/{name}.json')\n",
    "plans/lib/rules.py": "EVERY = 5\n",
    "plans/lib/limits/a.json": "5\n",
    "plans/lib/start": '#!/bin/sh\n. "$(dirname "$0")/common.sh"\n',
    "plans/lib/common.sh": "EVERY=5\n",
    "plans/lib/my sink.rb": "require_relative 'refusals'\n",
    "plans/lib/refusals.rb": "EVERY = 5\n",
    "plans/lib/stub.js": "require('./util')\n",
    "plans/lib/util/index.js": "5\n",
    "plans/fake/main.go": "package main\n",
    "plans/fake/refuse.go": "const every = 5\n",
    "plans/stubs/one.json": "5\n",
    "plans/unused.txt": "5\n",
    "Makefile": "stub:\n\tnode plans/lib/stub.js\nother:\n\tcat plans/unused.txt\n",
    "server/main.js": "require('./store')\n",
    "server/store.js": "5\n",
    "conf/server.yaml": "workers: 5\n",
}
SINK = 'command "python3 {project}/plans/lib/sink.py"'
START = 'command "{project}/plans/lib/start"'
SERVER = 'command "node {project}/server/main.js --config={project}/conf/server.yaml"'


def changes(root, setting, edit, plan=PLAN):
    for side in ("old", "new"):
        write(FILES | {"plans/a.plan": plan % setting}, root / side)
        (root / side / "plans/current").symlink_to("lib")
    edit(root / "new")
    found = compare(*snapshots(str(root / "old"), str(root / "new")))
    assert not found.broken, found.broken[0].diagnostics[0].message
    return [(each.label, each.text) for each in found.changes]


def editing(path, old="5", new="6"):
    return lambda root: (root / path).write_text((root / path).read_text().replace(old, new))


@pytest.mark.parametrize(
    ("setting", "path", "label"),
    [
        (SINK, "plans/lib/rules.py", "different"),
        (SINK, "plans/lib/limits/a.json", "different"),
        ('command "python3 -m sink"\ncwd "{project}/plans/lib"', "plans/lib/rules.py", "different"),
        ('python "lib.sink:main"', "plans/lib/limits/a.json", "different"),
        (START, "plans/lib/common.sh", "different"),
        ('command "{project}/plans/current/start"', "plans/lib/common.sh", "different"),
        (
            'command "sh {param.s}"\nparam s = "start"\ncwd "lib"',
            "plans/lib/common.sh",
            "different",
        ),
        ("command \"ruby '{project}/plans/lib/my sink.rb'\"", "plans/lib/refusals.rb", "different"),
        ('command "make stub"', "plans/lib/util/index.js", "different"),
        ('command "go run ./plans/fake"', "plans/fake/refuse.go", "different"),
        ('command "{project}/bin/fake"', "plans/fake/refuse.go", "different"),
        ('command "stub"\nenv DIR = "{project}/plans/stubs"', "plans/stubs/one.json", "different"),
        (SERVER, "conf/server.yaml", "different"),
        (SERVER, "server/store.js", "code"),
    ],
)
def test_an_edited_file_is_named_and_no_other(setting, path, label, tmp_path):
    def edit(root):
        editing(path)(root)
        editing("plans/unused.txt")(root)

    [(found, text)] = changes(tmp_path, setting, edit)
    assert (found, path in text, "unused" in text) == (label, True, False)


def relink(root):
    (root / "plans/current").unlink()
    (root / "plans/current").symlink_to("stubs")


@pytest.mark.parametrize(
    ("setting", "edit", "said"),
    [
        (SINK, lambda root: (root / "plans/lib/sink.py").unlink(), "plans/lib/sink.py was deleted"),
        (SINK, lambda root: (root / "plans/lib/limits/b.json").touch(), "b.json was added"),
        (START, lambda root: (root / "plans/lib/start").chmod(0o755), "start became executable"),
        (
            'command "./start"\nfile "start" from "lib/start"',
            lambda root: (root / "plans/lib/start").chmod(0o755),
            "start became executable",
        ),
        ('command "{project}/plans/current/start"', relink, "current now leads to plans/stubs"),
    ],
)
def test_other_changes_of_files(setting, edit, said, tmp_path):
    [(label, text)] = changes(tmp_path, setting, edit)
    assert label == "different"
    assert said in text


def test_a_comment_is_no_change(tmp_path):
    assert changes(tmp_path, START, editing("plans/lib/common.sh", "\n", "\n# why\n")) == []


def test_what_the_script_of_a_step_includes(tmp_path):
    plan = PLAN.replace("call admin.members()", "exec \"ruby 'plans/lib/my sink.rb'\" on peer")
    [(label, text)] = changes(tmp_path, SERVER, editing("plans/lib/refusals.rb"), plan)
    assert (label, "refusals.rb" in text) == ("different", True)


def adding(name):
    def edit(root):
        editing("plans/a.plan", "  members()", f'  {name}(id) DELETE "/x"\n  members()')(root)
        with (root / "plans/a.plan").open("a") as plan:
            plan.write('scenario "new" { run admin for 1s at 1/s }\n')

    return edit


@pytest.mark.parametrize("name", ["remove", "expel"])
def test_a_new_operation_changes_only_an_existing_workload(name, tmp_path):
    labels = {label for label, _ in changes(tmp_path / "a", SERVER, adding(name))}
    assert labels == {"neutral", "stronger"}
    loaded = PLAN.replace("call admin.members()", "run admin for 9s at 5/s")
    assert "different" in dict(changes(tmp_path / "b", SERVER, adding(name), loaded))


@pytest.mark.parametrize(
    ("operation", "label"),
    [
        ("delete(k)", "neutral"),
        ("remove(v)", "neutral"),
        ("cas(k, old, new)", "neutral"),
        ("get(k)", "different"),
        ("poll(k)", "different"),
        ("delete()", "different"),
        ("greet(client)", "different"),
    ],
)
def test_a_new_operation_outside_the_mix_counts_if_planc_uses_it(operation, label, tmp_path):
    plan = PLAN.replace("call admin.members()", "run admin for 9s at 5/s with mix members 100%%")
    edit = editing("plans/a.plan", "  members()", f'  {operation} POST "/x"\n  members()')
    assert [found for found, _ in changes(tmp_path, SERVER, edit, plan)] == [label]


def test_an_edit_that_only_a_new_scenario_uses_is_neutral(tmp_path):
    plan = PLAN + 'client idle over http on port http {\n  ask() GET "/"\n  timeout 1s\n}\n'

    def edit(root):
        editing("plans/a.plan", "1s\n}", '9s\n}\nscenario "new" { call idle.ask() }')(root)

    assert {label for label, _ in changes(tmp_path, SERVER, edit, plan)} == {"neutral", "stronger"}


def commit():
    for command in ("init -q", "add .", "-c user.name=a -c user.email=a@example.com commit -qm a"):
        subprocess.run(["git", *command.split()], check=True)


@pytest.mark.process
@pytest.mark.parametrize(
    ("others", "paths"),
    [
        ({"plans/README.md": "Notes\n"}, []),
        ({"plans/lib/sink.py": "EVERY = 5\n"}, []),
        ({"plans/b.plan": PLAN % SERVER}, ["a.plan"]),
    ],
)
def test_a_plan_outside_the_folder_is_compared(others, paths, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    plan = PLAN.replace("call admin.members()", "expect call admin.members() has latency < 5s")
    write(others | {"a.plan": plan % SINK, "planc.yaml": "backend: local\n"}, tmp_path)
    commit()
    gate = ["diff", "--against", "HEAD", "--fail-on", "unproven", *paths]
    assert main(gate) == 0

    editing("a.plan")(tmp_path)

    assert main(gate) == 1
    assert "latency < 6s" in capsys.readouterr().out


@pytest.mark.process
def test_the_gate_sees_a_mode_in_git_and_gives_its_reason(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    write(FILES | {"plans/a.plan": PLAN % START, "planc.yaml": "backend: local\n"}, tmp_path)
    Path("plans/lib/start").chmod(0o755)
    commit()
    gate = ["diff", "--against", "HEAD", "--fail-on", "unproven"]
    assert main(gate) == 0

    Path("plans/lib/start").chmod(0o644)

    assert main(gate) == 1
    output = capsys.readouterr().out
    assert "plans/lib/start is no longer executable" in output
    assert "stopped, because a file in the plans' folder is part of the test" in output
    assert main([*gate, "--accept", "intended"]) == 0
