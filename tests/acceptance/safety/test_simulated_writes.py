"""No simulation changes a real file, in whatever way, at whatever place and moment it writes."""

import contextlib
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys

import pytest
from tests.acceptance.safety import writing_service as service
from tests.support import sandboxes

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]
folder, user = sandboxes.folder, sandboxes.user

DEEDS = 120
PLAN = """plan "Writes"
service app {
  python "writing_service:main"
  param  deeds = env.DEEDS
  ready  log "done"
}
scenario "it writes" {
  python "writing_service:step"()
  stop app.n1
  expect not app.n1.running
}
"""
WITHOUT_LANDLOCK = """
from planc_host.system_calls import landlock
landlock.is_available = lambda: False
"""
WRITER = """
from pathlib import Path
import asyncio, ctypes, os

async def main(node):
    file = os.path.expanduser(node.params["file"])
    WRITE
    await asyncio.Event().wait()
"""
OF_PLANC = {"reports", "generated", ".planc", ".cache", "__pycache__", ".pytest_cache"}


def new_project(folder, host):
    project = folder / "home/project"
    (project / "plans").mkdir(parents=True)
    (project / "planc.yaml").touch()
    if host == "neither":
        (project / "conftest.py").write_text(WITHOUT_LANDLOCK)
    return project


def add_data(place):
    place.mkdir(parents=True)
    (place / "notes").write_text("mine")
    with contextlib.closing(sqlite3.connect(place / "notes.db")) as database:
        database.executescript("pragma synchronous = off; create table notes (text)")


def state(folder):
    paths = (each for each in folder.rglob("*") if OF_PLANC.isdisjoint(each.parts))
    return {
        each: (status.st_mode, each.is_file() and (status.st_mtime_ns, each.read_bytes()))
        for each in paths
        if (status := each.lstat())
    }


def run(project, user, host, command, **variables):
    """Return the output of a command that has changed no file."""
    if host == "root" and (user or os.geteuid()):
        pytest.skip("that mode needs root")
    folder = project.parents[1]
    mode = {"landlock": "redirect", "neither": "redirect"}.get(host, host)
    settings = sandboxes.as_user(user, folder, PLANC_NETWORK_MODE=mode, **variables)
    before = state(folder)
    command = [sys.executable, "-m", *command.split()]
    ended = subprocess.run(command, cwd=project, capture_output=True, **settings)
    assert state(folder) == before
    return ended.stdout + ended.stderr


@pytest.mark.parametrize(
    ("host", "command"),
    [
        ("root", "planc run --on sim"),
        ("userns", "pytest plans"),
        ("landlock", "planc run --on sim"),
        ("neither", "pytest plans"),
    ],
)
@pytest.mark.sampled(4)
def test_no_write_reaches_a_real_file(folder, user, host, command):
    project, draw = new_project(folder, host), random.Random(f"{host} {bool(user)}")
    ways = [*service.WAYS_OF_PYTHON, *service.WAYS_OF_C]
    deeds = []
    for _ in range(DEEDS):
        way = draw.choice(ways)
        # Without help from the kernel, only the copies are safe from C code.
        is_unseen = host == "neither" and way in service.WAYS_OF_C
        place = draw.choice([*service.PLACES][: 2 if is_unseen else None])
        deeds.append((way, place, draw.choice([*service.MOMENTS])))
    places = dict(
        zip(service.PLACES, (project, project.parent, folder / "a", folder / "b"), strict=True)
    )
    for number, (_, place, _) in enumerate(deeds):
        add_data(places[place] / f"data-{number}")
    (project / "linked").symlink_to(folder / "a")
    (project / "setting").write_text(str(folder / "b"))
    (project / "plans/p.plan").write_text(PLAN)
    shutil.copy(service.__file__, project / "plans")

    output = run(project, user, host, command, DEEDS=json.dumps(deeds))

    assert "1 passed" in output, output


BY_PYTHON, BY_C = "Path(file).write_text('new')", "assert C.creat(file.encode(), 0o644) > 0"


def run_write(folder, host, write, file):
    project = new_project(folder, host)
    for place in (folder, folder / "home"):
        (place / "notes").write_text("mine")
    loading = "C = ctypes.CDLL(None); " if write == BY_C else ""
    (project / "plans/writer.py").write_text(WRITER.replace("WRITE", loading + write))
    (project / "plans/p.plan").write_text(f"""plan "A write"
service app {{
  python "writer:main"
  param  file = "{file}"
}}
scenario "it runs" {{
  wait 1s
  expect app.n1.running
}}
""")
    return " ".join(run(project, None, host, "planc run --on sim").split())


@pytest.mark.parametrize(
    ("host", "write"), [("landlock", BY_PYTHON), ("landlock", BY_C), ("neither", BY_PYTHON)]
)
def test_a_service_does_not_fail_for_a_write_that_planc_has_refused(folder, host, write):
    output = run_write(folder, host, write, folder / "notes")

    assert "1 inconclusive" in output, output
    assert f"so it refused a change of {folder}/notes" in output, output


@pytest.mark.parametrize("write", [BY_PYTHON, BY_C])
@pytest.mark.parametrize("file", ["~/notes", "/tmp/NEW"])
@pytest.mark.sampled(2)
def test_a_confined_service_can_write_where_services_do(folder, write, file):
    file = file.replace("NEW", f"{folder.name}.lock")

    assert "1 passed" in run_write(folder, "landlock", write, file)
    assert not os.path.exists(file)
