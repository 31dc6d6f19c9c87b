"""On real servers, a load begins and ends with its block, and slow logins are few."""

from pathlib import Path

import pytest

from planc_vocabulary.additions import Added

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]

SERVER = """
import sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(self.path == "/slow-hash")
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\nok")
    do_PUT = do_GET

ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
"""
PLAN = """
service app { command "python3 {project}/server.py {node.ip} {port.http}"; ports http 8000; }
cluster c { nodes 1 of app }
client account over http on port http { log_in() GET "/slow-hash" returns text }
client site over http on port http { write(k, v) PUT "/{k}/{v}"; auth call account.log_in(); }
workload users on c { client site; clients 2; think 1h; }
"""


@pytest.mark.parametrize(("setting", "run"), [("stress off", "declared"), ("", "stress")])
def test_a_block_waits_for_logins_but_not_for_the_last_think(project, setting, run):
    Path("server.py").write_text(SERVER)
    block = "run users for 2s { at 500ms wait 1ms }"

    summary = project.run(PLAN, f"timeout 60s; {setting}; {block}; expect n1.running", "local")

    assert (summary.verdict, summary.run) == ("passed", run), summary.because
    [step] = (each for each in project.events("step") if each["text"].startswith("wait"))
    assert project.events("workload")[0]["t"] < step["t"]
    assert summary.workloads[0].operations == 2


def test_the_lookups_of_a_check_share_a_login(project):
    Path("server.py").write_text(SERVER)
    plan = PLAN.replace("auth call", 'find(v) GET "/{v}" returns v; auth call')
    writes = "for v in [1, 2, 3, 4] { call site.write(v, v) on c }"
    check = "expect every acknowledged site.write appears at least once in call site.find(v) on c"

    summary = project.run(plan, f"{writes}; {check} within 60s", "local")

    assert summary.verdict == "passed", summary.because
    assert summary.added[Added.LOGIN] == 1
