"""End-to-end tests of `planc run` with real services that do or do not share files."""

import sqlite3
import sys
from contextlib import closing

import pytest
from tests.commands.cli.conftest import planc, project

from planc_runtime.optional.linux.detection import network_mode

__all__ = ["planc", "project"]
pytestmark = [pytest.mark.cold, pytest.mark.process]

CONFTEST = """
import asyncio, os, time
from pathlib import Path
from planc_runtime.engine.lifecycle import Lifecycle
from planc_runtime.pytest_plugin import starved_runs
from planc_host import host_admission, host_load

SESSION, STARTS = os.getpid(), Path(__file__).with_name("starts")
host_admission.SPACING, host_admission.PERIOD = 0, 0.01
host_load.HostLoad.read = lambda _: host_load.Reading(time.monotonic(), 0, 1e12)
starved_runs.lack_of_cpu = lambda *_, **__: ""
drive = Lifecycle._drive

async def meet_first(self, parameters):
    is_fork = os.getpid() != SESSION
    with STARTS.open("a") as file:
        file.write(self.config.declaration.title + ("+ " if is_fork else " "))
    while is_fork and STARTS.read_text().count("+") < 3:
        await asyncio.sleep(0.01)
    await drive(self, parameters)

Lifecycle._drive = meet_first
"""
SERVICE = """
import http.server, sqlite3, sys

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        count = 0
        with open(sys.argv[2] + "/access.log", "a") as log:
            print(self.path, file=log)
        if self.path == "/add":
            with sqlite3.connect(sys.argv[3] + "/app.db") as database:
                database.execute("create table if not exists visits (x)")
                count = database.execute("insert into visits values (1)").lastrowid
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(count).encode())

http.server.HTTPServer((sys.argv[1], 8000), Handler).serve_forever()
"""
HEAD = """plan "Visits"
service app {{
  command "{python} -S {project}/app.py {{node.ip}} {project} {store}"
  ports   http 8000
  ready   GET "/" on http within 60s
}}
cluster one {{ nodes 1 of app }}
"""
VISIT = 'let reply = http GET "http://{{one.n1.ip}}:8000/{}"\nexpect reply.text == "{}"'.format


@pytest.fixture
def starts(project, planc):
    """Run three scenarios, which all start at once. Return the output, and the repeated ones."""
    if "cut_silently" not in network_mode.select().capabilities:
        pytest.skip("this host has no test network")

    def run(store, **bodies):
        (project / "conftest.py").write_text(CONFTEST)
        (project / "app.py").write_text(SERVICE)
        head = HEAD.format(python=sys.executable, project=project, store=store)
        scenarios = (f'scenario "{name}" {{\n{body}\n}}\n' for name, body in bodies.items())
        (project / "plans/small.plan").write_text(head + "".join(scenarios))
        done = planc("run", "--on", "local")
        assert (done.status, "3 passed" in done.out) == (0, True), done.out + done.err
        found = (project / "starts").read_text().split()
        assert sorted(found[:3]) == ["a+", "b+", "c+"]
        return done.out + done.err, found[3:]

    return run


def test_services_with_their_own_data_and_one_log_overlap(starts):
    output, repeated = starts("{node.data}", **dict.fromkeys("abc", VISIT("add", 1)))
    assert (repeated, "runs alone" in output) == ([], False), output


def test_a_database_in_the_project_is_written_as_in_sequence(starts, project):
    output, repeated = starts(project, a=VISIT("", 0), b=VISIT("add", 1), c=VISIT("add", 2))
    assert repeated == ["b+", "c"]
    assert f"writes {project}/app.db, which scenarios would share" in output


@pytest.mark.realtime
@pytest.mark.parametrize(
    ("store", "visits", "take_turns"), [("{project}", 2, True), ("{node.data}", 0, False)]
)
def test_workers_take_turns_only_for_a_shared_file(
    starts, project, planc, store, visits, take_turns
):
    # Both workers have their seats before either starts its node.
    meeting = CONFTEST.replace("os.getpid() != SESSION", "True").replace("< 3", "< 2")
    (project / "conftest.py").write_text(meeting)
    (project / "app.py").write_text(SERVICE)
    head = HEAD.format(python=sys.executable, project=project, store=store)
    body = 'let reply = http GET "http://{one.n1.ip}:8000/add"\nexpect reply.status == 200'
    scenarios = (f'scenario "{name}" {{\n{body}\n}}\n' for name in "ab")
    (project / "plans/small.plan").write_text(head + "".join(scenarios))

    done = planc("run", "--on", "local", "-n", "2")

    assert (done.status, "2 passed" in done.out) == (0, True), done.out + done.err
    assert (f"writes {project}/app.db" in done.out + done.err) is take_turns
    assert len((project / "starts").read_text().split()) == 2 + visits
    with closing(sqlite3.connect(project / "app.db")) as database:
        database.execute("create table if not exists visits (x)")
        assert database.execute("select count(*) from visits").fetchone() == (visits,)


def test_a_command_and_python_in_the_project_run_once_and_in_order(starts, project):
    (project / "plans/own.py").write_text("def note():\n    open('order', 'a').write('b')\n")
    command = f"exec \"sh -c 'printf a >>{project}/order'\" on one.n1"
    bodies = {"a": command, "b": 'python "own:note"()', "c": command.replace("f a", "f c")}
    _, repeated = starts(project, **{k: f"{VISIT('', 0)}\n{v}" for k, v in bodies.items()})
    assert (repeated, (project / "order").read_text()) == (["a+", "b", "c"], "abc")
