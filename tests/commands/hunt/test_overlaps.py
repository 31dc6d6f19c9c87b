"""A hunt runs the trials that `explore together` has left out, and prints the replay."""

import re
import shlex
import sys
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc, planc

__all__ = ["planc"]
pytestmark = pytest.mark.system

SERVICE = """
import sqlite3, sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

def sql(text, *values):
    with closing(sqlite3.connect("jars.db", isolation_level=None)) as db:
        return db.execute(text, values).fetchall()

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        [(scoops,)] = sql("select scoops from jars")
        sql("update jars set scoops = ? + 1", scoops)
        self.do_GET()

    def do_GET(self):
        self.send_response(204)
        self.end_headers()

sql("create table if not exists jars (id integer primary key, scoops)")
sql("insert or ignore into jars values (1, 0)")
ThreadingHTTPServer((sys.argv[1], 8000), Handler).serve_forever()
"""
FIXED = SERVICE.replace('? + 1", scoops', 'scoops + 1"')
PLAN = """plan "Jars"
service web {
  command "PYTHON {project}/app.py {node.ip}"
  ports http 8000
}
cluster app { nodes 1 of web }
client shop over http on port http {
  scoop() POST "/"
  show() GET "/"
}
scenario "overlaps" {
  allow idle-faults "only a hunt has time for the trials"
  explore together for 0s {
    call shop.scoop()
    call shop.show()
    # known
  }
}
""".replace("PYTHON", sys.executable)
LOAD = """
workload reads on app {
  client shop
  mix show 100%
  rate 20/s
}
scenario "reads" {
  run reads for 1s
}
"""


@pytest.fixture(autouse=True)
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("plans/jars.plan").write_text(PLAN)
    Path("planc.yaml").write_text("backend: local\n")
    Path("app.py").write_text(SERVICE)


def test_the_replay_of_a_finding_fails_until_the_fix(planc: Planc) -> None:
    done = planc("hunt")
    assert done.status == 1, done.out
    assert "none left" in done.out
    [(name, page)] = re.findall(r"1\. (\w+)  lost data: .*\n +report: (.*)#\1\n", done.out)
    assert f'id="{name}"' in Path(page).read_text()
    assert f'name="finding {name}"' in Path("reports/hunted/junit.xml").read_text()
    [replay] = (e.partition("replay: ")[2] for e in done.out.splitlines() if "replay: " in e)
    arguments = shlex.split(replay)[1:]
    assert arguments[-2:] == ["--calls", "shop.scoop,shop.scoop"]

    assert planc(*arguments).status == 1
    Path("app.py").write_text(FIXED)
    assert planc(*arguments).status == 0


def test_a_replay_of_an_unknown_call_does_not_pass(planc: Planc) -> None:
    done = planc("run", "--calls", "shop.scoop,shop.scop")
    assert done.status == 2
    assert "did you mean `shop.scoop`" in done.err


def test_a_known_bug_does_not_fail_the_hunt(planc: Planc) -> None:
    mark = 'xfail lost-update by shop.scoop in "jars" "ticket 12"'
    Path("plans/jars.plan").write_text(PLAN.replace("# known", mark))
    done = planc("hunt", "--first")
    assert done.status == 0, done.out
    assert "its reason: ticket 12" in done.out


@pytest.mark.nightly
def test_the_other_scenarios_are_hunted_too(planc: Planc) -> None:
    Path("plans/jars.plan").write_text(PLAN + LOAD)
    done = planc("hunt", "--runs", "1", "--seed", "1")
    assert done.status == 1, done.out
    assert "hunting with 1 scenario " in done.out
    assert "1 schedule, " in done.out


@pytest.mark.nightly
def test_a_finding_counts_although_the_hunt_ends_before_its_scenario(planc: Planc) -> None:
    Path("plans/jars.plan").write_text(PLAN.removesuffix("}\n") + "  wait 5min\n}\n")
    done = planc("hunt", "--for", "40s")
    assert done.status == 1, done.out
    assert "did not fit into the hunt" in done.out
