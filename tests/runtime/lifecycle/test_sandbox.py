"""Tests of the setting `sandbox`. All sockets and data files belong to the test."""

import contextlib
import os
import shutil
import socket
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest
from tests.support import sandboxes

from planc_runtime.linux.detection import network_mode
from support import launch

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder, user = sandboxes.folder, sandboxes.user

APP = Path(__file__).with_name("sandbox_app.py")
CLIENT = 'client app over tcp on port line { say(text) line "{text}" returns reply }\n'


def server(name: str, addresses: str, *lines: str, port: int = 3000) -> str:
    settings = [f'command "python3 app.py {addresses}"', f'env PORT = "{port}"', *lines]
    probe = [f"ports line {port}", "ready tcp on line within 60s"]
    return "\n".join([f"service {name} {{", *settings, *probe, "}\n"])


def says(node: str, text: str, reply: str) -> str:
    return f'expect call app.say("{text}") on {node} has value == "{reply}"'


WEB = server("web", "127.0.0.1", "sandbox")
ONE = "cluster c { nodes 1 of web }\n"

PLAN = f"""plan "Sandbox"
{CLIENT}
client tables over sql "planc_libraries.sqlite_copy" {{
  connect files node.files, database "HOME/home.db"
  rows() query "select count(*) from notes" returns rows[0][0]
}}
{server("web", "127.0.0.1", "sandbox", 'setup "sh prepare.sh"', 'env DATA = "{node.data}"')}
{server("six", "::1", "sandbox")}
{server("mapped", "::ffff:127.0.0.1", "sandbox")}
{server("both", "::1 127.0.0.1 {node.ip}", "sandbox")}
{server("store", "0.0.0.0", 'cwd "{project}"', port=5432)}
service made {{
  sandbox
  command "./made.sh"
  ready   exec "test -e made.txt" within 60s
}}

scenario "files" {{
  cluster c {{ nodes 1 of web as w }}
  cluster d {{ nodes 1 of made as m
    depends on c }}
  {says("w", "add db.sqlite3", "2")}
  {says("w", "add ~/home.db", "1")}
  {says("w", "add OTHER/db.sqlite3", "2")}
  {says("w", "add linked.db", "3")}
  {says("w", "add $DATA/own.db", "1")}
  {says("w", "unix project.sock", "Connection refused")}
  {says("w", "unix OTHER/other.sock", "Connection refused")}
  {says("w", "own_unix own.sock", "connected")}
  expect count(files(w, "own.db")) == 1
  expect exec "sh -c 'ls uploads; cat made.txt'" on w has output == "new\\nmade\\n"
  expect exec "python3 inspect_node.py {{w.data}}" on w has output contains "/home.db"
  crash w
  expect call tables.rows() on w has value == 1
  start w
  wait until ready(w) within 60s
  {says("w", "add db.sqlite3", "3")}
}}

scenario "network" {{
  cluster s {{ nodes 1 of store as db }}
  cluster c {{
    nodes 1 of web as w
    nodes 1 of six as v
    nodes 1 of mapped as m
    nodes 1 of both as b
    depends on s
  }}
  {says("w", "add db.sqlite3", "2")}
  {says("w", "listen_again 127.0.0.1", "Address already in use")}
  {says("v", "listen_again ::1", "Address already in use")}
  {says("v", "ask ::1 3000", "::1")}
  {says("w", "ask localhost 3000", "127.0.0.1")}
  {says("w", "ask localhost 5432", "{w.ip}")}
  cut connections of w
  expect call app.say("ask localhost 5432") on w has value contains "onnection"
  {says("w", "ask localhost 5432", "{w.ip}")}
  cut connections of w silently
  {says("b", "ask localhost 5432", "{b.ip}")}
  heal
  wait until call app.say("peer") on w within 60s
  expect call app.say("ask localhost 5432") on w has value contains "onnection"
  {says("w", "ask localhost 5432", "{w.ip}")}
  isolate db
  {says("w", "ask localhost 5432 1", "timeout")}
  heal
  {says("w", "ask localhost 5432", "{w.ip}")}
  crash db
  {says("v", "ask localhost 5432", "Connection refused")}
}}
"""
PREPARE = """set -e
rm -r uploads; mkdir uploads; touch uploads/new
echo changed >>.env
mkdir -p ~/go/module; touch ~/go/module/file; chmod a-w ~/go/module
printf '#!/bin/sh\\necho made >made.txt; exec sleep 1000\\n' >made.sh; chmod +x made.sh
"""
INSPECT = """import os, sys
from planc_runtime.backend_support.node_inspector import NodeInspector
data = os.path.realpath(sys.argv[1])
address = f"{os.path.dirname(os.path.dirname(data))}/inspections.sock/w"
print([each.path for each in NodeInspector(address).sqlite_files([])])
"""


