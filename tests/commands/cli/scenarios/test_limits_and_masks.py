"""Values that grow through `set`, and credentials that only a response reveals."""

import json
from pathlib import Path

import pytest

pytestmark = pytest.mark.process

TOKEN = "q7Lw2xVn93Kd"
SERVER = f'''
import asyncio


async def serve(reader, writer):
    await reader.readuntil(b"\\r\\n\\r\\n")
    body = b'{{"token": "{TOKEN}"}}'
    print("issued", "{TOKEN}", flush=True)
    writer.write(b"HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n%b" % (len(body), body))
    writer.close()


async def main(node):
    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
'''
HEAD = """plan "Values"
service shop {
  python "server:main"
  ports  http 8000
}
client api {
  login() GET "/login" returns json.token
  grow() flow {
    let s = "ab"
    repeat 40 times { set s = s + s }
    call login()
  }
}
"""
GROWTH = {
    ('"ab"', "s + s"): "size of the value",
    ('"ab"', '"{s}{s}"'): "size of the value",
    ("[1]", "s + s"): "size of the value",
    ("[]", "[s, s]"): "size of the value",
    ("{}", "{a: s, b: s}"): "size of the value",
    ('"ab"', "s * 100_000"): "size of a value",
    ("[]", "[s]"): "depth of the value",
    ("3", "s * s"): "number of digits",
}


def run(planc, bodies):
    Path("plans/server.py").write_text(SERVER)
    scenarios = (f'scenario "case {n}" {{\n{body}\n}}\n' for n, body in enumerate(bodies))
    Path("plans/small.plan").write_text(HEAD + "".join(scenarios))
    done = planc("run")
    assert Path("reports/small/summary.json").exists(), done.out + done.err
    return done, json.loads(Path("reports/small/summary.json").read_text())["scenarios"]


def test_a_value_that_grows_is_refused_at_its_limit(project, planc):
    loops = [
        f"let s = {a}\nrepeat 300 times {{ set s = {b} }}\nexpect s != none" for a, b in GROWTH
    ]
    appends = "let s = []\nrepeat 300 times { set s = s + [{id: 1}] }\nexpect count(s) == 300"
    _, (healthy, *refused) = run(planc, [appends, *loops, "call api.grow()"])
    assert healthy["verdict"] == "passed"
    for summary, limit in zip(refused, [*GROWTH.values(), "size of the value"], strict=True):
        assert (summary["verdict"], limit in summary["because"]) == ("error", True), summary[
            "because"
        ]


def test_a_value_that_one_line_masks_is_masked_everywhere(project, planc):
    lines = [
        'expect call api.login() has value == "x"',
        'let t = call api.login()\nexpect t == "x"',
    ]
    done, _ = run(planc, lines)
    assert '"token": "***' in done.out
    assert TOKEN not in done.out
    files = [each for each in Path("reports").rglob("*") if each.is_file()]
    assert [each for each in files if TOKEN.encode() in each.read_bytes()] == []
