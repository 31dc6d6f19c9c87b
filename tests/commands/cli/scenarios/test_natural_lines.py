"""The verdicts of lines that a newcomer writes, on a healthy shop and on broken ones."""

import pytest

from support.running import ran

pytestmark = pytest.mark.process

SERVER = """
import asyncio, http.client, io, json

async def main(node):
    items, bug = {}, "%s"

    def answer(method, name, body):
        if name == "echo":
            return 200, body
        if name == "refuse":
            return 422, {"errors": [{"field": "name"}]}
        if method == "PUT":
            if name in items:
                return 409, {}
            items.update({} if bug == "forgets" else {name: {"id": name, "done": True}})
            return 201, {"id": name}
        if method == "DELETE":
            if bug != "keeps":
                items.pop(name, None)
            return 200, {}
        return (200, items[name]) if name in items else (500 if bug == "errs" else 404, {})

    async def serve(reader, writer):
        if line := await reader.readline():
            method, path, _ = line.decode().split()
            headers = http.client.parse_headers(io.BytesIO(await reader.readuntil(b"\\r\\n\\r\\n")))
            body = await reader.readexactly(int(headers.get("content-length", 0)))
            await asyncio.sleep(2 if path == "/slow" else 0.02)
            status, value = answer(method, path[1:], json.loads(body or "null"))
            head = f"HTTP/1.0 {status} X\\r\\nETag: 7\\r\\n\\r\\n"
            writer.write((head + json.dumps(value)).encode())
        writer.close()

    await (await asyncio.start_server(serve, node.address, node.ports["http"])).serve_forever()
"""
HEAD = """plan "x"
service app {
  python "shop:main"
  ports  http 8000
  status GET "/echo" json { term: 1 } returns json
}
cluster web { nodes 2 of app as w }
client shop over http on port http {
  echo(v)    POST "/echo" json v returns json
  refuse()   POST "/refuse" returns json
  create(v)  PUT "/item-{v}" returns json.id
  show(id)   GET "/{id}" returns json
  read(k)    GET "/{k}" returns json
  drop(id)   DELETE "/{id}"
  refuse_all() POST "/refuse"
  timeout 1s
  %s
}
"""
FOUND = """let found = call shop.echo([
    { id: 1, name: "red", tags: ["a"], most: 1 }, { id: 2, name: "red", tags: ["a", "b"], most: 3 }
  ])
"""
EMPTY = "let r = call shop.echo({ rows: [] })\n"
LINES = {
    "call shop.show(1) has code == 404": "passed",
    "call shop.show(1) has code == 200": "failed",
    "call shop.show(1) fails": "passed",
    "call shop.echo(1) fails": "failed",
    'call shop.show("slow") times out': "passed",
    'http GET "{url(w1)}/1" has code not in 200..299': "passed",
    "let r = call shop.echo([1])\n expect 1 not in r": "failed",
    'let r = call shop.echo("abc")\n expect r not contains "d" and r not matches "^b"': "passed",
    "crash w1\n expect call shop.echo(1) on w2": "passed",
    # One spelling for a result.
    "let r = call shop.echo({ x: 1 })\n expect r.value.x == 1 and r.x == 1": "passed",
    "let r = call shop.echo({ x: 1 })\n expect r.value.x == 2": "failed",
    "let r = call shop.echo({ x: 1 }) on all of web\n expect all(r.value.x == 1)": "passed",
    "let r = 0\n set r = call shop.echo({ x: 1 })\n expect r.value == { x: 1 }": "passed",
    "let r = call shop.echo(3)\n expect r.value == 3 and r.value != none": "passed",
    "let r = call shop.echo({ value: 3 })\n expect r.value == 3": "passed",
    "let r = call shop.echo({ x: 1 })\n expect r.value != none": "failed",
    "let r = call shop.echo({ x: 1 }) on all of web\n expect all(r.value != none)": "failed",
    "let r = call shop.echo({ x: 1 })\n expect (r.value or none) == none": "passed",
    "let r = call shop.refuse()\n expect r.value.errors != []": "failed",
    "let r = call shop.read(1)\n expect r.code == 404": "passed",
    # Lists.
    EMPTY + "expect r.rows.id == [] and sum(r.rows.items.price) == 0": "passed",
    EMPTY + "expect r.rows.id != none": "failed",
    EMPTY + "expect (r.rows.id or none) == none and (r.total or 0) == 0": "passed",
    EMPTY + "expect all(r.rows.id > 0) and not any(r.rows.id > 0)": "inconclusive",
    EMPTY + "expect all(r.lines.id > 0)": "failed",
    "let r = call shop.echo([])\n expect r.code == 200 and r.id == []": "passed",
    FOUND + 'expect all(found.name == "red") and all(found.value.name == "red")': "passed",
    FOUND + "expect all(found.id == 1)": "failed",
    FOUND + "expect any(found.id == 3)": "failed",
    FOUND + 'expect all(found.id != "1")': "failed",
    FOUND + 'expect count(found.id > 1 and found.name == "red") == 1': "passed",
    FOUND + "expect all(found.id <= found.most) and all(count(found.tags) == found.id)": "passed",
    FOUND + 'expect all(found.tags contains "a") and count("b" in found.tags) == 1': "passed",
    FOUND
    + "let ids = [1, 2]\n expect all(found.id in ids) and all(ids contains found.id)": "passed",
    FOUND + "let ids = [1, 3]\n expect all(ids > 0) and any(found.id not in ids)": "passed",
    FOUND + "expect all((found.note or none) == none)": "passed",
    FOUND + "expect all(found[0].id == 1)": "inconclusive",
    FOUND + 'expect all(found[1].tags != "c")': "passed",
    'expect call shop.refuse() has all(json.errors.field == "name")': "passed",
    'let r = call shop.refuse()\n expect all(r.json.errors.field == "name")': "passed",
    "expect all(nodes(web).status.term == 1)": "passed",
    "crash w1\n expect all(nodes(web).status.term == 1)": "failed",
    "crash w1\n expect any(nodes(web).status.term == 1)": "passed",
    "crash w1\n expect all(running(web).status.term == 1)": "passed",
}
CREATED = "let id = call create(v)\n"
DELETED = CREATED + "call drop(id)\n"
FLOWS = [
    (DELETED + "expect call show(id) has code == 404", ["keeps", "errs"]),
    (DELETED + "call shop.show(id) fails", ["keeps"]),
    (DELETED + "let r = call show(id)\n expect r.code == 404", ["keeps", "errs"]),
    (DELETED + 'let r = call show(id)\n expect r.outcome == "fail"', ["keeps"]),
    (DELETED + "let r = call read(id)\n expect r == none", ["keeps"]),
    (DELETED + "expect call read(id) has value == none", ["keeps", "errs"]),
    (CREATED + "expect call create(v) has code == 409", ["forgets"]),
    (CREATED + "let ignored = call refuse_all()\n expect id != none", []),
    ("let r = call echo({ latency: 9 })\n expect r.latency < 1s and r.value.latency == 9", []),
    (CREATED + "expect call show(id)", ["forgets"]),
    (CREATED + "expect call show(id) has value.id == id and latency < 1s", ["forgets"]),
    (CREATED + "let r = call show(id)\n expect r.code == 200 and r.value.id == id", ["forgets"]),
    (CREATED + 'let r = call drop(id)\n expect r.code == 200 and r.headers.etag == "7"', []),
    (
        CREATED
        + "let r = call show(id) until value.done == true within 1s\n expect r.done == true",
        [],
    ),
    (CREATED + 'expect call show("slow") times out', []),
]
LOAD = "workload load on web { client shop\n clients 40\n rate 20/s\n mix life 100% }\n"


