"""Interpolated names, ticket IDs and response fields, against a server of the standard library."""

from pathlib import Path

import pytest

from planc.cli.main import main
from support.running import ran

pytestmark = pytest.mark.process

SERVER = """
import asyncio, http.client, io, json
from urllib.parse import parse_qsl, urlsplit

async def main(node):
    async def serve(reader, writer):
        if line := await reader.readline():
            headers = http.client.parse_headers(io.BytesIO(await reader.readuntil(b"\\r\\n\\r\\n")))
            body = (await reader.readexactly(int(headers.get("content-length", 0)))).decode()
            query = dict(parse_qsl(urlsplit(line.split()[1].decode()).query))
            echo = dict(body=body, form=dict(parse_qsl(body)), query=query, headers=dict(headers))
            writer.write(b"HTTP/1.0 201 Created\\r\\n\\r\\n" + json.dumps(echo).encode())
        writer.close()

    await (await asyncio.start_server(serve, node.address, node.ports["http"])).serve_forever()
"""
HEAD = """plan "x"
service app {
  python "echo:main"
  ports  http 8000
  ready  GET "/" has status == 201 and code == 201 within 20s
  status GET "/" returns { seen: status }
}
cluster apps { nodes 1 of app }
let tenant = "acme"
client api over http on port http {
  header "X-{tenant}" "yes"
  absent when status == 410
  nested(k, v) POST "/" json { a: [{ "x-{k}": v }], "{k}": 1 } returns json(json.body)
  submit(k, v) POST "/?{k}={v}" form { "{k}": v } returns json
  upload(k, v) POST "/" multipart { "{k}": { content: v } } returns json.body
  tagged(k, v) POST "/" header "X-{k}" "{v}" header X-Fixed "1" returns json.headers
  clash(k, v)  POST "/" json { "{k}": v, "{lower(k)}": 1 }
  ping()       GET "/" unknown when status != code
  denied()     GET "/" fails when status == 201
  polled() flow {
    call ping() until status == 201 within 1s
  }
}
"""


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    (tmp_path / "plans/echo.py").write_text(SERVER)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def scenarios(*bodies: str) -> str:
    return "".join(f'scenario "s{i}" {{\n{body}\n}}\n' for i, body in enumerate(bodies))


def test_names_are_interpolated_in_every_map(project: Path) -> None:
    mock = 'mock m {\n GET "/{id}" -> 200 json { "{id}": 1 } header "X-{id}" "2"\n}\n'
    body = r"""
      expect call api.nested("q\"", 2) has value == { a: [{ "x-q\"": 2 }], "q\"": 1 }
      let r = call api.submit("a=b&c", "d")
      expect r.form == { "a=b&c": "d" } and r.query == r.form
      expect call api.upload("f", "d") has value contains "name=\"f\""
      expect call api.tagged("Id", 7) has value["X-Id"] == "7" and value["X-acme"] == "yes"
      for k in ["p", 2] {
        let sent = http POST "{url(n1, http)}/" header "X-{k}" "1" json { "{k}": true }
        expect sent.json.body == "{{\"{k}\": true}}" and sent.json.headers["X-{k}"] == "1"
      }
      expect { "{tenant}": 1 }.acme == 1
      expect r.form matches schema { "a=b&{lower("C")}": "string" }
      expect http GET "{m.url}/b" has json == { b: 1 } and headers["x-b"] == "2"
    """

    [summary] = ran(project, HEAD + mock + scenarios(body))

    assert summary.verdict == "passed", summary.model_dump_json()


def test_colliding_names_never_pass(project: Path) -> None:
    load = "workload w on apps {\n client api\n mix clash 100%\n}\n"
    text = scenarios(
        'expect call api.nested("a", 2)',
        'expect call api.nested("a", 2) fails',
        'expect call api.tagged("fixed", 2)',
        'expect ({ "{tenant}": 1, acme: 2 } or none) == none',
        "run w for 1s\nexpect n1.running",
    )

    found = ran(project, HEAD + load + text)

    assert [(e.verdict, "are both" in e.model_dump_json()) for e in found] == [("error", True)] * 5


def test_a_response_has_the_same_fields_everywhere(project: Path) -> None:
    fields = "@status == 201 and @code == 201 and json(@text) == @json and @headers == {}"
    steps = ("call api.ping()", 'call api.upload("a", "b")', 'http GET "{url(n1, http)}/"')
    text = scenarios(
        *(f"expect {step} has {fields.replace('@', '')}" for step in steps),
        *(f"let r = {step}\nexpect {fields.replace('@', 'r.')}" for step in steps),
        "call api.polled()\nexpect call api.denied() fails\nexpect n1.status.seen == 201",
        "let wanted = 404\nexpect call api.ping() has status == wanted",
    )

    assert [each.verdict for each in ran(project, HEAD + text)] == ["passed"] * 7 + ["failed"]


@pytest.mark.system
def test_a_command_has_the_same_fields_everywhere(project: Path) -> None:
    plan = """plan "x"
service app {
  command "sleep 600"
  ready   exec "echo 7" has json == %d and errors == "" within %s
  status  exec "echo 7" returns { seen: json }
}
cluster apps { nodes 1 of app }
client cli over exec {
  warn() run "sh -c 'echo oh >&2'" returns errors
}
scenario "s" {
  expect call cli.warn() has errors contains "oh" and value == errors
  eventually within 20s n1.status.seen == 7
}
"""
    [ready] = ran(project, plan % (7, "20s"), "local")
    [never] = ran(project, plan % (8, "500ms"), "local")

    assert (ready.verdict, never.verdict != "passed") == ("passed", True)


def test_ticket_ids_reach_every_consumer(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    bare = ["#12", "PROJ-123", "4.10", "AB#7", "team/shop#12", "T1", "p99", "5s", "CVE-2024-3094"]
    ids = [*bare, "https://example.com/?id=<b>", "#13"]
    (project / "rows.yaml").write_text(repr(ids))
    (project / "planc.yaml").write_text("backend: sim\ncatalogue: rows.yaml\n")
    line = f'covers {", ".join(bare)}, #1 comment\n "{ids[-2]}",\n #13  #14\nexpect call api.ping()'
    plan = project / "plans/small.plan"
    plan.write_text(HEAD + scenarios(line))

    assert main(["fmt"]) == 0
    [summary] = ran(project, plan.read_text())
    assert summary.covers == ids
    assert main(["lint", "--select", "unknown-row"]) == 0
    assert main(["list", "--rows"]) == 0
    assert "no scenario covers it" not in capsys.readouterr().out
