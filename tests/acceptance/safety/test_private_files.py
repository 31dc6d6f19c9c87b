"""No node changes the user's files, on any kind of host. All files and sockets are the test's."""

import contextlib
import os
import socket
import sqlite3
import sys
from pathlib import Path

import pytest
from tests.support import sandboxes

from planc.init.recording.recorded_command import RecordedCommand
from planc_runtime.backend_support.launch.project_links import link_project
from planc_runtime.linux.detection import network_mode
from support import launch
from support.docker import require_engine

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder, user = sandboxes.folder, sandboxes.user

SERVICE = """
import asyncio, os, shutil, sqlite3, sys
from contextlib import closing
from pathlib import Path

HERE = Path(__file__).parent

async def answer(command, argument=""):
    if command == "ask":
        reader, writer = await asyncio.open_connection("localhost", int(argument))
        writer.write(b"uploads\\n")
        return (await reader.readline()).decode().strip()
    if command == "read":
        return Path(argument).read_text().strip()
    if command == "made":
        return (HERE / "made").read_text().strip()
    if command == "clear":
        with closing(sqlite3.connect(HERE / "db.sqlite3")) as database, database:
            rows = database.execute("delete from notes").rowcount
        shutil.rmtree(HERE / "uploads")
        os.mkdir(HERE / "uploads")
        (HERE / "uploads/new").touch()
        (HERE / "linked.env").write_text("changed")
        return f"{rows} {(HERE / '.env').read_text()}"
    return ",".join(os.listdir(HERE / "uploads"))

async def serve(address, port):
    async def handle(reader, writer):
        while words := (await reader.readline()).decode().split():
            writer.write(f"{await answer(*words)}\\n".encode())

    await (await asyncio.start_server(handle, address, port)).serve_forever()

async def main(node):
    await serve(node.ip, node.ports["line"])

if __name__ == "__main__":
    asyncio.run(serve(sys.argv[1], 3000))
"""
HEAD = """plan "Notes"
client app over tcp on port line { say(text) line "{text}" returns reply }
"""
CLEARING = """
  expect call app.say("uploads") on c.n1 has value == "old"
  expect call app.say("clear") on c.n1 has value == "1 changed"
  restart c.n1
  wait until ready(c.n1) within 60s
  expect call app.say("uploads") on c.n1 has value == "new"
"""
PYTHON = f"""
service module {{
  python "app:main"
  ports  line 3000
}}
scenario "a Python service" {{
  cluster c {{ nodes 1 of module }}
  {CLEARING}
}}
"""
COMMANDS = f"""
service program {{
  setup   "sh -c 'echo prepared >{{project}}/made'"
  command "{sys.executable} {{project}}/app.py {{node.ip}}"
  ports   line 3000
}}
scenario "a command" {{
  cluster c {{ nodes 1 of program }}
  expect call app.say("made") has value == "prepared"
  expect exec "rm {{project}}/made {{project}}/planc.yaml" on c.n1
  {CLEARING}
}}
"""
SANDBOX = """
service store {
  python "app:main"
  ports  line PORT
}
service web {
  sandbox
  python "app:main"
  ports  line 3000
}
scenario "sandbox" {
  cluster s { nodes 1 of store as db }
  cluster c {
    nodes 1 of web as w
    depends on s
  }
  expect call app.say("read .env") on w has value == "A=1"
  expect call app.say("ask PORT") on w has value == "old"
}
"""
UPWARD_TOOL = """
until [ -e planc.yaml ] || [ "$PWD" = / ]; do cd -P ..; done
grep -q A= .env || exit 1
echo A=2 >.env
[ "$1" = setup ] || { echo found; exec sleep 1000; }
"""
UPWARDS = """
service tool {
  setup   "sh {project}/tool.sh setup"
  command "sh {project}/tool.sh"
  ready   log "found" within 60s
}
scenario "finds the project" { expect tool.n1.running }
"""


def contents(folder: Path) -> dict[Path, bytes]:
    own = {"reports", "generated", ".planc", ".cache", "__pycache__", ".pytest_cache"}
    files = (e for e in folder.rglob("*") if e.is_file() and own.isdisjoint(e.parts))
    return {each: each.read_bytes() for each in files}


@pytest.fixture
def root(folder):
    root = folder / "home/notes"
    for name in ("plans", "uploads"):
        (root / name).mkdir(parents=True)
    files = {"planc.yaml": "plans: plans\n", "app.py": SERVICE, ".env": "A=1", "uploads/old": ""}
    for name, text in files.items():
        (root / name).write_text(text)
    (root / "linked.env").symlink_to(root / ".env")
    with contextlib.closing(sqlite3.connect(root / "db.sqlite3")) as database:
        database.executescript("create table notes (text); insert into notes values ('real')")
    return root


def run(root, user, place, plan, *options):
    """Run a plan on a backend or in a network mode, and check that it has changed no file."""
    if place == "root" and (user or os.geteuid()):
        pytest.skip("that mode needs root")
    (root / "plans/p.plan").write_text(HEAD + plan)
    folder, backend = root.parents[1], "local" if place in network_mode.MODES else place
    variables = {network_mode.VARIABLE: place} if backend == "local" else {}
    settings = sandboxes.as_user(user, folder, **variables)
    before = contents(root)
    ended = launch.planc("run", "--on", backend, "-n", "1", *options, cwd=root, **settings)
    assert contents(root) == before
    assert not list(folder.rglob("sandbox"))
    return ended.stdout + ended.stderr


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return str(listener.getsockname()[1])


