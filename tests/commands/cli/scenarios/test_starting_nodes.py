"""A line waits for the restarted nodes that it uses, unless it tests their start."""

import json
from pathlib import Path

import pytest

pytestmark = pytest.mark.process

SERVER = '''
import asyncio
import json


async def main(node):
    """Listen after 300 ms. `early` listens at once, and `stuck` is never ready a second time."""
    mode, started = node.params["mode"], node.data / "started"
    is_stuck, is_loaded = mode == "stuck" and node.index == 1 and started.exists(), False
    started.touch()

    async def serve(reader, writer):
        try:
            path = (await reader.readuntil(b"\\r\\n\\r\\n")).split()[1].decode()
        except (OSError, asyncio.IncompleteReadError):
            return
        bodies = {"/status": json.dumps({"loaded": is_loaded}), "/metrics": "items 1\\n"}
        body = bodies.get(path, "OK" if is_loaded or is_stuck else "EMPTY")
        code = 503 if path == "/ping" and not is_loaded else 200
        head = f"HTTP/1.1 {code} X\\r\\nConnection: close\\r\\nContent-Length: {len(body)}"
        writer.write(f"{head}\\r\\n\\r\\n{body}".encode())
        await writer.drain()
        writer.close()

    await asyncio.sleep(0 if mode == "early" else 0.3)
    server = await asyncio.start_server(serve, node.ip, node.ports["http"])
    await asyncio.sleep(0.3 if mode == "early" else 0)
    is_loaded = not is_stuck
    if is_stuck:
        print("waiting for the lock of the index", flush=True)
    await server.serve_forever()


async def connects(nodes):
    [node] = nodes
    _, writer = await asyncio.open_connection(node.ip, 8000)
    writer.close()
    return True
'''
HEAD = """plan "Starts"
service queue {
  python  "server:main"
  ports   http 8000
  param   mode = "MODE"
  ready   GET "/ping" on http within 2s
  status  GET "/status" on http
  metrics GET "/metrics" on http
}
cluster store {
  nodes 2 of queue
  spare 1 of queue
}
client api {
  stats() GET "/stats" returns text
}
"""
USE = 'expect call api.stats() on n1 has value == "OK"'
WAITING = [
    *(
        f"{fault}\n{USE}"
        for fault in (
            "restart n1",
            "restart n1 for 1s",
            "crash n1 for 1s",
            "stop n1\nstart n1",
            "crash n1\nheal",
            "lose unsynced writes of n1 for 1s",
            "over 1s { at 900ms restart n1 }",
            "over 1s { at 500ms crash n1 }",
        )
    ),
    "start n3\ncall api.stats() on n3",
    *(
        f"restart store\n{line}"
        for line in (
            "call api.stats()",
            "call api.stats() on each of store",
            'let reply = call api.stats()\nexpect reply == "OK"',
            "expect call api.stats() has error == none",
            'http GET "{url(n1)}/stats"',
            'python "server:connects"(n1)',
            'expect python "server:connects"(n1)',
            'expect metric(n1, "items") == 1',
            'let items = metric(n1, "items")\nexpect items == 1',
            "expect n1.status.loaded",
            "let loaded = n1.status.loaded\nexpect loaded",
            "stays for 1s call api.stats()",
            "together {\ncall api.stats() on n1\ncall api.stats() on n2\n}",
        )
    ),
]
NOT_WAITING = [
    f"restart n1\n{line}\nexpect not ready(n1)"
    for line in (
        'expect call api.stats() on n1 has error contains "refused"',
        "expect call api.stats() on n1 fails",
        "call api.stats() on n2",
        'over 100ms { expect call api.stats() on n1 has outcome != "ok" }',
    )
]


@pytest.fixture
def results(project, planc):
    """Run one scenario for each body, and return their summaries by body."""

    def run(mode, bodies, *options):
        Path("plans/server.py").write_text(SERVER)
        scenarios = (f'scenario "case {n}" {{\n{body}\n}}\n' for n, body in enumerate(bodies))
        Path("plans/small.plan").write_text(HEAD.replace("MODE", mode) + "".join(scenarios))
        done = planc("run", *options)
        assert Path("reports/small/summary.json").exists(), done.out + done.err
        found = json.loads(Path("reports/small/summary.json").read_text())["scenarios"]
        return dict(zip(bodies, found, strict=True))

    return run


def failures(summaries):
    return {
        body: each["because"] for body, each in summaries.items() if each["verdict"] != "passed"
    }


def test_a_healthy_server_passes_after_each_kind_of_start(results):
    assert failures(results("slow", [*WAITING, *NOT_WAITING])) == {}


def test_a_node_that_answers_too_early_can_be_tested(results):
    call = "call api.stats() on n1"
    tests = [
        f'over 1s {{\nat 0s restart n1\nalways {call} has outcome != "ok" or value == "OK"\n}}',
        f"restart n1\nwait 100ms\nexpect {call} fails",
    ]
    assert list(failures(results("early", [*tests, WAITING[0]]))) == tests
    assert failures(results("slow", tests[:1])) == {}


def test_a_node_that_never_gets_ready_fails_the_line_that_needs_it(results):
    needless = ["call api.stats()", f"pause n2\n{USE}", 'python "server:connects"(n1)']
    needed, *others = results("stuck", [f"restart n1\n{e}" for e in (USE, *needless)]).values()
    assert needed["verdict"] == "failed"
    assert "n1 was not ready within 2 s" in needed["because"]
    assert "waiting for the lock of the index" in json.dumps(needed)
    for each in others:
        assert any("the next line ran all the same" in remark for remark in each["remarks"])


@pytest.mark.realtime
def test_a_real_process_is_awaited_too(results):
    assert failures(results("slow", WAITING[:1], "--on", "local")) == {}
