"""What a plan leaves out is filled in so that a broken system fails, and a healthy one passes."""

from pathlib import Path

import pytest

from support.running import ran

APP = """
import asyncio
import json
import os

values = {}


async def answer(method, key, body):
    if method == "PUT":
        values[key] = body["value"]
    elif method == "POST":
        if values.get(key) != body["old"]:
            return 409
        if os.environ["BROKEN"] == "yes":
            await asyncio.sleep(0.02)
        values[key] = body["new"]
    return 200


async def serve(reader, writer):
    while line := await reader.readline():
        method, key, _ = line.decode().split()
        head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode().lower()
        size = int(head.partition("content-length:")[2].partition("\\r")[0] or 0)
        status = await answer(method, key, json.loads(await reader.readexactly(size) or "{}"))
        body = json.dumps({"value": values.get(key)}).encode()
        writer.write(b"HTTP/1.1 %d\\r\\ncontent-length:%d\\r\\n\\r\\n" % (status, len(body)) + body)


async def store(node):
    await (await asyncio.start_server(serve, "0.0.0.0", 8000)).serve_forever()


async def worker(node):
    await asyncio.sleep(1 if os.environ["BROKEN"] == "yes" else 1000)
    raise KeyError("job")
"""
STORE = """plan "Defaults"
service store {
  python "strict_app:store"
  ports http 8000
  env BROKEN = "ANSWER"
}
cluster stores { nodes 1 of store }
client kv {
  read(k) GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
  cas(k, old, new) POST "/{k}" json { old: old, new: new } fails when code == 409
}
"""
WORKER = """service worker {
  python "strict_app:worker"
  env BROKEN = "ANSWER"
}
cluster workers {
  nodes 1 of worker as w
  depends on stores
}
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("plans/strict_app.py").write_text(APP)

    def run(broken, declarations, body):
        text = f'{STORE}{declarations}\nscenario "case" {{\n{body}\n}}\n'
        return ran(tmp_path, text.replace("ANSWER", broken))[0]

    return run


@pytest.mark.parametrize(
    ("broken", "workload", "verdict"),
    [
        ("yes", "", "failed"),
        ("no", "", "passed"),
        ("yes", "workload kv on stores { client kv }", "failed"),
        ("yes", "workload kv on stores {\n client kv\n clients 1\n}", "passed"),
    ],
)
def test_a_race_needs_no_clients_line(run, broken, workload, verdict):
    summary = run(broken, workload, "run kv for 5s at 50/s\nexpect history is linearizable")

    assert summary.verdict == verdict, summary.because


@pytest.mark.parametrize(
    ("broken", "line", "verdict", "nodes"),
    [
        ("yes", "", "failed", 2),
        ("no", "", "passed", 2),
        ("yes", 'allow worker-not-started "the jobs must pile up"', "passed", 1),
    ],
)
def test_a_declared_worker_starts(run, broken, line, verdict, nodes):
    summary = run(broken, WORKER, f'{line}\ncall kv.write("a", 1)\nwait 2s')

    assert (summary.verdict, len(summary.nodes)) == (verdict, nodes), summary.because


@pytest.mark.parametrize(("line", "verdict"), [("", "failed"), ("clients 1", "passed")])
@pytest.mark.parametrize("check", ["", "expect history is linearizable"])
def test_a_condition_is_judged_with_the_same_clients_in_every_run(run, line, verdict, check):
    settings = f" client kv\n mix read 50%, write 50%\n think 1s\n {line}"
    body = f"run kv for 30s\nexpect len(history) < 60\n{check}"

    summary = run("no", f"workload kv on stores {{\n{settings}\n}}", body)

    assert (summary.verdict, summary.excuses) == (verdict, []), summary.because


def test_an_allowed_outage_may_outlast_the_load(run):
    workload = "workload kv on stores {\n client kv\n mix read 50%, write 50%\n think 100ms\n}"
    body = """stress off
run kv for 3s { at 1s crash n1 }
run kv for 500ms
allow outage "the lock stays"
expect availability after heal < 100%"""
    hanging = APP.replace(
        "async def store(node):\n",
        """async def hang(reader, writer):
    await asyncio.sleep(1000)


async def store(node):
    handler = hang if (node.data / "lock").exists() else serve
    (node.data / "lock").touch()
""",
    ).replace("start_server(serve", "start_server(handler")
    Path("plans/strict_app.py").write_text(hanging)

    summary = run("no", workload, body)

    assert summary.verdict == "passed", summary.because
    assert "allowed outage" in [each.name for each in summary.excuses]
