"""No verb changes a project's database, uploads or `.env`, even if its service destroys them."""

import hashlib
import os
import sqlite3
import subprocess
from contextlib import closing

import pytest

from planc.cli.main import VERBS
from support import launch, sandboxes

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder = sandboxes.folder

PLAN = """plan "Notes"

use "systems/register.plan"

cluster registers {
  nodes 1 of register
}

workload traffic on registers {
  client kv
  rate   50/s
  keys   2 uniform
}

scenario "reads" {
  catches stale_read

  run traffic for 2s

  expect history is linearizable
}
"""
DESTRUCTION = '''

def destroy_data() -> None:
    """Fail unless the project's files are as the user left them."""
    import pathlib, sqlite3

    root = pathlib.Path(__file__).parents[2]
    database = sqlite3.connect(root / "db.sqlite3")
    assert database.execute("DELETE FROM notes").rowcount == 1
    database.commit()
    database.close()
    (root / "uploads/photo.jpg").unlink()
    (root / "uploads/new.jpg").write_text("uploaded")
    (root / ".env").write_text("API_TOKEN=rotated")


serve = main


async def main(node: Any) -> None:
    if not (started := node.data / "started").exists():
        destroy_data()
        started.touch()
    await serve(node)
'''
WITH_NODES = {
    "run": (),
    "mutate": (),
    "hunt": ("--runs", "1"),
    "up": ("plans/first.plan",),
}
"""The options are those that a verb needs, or that bound its time."""
WITHOUT_NODES = {
    "check": (),
    "lint": (),
    "fmt": (),
    "compile": (),
    "recheck": ("reports/first/scenarios/test_reads/history.jsonl",),
    "list": (),
    "accept": (),
    "gaps": (),
    "diff": ("--against", "HEAD"),
    "show": (),
    "explain": ("plans/first.plan",),
    "kubernetes": ("role", "--namespace", "tests"),
    "lsp": (),
    "doctor": (),
    "eject": ("reads",),
}
"""These do the same in every network mode."""
TO_COMMIT = ("generated/", "ejected/", "plans/found/")


def git(project, *arguments):
    settings = ("safe.directory=*", "user.name=A", "user.email=a@example.com")
    command = ["git", *(word for each in settings for word in ("-c", each)), *arguments]
    directory = {"GIT_DIR": str(project / ".git"), "GIT_WORK_TREE": str(project)}
    return subprocess.check_output(command, cwd=project, env=os.environ | directory, text=True)


def state(paths):
    return {
        each: (hashlib.sha256(each.read_bytes()).digest(), each.stat().st_mode)
        for each in paths
        if each.is_file()
    }


def add_data(project):
    for name in ("uploads/photo.jpg", ".env"):
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text("API_TOKEN=made-up-7f3k9q2m\n")
    with closing(sqlite3.connect(project / "db.sqlite3")) as database:
        database.executescript("CREATE TABLE notes (text); INSERT INTO notes VALUES ('mine');")


def test_no_verb_is_left_out():
    assert {"init", *WITH_NODES, *WITHOUT_NODES} == set(VERBS)


@pytest.mark.parametrize(
    ("mode", "is_ordinary", "hunts"),
    [
        ("sim", True, True),
        ("root", False, False),
        ("userns", True, False),
        ("redirect", True, False),
        ("loopback", True, False),
        # A hunt on real processes takes half a minute.
        *(
            pytest.param(mode, mode == "userns", True, marks=pytest.mark.nightly)
            for mode in ("root", "userns", "redirect", "loopback")
        ),
    ],
)
def test_only_planc_s_own_files_change(folder, mode, is_ordinary, hunts):
    is_root = os.geteuid() == 0
    if not (is_root or is_ordinary):
        pytest.skip("this case needs root")
    project = folder / "project"
    add_data(project)
    before = state(project.rglob("*"))
    user = sandboxes.ORDINARY_USER if is_ordinary and is_root else None
    variables = {} if mode == "sim" else {"PLANC_NETWORK_MODE": mode}

    def start(*arguments, statuses=(0,)):
        settings = sandboxes.as_user(user, folder, **variables)
        done = launch.module(*arguments, cwd=project, input="exit\n", **settings)
        assert done.returncode in statuses, done.stdout + done.stderr

    start("planc", "init")
    (project / "planc.yaml").write_text(f"backend: {'sim' if mode == 'sim' else 'local'}\n")
    (project / "plans/first.plan").write_text(PLAN)
    with (project / "plans/systems/register.py").open("a") as service:
        service.write(DESTRUCTION)
    (project / "reports").mkdir()
    (project / "reports/sales.csv").write_text("1,2\n")
    before |= state([*project.glob("plans/**/*"), *project.glob("reports/*")])
    before |= state([project / "planc.yaml"])
    git(project, "init", "-q")
    git(project, "add", "--all")
    git(project, "commit", "-qm", "The user's files")

    for verb, options in WITH_NODES.items():
        if hunts or verb != "hunt":
            start("planc", verb, *options, statuses=(0, 3) if verb == "hunt" else (0,))
            assert state(before) == before, verb
    start("pytest")
    if mode == "sim":
        start("planc", "run", "--coverage")
        for verb, options in WITHOUT_NODES.items():
            start("planc", verb, *options, statuses=(0, 1))

    assert state(before) == before
    changed = git(project, "status", "--porcelain", "--untracked-files=all").splitlines()
    assert [each for each in changed if not each[3:].startswith(TO_COMMIT) or ".pyc" in each] == []
