"""Every form of a failed request shows the request, the node and what the service said."""

from pathlib import Path

import pytest

from planc_runtime.clients.request_text import step_exchange
from planc_runtime.clients.spec import Command
from planc_runtime.engine.explain.failure_message import render
from planc_runtime.report.plain_text import describe
from support.running import ran

NODE = r"""import asyncio, json, re, traceback, uuid

async def main(node):
    restarted = (node.data / "started").exists()
    (node.data / "started").touch()
    print("WARNING the example configuration is in use", flush=True)

    def answer(path, body):
        if path == "/stock":
            print("ERROR the optional cache is absent", flush=True)
            if not restarted:
                return 200, "1"
            print(f"request {uuid.uuid4()}: READONLY You can't write to a replica", flush=True)
            return 503, json.dumps({"id": str(uuid.uuid4()), "detail": "the store is frozen"})
        if path.startswith("/raise"):
            try:
                raise KeyError(path[7:])
            except KeyError:
                print(traceback.format_exc(), flush=True)
                return 500, "sorry"
        if path == "/echo":
            return 400, body
        return (200 if path == "/soft" else 422), '{"ok": false, "detail": "postcode is required"}'

    async def serve(reader, writer):
        while True:
            try:
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
            except (asyncio.IncompleteReadError, OSError):
                return
            length = re.search(r"(?i)content-length: (\d+)", head)
            sent = await reader.readexactly(int(length[1]) if length else 0)
            status, body = answer(head.split()[1], sent.decode())
            writer.write(f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n\r\n".encode())
            await asyncio.sleep(0.001)
            writer.write(body.encode())

    await (await asyncio.start_server(serve, node.address, node.ports["http"])).serve_forever()
"""
PLAN = """plan "Causes"
service app {
  python "node:main"
  ports  http 8000
  ready  tcp on http within 30s
}
cluster apps { nodes 1 of app }
client shop over http on port http {
  order()    POST "/orders" json { item: "tea" }
  soft()     POST "/soft" json { item: "tea" } fails when json.ok == false
  lacking()  POST "/soft" json { item: "tea" } returns json.id
  receipt()  POST "/soft" json { item: "tea" } returns json
  stock()    GET "/stock"
  echo(text) POST "/echo" json { note: text, password: "open-sesame-1" }
  boom(word) GET "/raise/{word}"
  buy() flow {
    call stock()
    call order()
  }
  verify() flow {
    let r = call receipt()
    expect r.ok == true
  }
}
client events over sse on port http { follow() GET "/tea" returns text }
client socket over websocket on port http { say() SEND "/tea" body "hello" returns text }
workload load on apps {
  client  shop
  clients 2
  rate    20/s
  mix     MIX
}
"""
HTTP = 'http POST "{url(n1, http)}/orders" json { item: "tea" }'
STEPS = [
    "call shop.order()",
    "call shop.soft()",
    "call shop.lacking()",
    "call shop.buy()",
    "call shop.verify()",
    "call events.follow()",
    "call socket.say()",
    HTTP,
    f"expect {HTTP}",
    f"let r = {HTTP}\nexpect r.status == 201",
    f"let r = {HTTP}\nlet id = r.json.id\nexpect id == 1",
    f"let r = {HTTP}\nlet ok = r.json.ok\nexpect ok == true",
    "let r = call shop.order()\nexpect r.status == 201",
    "expect call shop.order()",
    "expect call shop.order() has code == 201",
    "expect call shop.receipt() fails",
    "eventually within 300ms call shop.order()",
    "wait until call shop.order() within 300ms",
    "stays for 300ms call shop.order()",
    "over 1s { at 100ms call shop.order() }",
    "over 1s { always call shop.order() }",
    "repeat 30 times { expect call shop.order() }",
]
MEASURED = "run load for 1s\nexpect availability >= 99%"


