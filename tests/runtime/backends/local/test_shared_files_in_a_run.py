"""End-to-end tests of `planc run` with real services that do or do not share files."""

import sys

import pytest
from tests.commands.cli.conftest import planc, project

from planc_runtime.linux.detection import network_mode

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


def test_services_with_a_database_in_the_project_overlap_and_share_no_row(starts, project):
    output, repeated = starts(project, **dict.fromkeys("abc", VISIT("add", 1)))
    assert (repeated, "runs alone" in output) == ([], False), output
    assert not (project / "app.db").exists()


def test_python_in_the_project_runs_once_and_in_order(starts, project):
    (project / "plans/own.py").write_text("def note(x):\n    open('order', 'a').write(x)\n")
    _, repeated = starts(project, **{e: f'{VISIT("", 0)}\npython "own:note"("{e}")' for e in "abc"})
    assert (repeated, (project / "order").read_text()) == (["a+", "b", "c"], "abc")