@pytest.fixture(autouse=True)
def _require_sandbox() -> None:
    if reason := network_mode.select().missing.get(network_mode.FILE_VIEW):
        pytest.skip(reason)


def contents(folder: Path) -> dict[Path, bytes]:
    own = {"reports", "generated", ".planc", ".cache", "__pycache__", ".pytest_cache"}
    files = (e for e in folder.rglob("*") if e.is_file() and own.isdisjoint(e.parts))
    return {each: each.read_bytes() for each in files}


def make_database(file: Path) -> None:
    with contextlib.closing(sqlite3.connect(file)) as database:
        database.executescript("create table notes (text); insert into notes values ('real')")


def test_nodes_work_as_usual_and_leave_the_real_files_and_sockets_alone(folder, user):
    home, other = folder / "home", folder / "other"
    root = home / "a, b:c"
    for each in (root / "plans", root / "uploads", other):
        each.mkdir(parents=True)
    plan = PLAN.replace("HOME", str(home)).replace("OTHER", str(other))
    files = {
        "planc.yaml": "plans: plans\n",
        "plans/p.plan": plan.replace("python3 inspect", f"{sys.executable} inspect"),
        "app.py": APP.read_text(),
        "prepare.sh": PREPARE,
        "inspect_node.py": INSPECT,
        ".env": "A=1\n",
        "uploads/old": "",
    }
    for name, text in files.items():
        (root / name).write_text(text)
    make_database(root / "db.sqlite3")
    make_database(other / "db.sqlite3")
    (root / "linked.db").symlink_to(other / "db.sqlite3")
    with socket.socket(socket.AF_UNIX) as first, socket.socket(socket.AF_UNIX) as second:
        for listener, path in ((first, root / "project.sock"), (second, other / "other.sock")):
            listener.bind(str(path))
            listener.listen()
        before = contents(folder)

        ended = launch.planc("run", "--on", "local", cwd=root, **sandboxes.as_user(user, folder))

    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "2 passed" in ended.stdout
    assert contents(folder) == before
    assert not list(root.glob("reports/**/sandbox"))


@pytest.mark.parametrize(
    ("file", "fault", "verdict"),
    [
        ("{n1.data}/own.db", "lose unsynced writes of n1; start n1", "passed"),
        ("db.sqlite3", "lose unsynced writes of n1; start n1", "inconclusive"),
        ("../outside.db", "lose unsynced writes of n1; start n1", "inconclusive"),
        ("db.sqlite3", 'fill disk of n1; call app.say("add db.sqlite3") on n1', "inconclusive"),
    ],
)
def test_a_disk_fault_never_passes_without_reaching_the_data(project, file, fault, verdict):
    shutil.copy(APP, "app.py")
    body = f"{says('n1', f'add {file}', '1')}; {fault}; expect n1.running"

    summary = project.run(CLIENT + WEB + ONE, body, "local")

    assert summary.verdict == verdict, summary.because


def test_services_share_a_localhost_but_each_keeps_its_own_ports(project):
    shutil.copy(APP, "app.py")
    name = 'env NAME = "{node.name}"'
    declarations = [
        server("web", "127.0.0.1", "sandbox", name),
        server("provider", "127.0.0.1", "sandbox", name, port=3001),
        "cluster webs { nodes 2 of web as w }\ncluster providers { nodes 1 of provider as p }\n",
    ]
    steps = [
        says("w2", "ask_name 3001", "p"),
        says("p", "ask_name 3000", "w1"),
        says("w2", "ask_name 3000", "w2"),
        says("w1", "ask_name 4000", "Connection refused"),
        says("p", "open_port 4000", "open"),
        'eventually within 60s call app.say("ask_name 4000") on w1 has value == "p"',
        says("w1", "open_port 4000", "open"),
        'eventually within 60s call app.say("ask_name 4000") on w1 has value == "w1"',
        says("w2", "ask_name 4000", "p"),
        says("p", "ask_name 4000", "p"),
        "crash p",
        says("w2", "ask_name 3001", "Connection refused"),
    ]

    summary = project.run("".join([CLIENT, *declarations]), "\n".join(steps), "local")

    assert summary.verdict == "passed", summary.because


