"""On real servers, no wait outlasts a node that has exited, unless something may start it."""

from pathlib import Path

import pytest

from planc_runtime.engine.evidence import final_reads
from planc_runtime.engine.startup import start_waiter
from planc_runtime.suites import recovery as commands
from support.running import ran

pytestmark = [pytest.mark.system, pytest.mark.realtime, pytest.mark.only_on("Linux")]

SERVER = """
import os, sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Handler(BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        if self.path == "/feed":
            self.wfile.write(b"HTTP/1.0 200 X\\r\\nContent-Type: text/event-stream\\r\\n\\r\\n")
            time.sleep(3600)
        Handler.status = 500 if self.path == "/break" else self.status
        self.wfile.write(b"HTTP/1.0 %d X\\r\\nContent-Length: 1\\r\\n\\r\\n1" % self.status)
        if self.path == "/exit":
            os._exit(3)
    do_PUT = do_GET

ThreadingHTTPServer((sys.argv[1], 8000), Handler).serve_forever()
"""
SERVICE = """plan "Exits"
service server {
  command "python3 server.py {node.ip}"
  file    "server.py" from "server.py"
  ports   http 8000
}
"""
PLAN = (
    SERVICE
    + """cluster web { nodes 1 of server as app }
client site over http on port http {
  read(k)     GET "/{k}" returns json
  write(k, v) PUT "/{k}/{v}"
  send(path)  GET "/{path}"
}
workload traffic on web {
  client site
  rate 10/s
  mix read 50%, write 50%
}
fault exits {
  call site.send("exit")
  wait until not app.running within 1min
}
fault recovers { eventually within 1h ready(web) }
"""
)
EARLY = "ended early, because app has exited, and nothing restarts it"
BEGINS = "sh -c 'touch {project}/begun; exec sleep 3600'"


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("plans: plans\n")
    Path("plans/server.py").write_text(SERVER)

    def run(body, plan=PLAN):
        scenario = f'scenario "s" {{\n stress off\n timeout 2min\n {body}\n}}'
        return ran(tmp_path, plan + scenario, "local")[0]

    return run


def test_a_wait_ends_unless_a_statement_beside_it_may_start_the_node(run):
    in_vain = [
        "recovers()",
        "together {\n recovers()\n wait 10ms\n }",
        "run traffic {\n for each_time in [1] {\n together {\n recovers()\n recovers()\n }\n }\n }",
        "run traffic {\n at 0s {\n recovers()\n start app\n recovers()\n exits()\n }\n }",
    ]
    late = "wait 600ms\n start app"
    revived = [
        "run traffic {\n recovers()\n at 600ms start app\n }",
        "together {\n recovers()\n late_start()\n }",
        f"run traffic {{\n recovers()\n for each_time in [1] {{\n {late}\n }}\n }}",
    ]
    body = ["mortal", "exits()", *in_vain, *(f"{each}\n exits()" for each in revived)]
    until = "run traffic until ready(web) within 100s"

    summary = run("\n".join([*body, until]), f"{PLAN}fault late_start {{\n {late}\n }}\n")

    results = [(each.result, EARLY in each.measured) for each in summary.expectations]
    assert results == [*[("failed", True)] * 5, *[("passed", False)] * 4, ("failed", True)]
    assert summary.workloads[-1].operations < 900  # Its whole bound would have 1,000.


@pytest.mark.parametrize(
    "wait", [f'setup "{BEGINS}"', 'ready log "never" within 1h'], ids=["set-up", "probe"]
)
def test_a_start_does_not_wait_for_a_dependency_that_has_exited(run, monkeypatch, wait):
    monkeypatch.setattr(start_waiter, "STABLE", 0.2)
    plan = f"""plan "Exits"
service database {{
  command "sh -c 'until test -e {{project}}/begun; do sleep .02; done; exit 3'"
}}
service idle {{ command "sleep 3600" }}
service server {{
  command "{BEGINS}"
  {wait}
}}
cluster db {{ nodes 1 of database as app }}
cluster middle {{
  nodes 1 of idle
  depends on db
}}
cluster web {{
  nodes 1 of server as front
  depends on middle
}}
"""
    summary = run("expect web.front.running", plan)

    assert summary.verdict == "failed"
    assert "the wait for the start of web.front ended early, because db.app" in summary.because
    assert [each.status for each in summary.exits] == [3]


def test_a_failed_scenario_waits_only_once_for_its_final_reads(run, monkeypatch):
    monkeypatch.setattr(final_reads, "PATIENCE", 1.5)
    durable = "expect no acknowledged write is lost"
    broken = 'run traffic for 300ms\n expect call site.send("break")'

    summary = run(f"{broken}\n {durable}\n {durable}")

    _, first, second = summary.expectations
    assert (first.result, second.result) == ("inconclusive", "inconclusive")
    assert "did not serve again within 1.5 s" in first.measured
    assert "ended early, because the scenario has failed" in second.measured


MESSAGES = (
    SERVICE
    + """cluster web { nodes 1 of server as app }
client site over http on port http {
  enqueue(v)    PUT "/{v}"
  dequeue()     GET "/next" returns json.value
  publish(k, v) PUT "/{k}/{v}"
  send(path)    GET "/{path}"
}
client live over sse on port http { feed(k) GET "/feed" returns text }
workload traffic on web {
  client site
  rate 20/s
  LOAD
}
fault exits {
  call site.send("exit")
  wait until not app.running within 1min
}
"""
)


def test_a_queue_is_not_awaited_for_its_missing_messages(run):
    body = "mortal\n run traffic for 300ms\n exits()\n expect history is at-least-once"

    summary = run(body, MESSAGES.replace("LOAD", "mix enqueue 100%"))

    assert summary.verdict == "inconclusive", summary.because
    assert f"the wait for missing messages {EARLY}" in summary.remarks


def test_a_subscriber_is_not_awaited_for_its_missing_messages(run):
    load = "mix publish 100%\n keys 1 uniform\n subscribers 1 of live.feed"
    body = "mortal\n run traffic for 1500ms { at 1s exits() }\n expect history is at-least-once"

    summary = run(body, MESSAGES.replace("LOAD", load))

    assert summary.verdict == "inconclusive", summary.because
    assert EARLY in summary.model_dump_json()


def test_a_search_does_not_wait_for_the_backlog_of_its_last_trial(run):
    trial = "run traffic for 300ms\n expect availability > 90%"

    summary = run(f"mortal\n exits()\n for size in [1, 2, 3] find largest {{\n {trial}\n }}")

    [search] = summary.expectations
    assert search.result == "inconclusive"
    assert "cannot recover from the previous trial, because app has exited" in search.measured


SUITE = """
workload checks on web {
  command "python3 -c 'import sys, urllib.request as r; r.urlopen(sys.argv[1])' {url(node)}"
}
"""


def test_a_test_command_is_not_repeated_for_its_whole_bound(run, monkeypatch):
    monkeypatch.setattr(commands, "recovery_bound", lambda _: 3600.0)
    body = "mortal\n run checks for 1s {\n at 0s pause app for 10ms\n at 300ms exits()\n }"

    summary = run(body, PLAN + SUITE)

    assert summary.verdict == "failed"
    assert "when app has exited, and nothing restarts it" in summary.because