@pytest.fixture
def failures(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/node.py").write_text(NODE)
    (tmp_path / "planc.yaml").touch()
    monkeypatch.chdir(tmp_path)

    def run(*bodies, mix="stock 100%", on="sim", more=""):
        scenarios = (
            f'scenario "s{n}" {{\n{e}\nexpect n1.running\n}}\n' for n, e in enumerate(bodies)
        )
        found = ran(tmp_path, PLAN.replace("MIX", mix) + more + "".join(scenarios), on)
        assert len(found) == len(bodies)
        return found

    return run


def assert_explained(summary, request="tea", response="postcode is required"):
    print(describe(summary))
    for text in (describe(summary), render(summary)):
        assert text.count(response) == 1, text
        [line] = [each for each in text.splitlines() if "request:" in each]
        assert request in line, text
        assert "(to n1)" in line, text
        assert len(text.splitlines()) <= 24, text


def test_every_form_of_a_step(failures):
    for summary in failures(*STEPS):
        assert_explained(summary)


@pytest.mark.parametrize(
    ("mix", "body"),
    [
        ("order 50%, stock 50%", f"{MEASURED}\nexpect error rate < 1%"),
        ("buy 50%, stock 50%", MEASURED),
        ("order 100%", "run load for 1s"),
    ],
)
def test_a_load(failures, mix, body):
    [summary] = failures(body, mix=mix)
    assert_explained(summary)


def test_a_measure_quotes_only_its_own_errors_and_the_log_only_new_ones(failures, tmp_path):
    body = "run load for 6s { at 1s restart n1 }\nexpect availability of stock after heal >= 99%"
    [summary] = failures(f"stress off\n{body}", mix="order 70%, stock 30%")
    assert_explained(summary, "/stock", "the store is frozen")
    assert "postcode" not in describe(summary)
    count = next(tmp_path.glob("reports/**/logs/n1.log")).read_text().count("READONLY")
    [line] = summary.logged
    assert line.startswith(f"n1 logged {count} times")
    assert line.endswith("READONLY You can't write to a replica")
    assert summary.expectations[0].examples[0].count == count


def test_secrets_are_in_no_output(failures, tmp_path, monkeypatch):
    monkeypatch.setenv("SHOP_KEY", "zq9-very/pri+vate==")
    bodies = (f'call shop.echo("{"x" * n} {{env.SHOP_KEY}}")' for n in (1, 214, 221))
    in_url = 'http GET "{url(n1, http)}/{env.SHOP_KEY}?sig={env.SHOP_KEY}"'
    texts = [describe(each) for each in failures(*bodies, in_url)]
    assert all("response: 4" in each for each in texts)
    texts += [each.read_text() for each in tmp_path.glob("reports/**/summary.json")]
    assert not [each for each in texts if "zq9" in each or "sesame" in each]


@pytest.mark.system
def test_real_processes_programs_and_a_database(failures, tmp_path, monkeypatch):
    # The processes of a load must not take their loop from a project's policy either.
    monkeypatch.setattr("asyncio.events.new_event_loop", None)
    (tool := tmp_path / "tool").write_text("echo postcode is required; exit 3")
    more = f"""client cli over exec {{ order() run "sh {tool} tea" }}
    client db over sql "sqlite3" {{
      connect database ":memory:"
      order(v) query "insert into orders values ({{v}})"
    }}
    """
    command = f'exec "sh {tool} tea" on n1'
    bodies = (f"stress off\n{MEASURED}", "call cli.order()", command, f"expect {command}")
    mix = "order 50%, stock 50%\nprocesses 2"
    *others, query = failures(*bodies, 'call db.order("tea")', mix=mix, on="local", more=more)
    for summary in others:
        assert_explained(summary)
    assert others[0].errors[0].count == others[0].workloads[0].fail
    assert_explained(query, response="no such table")


def test_the_exception_of_an_accepted_error_explains_no_later_failure(failures):
    accepted = 'let r = call shop.boom("wanted")\nexpect r.status == 500\n'
    ends = ("call shop.order()", 'call shop.boom("bug")', 'expect r.text == "no"')
    unchecked = 'let r = call shop.boom("wanted")\ncall shop.order()\nexpect r.status == 500'

    logged = [str(each.logged) for each in failures(*(accepted + e for e in ends), unchecked)]

    assert ["wanted" in each for each in logged] == [False, False, True, True]
    assert "KeyError: 'bug'" in logged[1]


def test_a_long_output_is_kept_within_bounds_and_without_credentials():
    output = "first\n  the cause\npassword:   hunter-2\n" + "noise\n" * 9000 + "summary\nlast"

    kept = step_exchange(Command(["make"]), "", {"exit": 2, "errors": "", "output": output})

    assert kept.response == "exit 2 first … last"
    assert kept.output.startswith("first\n  the cause\npassword:   ***\n")
    assert kept.output.endswith("summary\nlast")
    assert len(kept.output) < 17_000