@pytest.mark.parametrize("place", ["sim", *network_mode.MODES])
def test_each_scenario_starts_from_the_files_and_leaves_them_alone(root, user, place):
    second = PYTHON.partition("}\n")[2].replace("a Python", "the same")
    plan = PYTHON + (second if place == "sim" else COMMANDS) + SANDBOX.replace("PORT", free_port())

    output = run(root, user, place, plan)

    assert "3 passed in" in output, output


def test_on_docker_a_setup_and_a_sandbox_get_a_copy(root):
    require_engine()

    output = run(root, None, "docker", COMMANDS + SANDBOX.replace("PORT", "5432"))

    assert "2 passed in" in output, output


@pytest.mark.parametrize("place", ["root", "userns", "redirect", "docker"])
def test_a_tool_that_searches_upwards_finds_private_files_of_the_project(root, place):
    if place == "docker":
        require_engine()
    (root / "tool.sh").write_text(UPWARD_TOOL)

    output = run(root, None, place, UPWARDS)

    assert "1 passed" in output, output


def test_a_search_upwards_goes_on_to_the_root_of_the_repository(tmp_path):
    repository, links = tmp_path / "repository", tmp_path / "links"
    for each in (repository / ".git", repository / "app", links):
        each.mkdir(parents=True)
    for name in ("package.json", "app/package.json", ".python-version"):
        (repository / name).write_text(name)

    link_project(links, repository / "app")

    assert (links / "package.json").read_text() == "app/package.json"
    assert sorted(os.listdir(links)) == [".git", ".python-version", "app", "package.json"]


def test_a_power_cut_is_not_judged_if_such_a_tool_keeps_data_above_its_directory(root):
    (root / "tool.sh").write_text(UPWARD_TOOL.replace("echo A=2 >.env", "echo row >rows"))
    cut = "\ncrash tool.n1\nlose unsynced writes of tool.n1\n"
    plan = UPWARDS.replace("expect tool.n1.running", cut)

    output = run(root, None, "userns", plan)

    assert "rows, outside `{node.data}`" in " ".join(output.split()), output


def test_a_node_that_drops_its_privileges_reaches_its_data_in_a_closed_folder(root):
    (root / "plans/modes.py").write_text(
        "from pathlib import Path\ndef is_closed(data):\n"
        "    return any(not each.stat().st_mode & 1 for each in Path(data).parents)\n"
    )
    plan = """
    service job { command "sleep 1000" }
    scenario "drops" {
      expect exec "chmod 777 {job.n1.data}" on job.n1
      expect exec "setpriv --reuid=65534 touch {job.n1.data}/file" on job.n1
      let is_closed = python "modes:is_closed"(job.n1.data)
      expect is_closed == true
    }
    """

    output = run(root, None, "root", plan)

    assert "1 passed" in output, output


def test_writes_into_a_system_folder_are_bounded_and_those_into_the_project_are_not(root):
    if os.geteuid() != 0 or not os.path.isdir("/opt"):
        pytest.skip("it needs another user, and a folder of root")
    plan = """
    service job { command "sleep 1000" }
    scenario "writes" {
      expect exec "fallocate -l 1M /opt/planc-small" on job.n1
      expect exec "sh -c 'fallocate -l 300M /opt/planc-large 2>&1 | grep space'" on job.n1
      expect exec "fallocate -l 300M {project}/large" on job.n1
    }
    """

    output = run(root, sandboxes.ORDINARY_USER, "userns", plan)

    assert "1 passed" in output, output


@pytest.mark.parametrize("place", ["redirect", "loopback"])
def test_localhost_never_leads_to_a_server_of_the_developer(root, place):
    with socket.create_server(("127.0.0.1", 0)) as own:
        output = run(root, None, place, SANDBOX.replace("PORT", str(own.getsockname()[1])))

        own.setblocking(False)
        with pytest.raises(BlockingIOError):
            own.accept()
    wanted = "1 passed" if place == "redirect" else "that port is in use"
    assert wanted in " ".join(output.split()), output


def test_a_copy_gets_the_outputs_of_a_build_and_is_measured(root):
    (root / "build.sh").write_text("rm -r uploads; mkdir uploads; touch uploads/built")
    plan = """
    service web {
      sandbox
      build command "sh build.sh"
      build command "mv uploads/built uploads/moved"
      python "app:main"
      ports  line 3000
    }
    scenario "built" { expect call app.say("uploads") has value == "moved" }
    """

    output = run(root, None, "redirect", plan, "--coverage")

    assert "1 passed" in output, output
    assert 'hits="1"' in (root / "reports/p/coverage.xml").read_text().partition('"app.py"')[2]


def test_a_recorded_command_without_a_sandbox_runs_in_a_copy(root):
    before = contents(root)
    command = RecordedCommand(root, f"sh -ec 'rm -r uploads; echo >{root}/.env; test ! -e uploads'")

    assert command.run({}, lambda: None) == 0
    assert contents(root) == before


def test_only_the_bytecode_of_installed_packages_outlives_the_view(root):
    (site := root / "lib/site-packages").mkdir(parents=True)
    (site / "package.py").touch()
    plan = f"""
    service job {{
      setup   "{sys.executable} -m compileall {{project}}"
      command "sleep 1000"
    }}
    scenario "compiles" {{ expect job.n1.running }}
    """

    output = run(root, None, "userns", plan)

    assert "1 passed" in output, output
    assert list(site.glob("__pycache__/package.*.pyc"))
    assert not list(root.glob("__pycache__/app.*.pyc"))
