"""Tests of 404, 202, 304 and a client's `absent` and `ok on`, in whole plans on the simulator."""

from pathlib import Path

import pytest
from tests.support.running import ran

from planc.cli.main import main
from planc_runtime.results.summary import ScenarioSummary

SERVICE = """
import asyncio, json, time

ABSENT = {"flag": (200, {"found": False}), "odd": (500, {"error": "no key"})}


async def main(node):
    kept, began = {}, time.monotonic()

    def answer(method, mode, key, body):
        late = time.monotonic() - began > 1
        if mode == "wrong":
            return 404, {}
        if mode == "busy" and late:
            return 429, {}
        if mode == "cached":
            return 304, None
        if method == "PUT" and mode == "later":
            asyncio.get_running_loop().call_later(0.2, kept.__setitem__, key, body)
            return 202, {"job": 7}
        if method == "PUT":
            kept[key] = body
            return 200, {}
        if key not in kept:
            return ABSENT.get(mode, (404, {}))
        if mode == "garbled" and late:
            return 200, "<html>"
        return 200, kept.pop(key) if method == "DELETE" else kept[key]

    async def serve(reader, writer):
        while line := await reader.readline():
            head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode().lower()
            size = int(head.partition("content-length:")[2].split("\\r")[0] or 0)
            body = json.loads(await reader.readexactly(size) or "null")
            method, path, _ = line.decode().split()
            status, said = answer(method, *path[1:].split("/"), body)
            data = (json.dumps(said) if isinstance(said, dict) else said or "").encode()
            head = f"HTTP/1.1 {status} -\\r\\nContent-Length: {len(data)}\\r\\n\\r\\n"
            writer.write(head.encode() + data)

    await (await asyncio.start_server(serve, node.address, 80)).serve_forever()
"""
PLAN = """plan "statuses"
service app {
  python "app:main"
  ports  http 80
}
cluster one { nodes 1 of app }
client kv over http on port http {
  read(k)     GET "/MODE/{k}" returns json.value or none
  write(k, v) PUT "/MODE/{k}" json { value: v } returns json.job or none
  delete(k)   DELETE "/MODE/{k}"
  absent(k)   GET "/MODE/{k}"
  ok(k)       POST "/MODE/{k}"
  SETTING
}
workload load on one {
  client kv
  rate   40/s
  keys   3 uniform
  mix    MIX
}
"""
LINEARIZABLE = "run load for 2s\nexpect history is linearizable"
AVAILABLE = "run load for 2s\nexpect availability >= 100%"
IS_NONE = 'expect call kv.read("a") has value == none'
FOUND = 'call kv.write("a", 1)\ncall kv.read("a")'


def verdicts(
    project: Path,
    mode: str,
    setting: str,
    *bodies: str,
    mix: str = "read 50%, write 30%, delete 20%",
) -> list[ScenarioSummary]:
    (project / "plans/app.py").write_text(SERVICE)
    head = PLAN.replace("MODE", mode).replace("SETTING", setting).replace("MIX", mix)
    return ran(
        project, head + "".join(f'scenario "s{n}" {{\n{b}\n}}\n' for n, b in enumerate(bodies))
    )


@pytest.mark.parametrize(
    ("mode", "setting", "wanted"),
    [
        ("plain", "", {
            f'{FOUND}\ncall kv.delete("a")\ncall kv.read("a")\n{IS_NONE}': "passed",
            f'let v = call kv.read("a")\nexpect v == none\n{FOUND}': "passed",
            f'{FOUND}\ncrash n1 for 1s\nwait 1s\ncall kv.read("a")': "failed",
            f"{FOUND}\ncrash n1 for 1s\nwait 1s\nexpect no acknowledged write is lost": "failed",
            'expect call kv.read("a") fails\nexpect call kv.read("a") has code == 404': "passed",
            IS_NONE: "inconclusive",
            'let v = call kv.read("a")\nexpect v == none': "inconclusive",
        }),
        ("plain", "absent on 404", dict.fromkeys((IS_NONE, AVAILABLE, LINEARIZABLE), "passed")),
        ("plain", "absent on 410", {f'{FOUND}\ncall kv.delete("a")\n{IS_NONE}': "failed"}),
        ("wrong", "absent on 404", {AVAILABLE: "failed", 'call kv.write("a", 1)': "failed"}),
        ("flag", "absent when json.found == false", {IS_NONE: "passed", LINEARIZABLE: "passed"}),
        ("odd", 'absent when json.error == "no key"', {IS_NONE: "passed", AVAILABLE: "passed"}),
        ("busy", "absent when (json.value or none) == none", {f"wait 2s\n{IS_NONE}": "failed"}),
        ("later", "", {
            LINEARIZABLE: "passed",
            AVAILABLE: "passed",
            'call kv.write("a", 1)\nlet job = call kv.write("a", 2)\nexpect job == 7': "passed",
        }),
        ("later", "ok on 202", {LINEARIZABLE: "failed"}),
        ("cached", "", {AVAILABLE: "passed", IS_NONE: "failed", 'call kv.absent("a")': "passed"}),
        ("garbled", "", {LINEARIZABLE: "inconclusive"}),
    ],
)  # fmt: skip
def test_verdicts(project: Path, mode: str, setting: str, wanted: dict[str, str]) -> None:
    done = verdicts(project, mode, setting, *wanted)
    found = dict(zip(wanted, (each.verdict.value for each in done), strict=True))
    assert found == wanted, [each.because for each in done]


def test_a_remark_names_the_setting_that_would_help(project: Path) -> None:
    (later,) = verdicts(project, "later", "", AVAILABLE, mix="write 100%")
    assert "add `ok on 202`" in " ".join(later.remarks)
    (empty,) = verdicts(project, "plain", "", AVAILABLE, mix="read 100%")
    assert "add `absent on 404`" in " ".join(empty.remarks)


@pytest.mark.parametrize(
    ("over", "settings", "said"),
    [
        ("http", "ok on 2xx", "takes single HTTP statuses"),
        ("http", "absent on timeout", "takes single HTTP statuses"),
        ("http", "ok on 404\nabsent on 404", "cannot be in both `ok on` and `absent on`"),
        ("http", "fail on 404\nabsent on 404", "cannot be in both `fail on` and `absent on`"),
        ("http", "absent when reply == none", "`reply`"),
        ("redis", "absent on 404", "write a condition instead"),
        ('python "app:Client"', "absent when true", "return None from its method"),
    ],
)
def test_a_setting_that_cannot_apply_is_an_error(
    project: Path, capsys: pytest.CaptureFixture[str], over: str, settings: str, said: str
) -> None:
    text = f'library "x"\nclient kv over {over} on port p {{\n{settings}\n}}\n'
    (project / "plans/x.plan").write_text(text)
    assert main(["check"]) != 0
    assert said in "".join(capsys.readouterr())