@pytest.fixture
def run(tmp_path, monkeypatch):
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    monkeypatch.chdir(tmp_path)

    def results(bodies, flow="", bug=""):
        name = f"shop_{bug}"
        (tmp_path / f"plans/{name}.py").write_text(SERVER % bug)
        head = HEAD % (flow and f"life(v) flow {{\n{flow}\n}}") + (LOAD if flow else "")
        scenarios = (
            f'scenario "s{at}" {{\n stress off\n {each}\n}}\n' for at, each in enumerate(bodies)
        )
        return ran(tmp_path, head.replace("shop:", f"{name}:") + "".join(scenarios))

    return results


def test_the_verdict_of_each_line(run):
    found = dict(zip(LINES, (each.verdict for each in run(LINES)), strict=True))

    assert found == LINES


def test_a_failure_shows_the_items_that_break_the_condition(run):
    (summary,) = run([FOUND + "expect all(found.id == 1)"])

    assert "holds for 1 of 2 items" in str(summary.expectations[0])
    assert "for item 1, found.id was 2" in str(summary.expectations[0])


@pytest.mark.parametrize(("flow", "bugs"), FLOWS)
def test_a_flow_checks_a_response_in_a_load_and_in_a_call(run, flow, bugs):
    bodies = ["run load for 1s", "call shop.life(1) on w1\n expect w1.running"]

    for bug in ("", *bugs):
        verdicts = [each.verdict for each in run(bodies, flow, bug)]

        assert verdicts == ["failed" if bug else "passed"] * 2, bug


@pytest.mark.parametrize("flow", [FLOWS[0][0], FLOWS[2][0]])
def test_a_request_without_a_response_stops_the_flow(run, flow):
    (summary,) = run(["run load for 4s { at 1050ms crash web for 500ms }"], flow)

    assert summary.verdict == "passed"


@pytest.mark.parametrize(
    "check", ['r.status == "new"', "r.code == 7", "r.value == 3", "(r.error or none) == none"]
)
def test_a_field_of_the_body_is_no_test_of_the_status(run, check):
    flow = f"""let r = call echo({{ status: "new", code: 7, value: 3 }})
    expect {check}
    set r = call refuse()
    expect {check}"""

    (summary,) = run(["let r = call shop.life(1)\n expect r.code == 422"], flow)

    assert summary.verdict == "passed"