def test_a_held_cluster_is_sandboxed_and_measured(project):
    shutil.copy(APP, "app.py")
    Path("plans/p.plan").write_text(f'library "p"\n{CLIENT}{WEB}{ONE}')

    ended = launch.planc(
        "up", "plans/p.plan", "--coverage", input=says("n1", "add db.sqlite3", "1") + "\nexit\n"
    )

    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert not Path("db.sqlite3").exists()
    assert 'hits="1"' in Path("reports/.up/p/coverage.xml").read_text().partition("app.py")[2]


def test_a_build_gets_only_the_variables_that_locate_data(project):
    Path(".env").write_text(
        "CACHE_URL=redis://localhost\nFILE=file:./dev.db\nNODE_ENV=production\n"
    )
    Path("build.sh").write_text('echo "$URL $CACHE_URL ${NODE_ENV-} $FILE $DATA" >built')
    shutil.copy(APP, "app.py")
    lines = ['build command "sh build.sh"', 'env from ".env"', 'env DATA = "{node.data}/files"']
    lines += ['env URL = "postgres://db.test/shop"', 'env OWN = "{node.ip}:{port.line}"']
    cluster = 'cluster c { nodes 1 of web\nalias "db.test" }\n'
    declarations = server("web", "::1", "sandbox", *lines) + cluster

    summary = project.run(declarations, "expect n1.running", "local")

    url, cache, file, data = Path("built").read_text().split()
    assert (url, cache) == ("postgres://db.test/shop", "redis://localhost"), summary.because
    assert file == "file:./dev.db"
    assert not Path(data).parent.exists()


def test_a_node_runs_what_its_build_wrote_over_a_file_of_the_developer(project):
    Path("app.py").write_text("old")
    clean = 'build command "rm -r reports"'
    web = server("web", "::1", "sandbox", f'build command "cp {APP} app.py"', clean)

    summary = project.run(CLIENT + web + ONE, says("n1", "add db", "1"), "local")

    assert (summary.verdict, Path("app.py").read_text()) == ("passed", "old"), summary.because


def test_a_command_can_signal_a_node_and_a_crash_ends_its_daemons(project):
    Path("start.sh").write_text(
        "(setsid sleep 1000 & echo $! >daemon.pid); echo $$ >web.pid; exec sleep 1000"
    )
    web = 'service web {\nsandbox\ncommand "sh start.sh"\nready exec "test -s web.pid"'
    web += " within 60s\n}\n"
    body = """
    expect exec "sh -c 'kill -0 $(cat web.pid daemon.pid)'" on n1
    crash n1
    expect exec "sh -c '! kill -0 $(cat daemon.pid)'" on n1
    """

    summary = project.run(web + ONE, body, "local")

    assert summary.verdict == "passed", summary.because


def test_a_container_that_refuses_a_pid_namespace_gets_a_warning(folder):
    if os.geteuid() != 0:
        pytest.skip("only root can hide a part of /proc, as a container does")
    web = server("web", "::1", "sandbox", f'build command "cp {APP} app.py"')
    (folder / "plans").mkdir()
    (folder / "plans/p.plan").write_text(f'plan "p"\n{web}{ONE}scenario "s" {{ expect ready(n1) }}')
    uid = sandboxes.ORDINARY_USER
    script = (
        f"mount --bind /dev/null /proc/version && setpriv --reuid {uid} --regid {uid} "
        f"--clear-groups {sys.executable} -m planc run --on local"
    )
    env = sandboxes.as_user(uid, folder, COLUMNS="400")["env"]

    output = subprocess.check_output(
        ["unshare", "--mount", "sh", "-c", script], cwd=folder, env=env, text=True
    )

    for subject in ("the build of web", "n1"):
        assert f"warning: {subject} can signal your own processes" in output
