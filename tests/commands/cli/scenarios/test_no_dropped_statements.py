"""Tests that nothing is dropped silently: a statement is executed, or the scenario does not
pass.
"""

from pathlib import Path

import pytest
from tests.support.running import ran

from planc.cli.run_options import run_parser
from planc_runtime.results.summary import ScenarioSummary

pytestmark = pytest.mark.process

SERVICE = '''
"""Nodes that never replicate. Logging in fails or hangs, and anybody may write."""
import asyncio
import json


async def main(node):
    values = {"name": node.name, "same": 1}

    async def serve(reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode()
                method, path, _ = head.split(" ", 2)
                print("saw", method, path)
                _, kind, key, *value = path.split("/")
                status = 500 if kind == "login" else 409 if key == node.name else 200
                if key == "hang":
                    await asyncio.sleep(100)
                if value and status == 200:
                    values[key] = int(value[0])
                body = json.dumps({"value": values.get(key), "node": node.name})
                lines = [f"HTTP/1.1 {status} -", f"Content-Length: {len(body)}", "", body]
                writer.write("\\r\\n".join(lines).encode())
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(serve, node.address, 8000)).serve_forever()
'''
HEAD = """plan "Execution"
service app {
  python "execution_app:main"
  ports  http 8000
  role   leader when false
  status GET "/kv/same" on http returns json
}
client kv over http on port http {
  read(k)     GET "/kv/{k}" returns json.value
  write(k, v) PUT "/kv/{k}/{v}"
  timeout 1s
}
client session over http on port http {
  enter(name) GET "/login/{name}" returns json.value
}
client viewer over http on port http {
  write(k, v) PUT "/kv/{k}/{v}"
  auth call session.enter("viewer")
  timeout 100ms
}
client waiter over http on port http {
  write(k, v) PUT "/kv/{k}/{v}"
  auth call session.enter("hang")
  timeout 1s
}
mock billing { POST "/pay" -> 201 }
cluster store {
  nodes 3 of app
  spare 1 of app as extra
}
workload load on store {
  client kv
  nodes  n1
  rate   10/s
}
"""


def check(project: Path, cases: dict[str, str], on: str = "sim") -> list[ScenarioSummary]:
    """Run each body as a scenario. Its value is the expected verdict, then words of the reason."""
    (project / "plans/execution_app.py").write_text(SERVICE)
    bodies = [body.replace("; ", "\n") for body in cases]
    text = "".join(f'scenario "case {n}" {{\n{body}\n}}\n' for n, body in enumerate(bodies))
    summaries = ran(project, HEAD + text, on)
    wrong = {}
    for (body, wanted), summary in zip(cases.items(), summaries, strict=True):
        verdict, _, words = wanted.partition(": ")
        if summary.verdict.value != verdict or words not in summary.because:
            wrong[body] = f"{summary.verdict.value}: {summary.because}"
    assert not wrong, "\n".join(f"{body}\n  -> {found}" for body, found in wrong.items())
    return summaries


WRITE = 'call kv.write("a", 1) on n1'
DIFFERENT = (
    f'{WRITE}; call kv.write("a", 2) on all of [n2, n3]; '
    'let r = http GET "{url(nodes(store), http)}/kv/a"'
)
SEEN = 'expect log(n1) contains "PUT" and log(n2) contains "PUT" and log(n3) contains "PUT"'


def test_every_named_node_gets_the_request(project: Path) -> None:
    cases = {}
    for target in ("all of store", "each of store", "all of [n1, n2, n3]", "all of any 3 of store"):
        cases[f'call kv.write("a", 1) on {target}; {SEEN}'] = "passed"
        cases[f'{WRITE}; expect call kv.read("a") on {target} has value == 1'] = "failed: on n2"
    read = 'call kv.read("a") on all of store'
    cases |= {
        f"{WRITE}; eventually within 1s {read} has value == 1": "failed",
        f"{WRITE}; wait until {read} has value == 1 within 1s": "failed: on n3",
        f'call kv.write("a", 1) on all of store; expect {read} has value == 1': "passed",
        f'over 1s {{ call kv.write("a", 1) on all of running(store) }}; {SEEN}': "passed",
        'call kv.write("n3", 1) on all of store': "failed: 409 on n3",
        'expect call kv.write("n1", 1) on all of [n1, n2] fails': "failed: on n2",
        'pause n1, n2; expect call kv.read("a") on all of [n1, n2] times out': "passed",
        'pause n1; expect call kv.read("a") on all of [n1, n2] times out': "failed: on n2",
        'let x = call kv.read("same") on all of store; expect all(x == 1)': "passed",
        f"{WRITE}; let x = {read}; expect all(x == 1)": "failed",
        f'{WRITE}; let x = {read}; expect all(x.outcome == "ok")': "passed",
        f"{WRITE}; let x = {read}; expect x == [1, none, none]": "passed",
        f"{WRITE}; let x = {read}; expect same(x)": "failed",
        f"{WRITE}; let x = {read}; for y in x {{ expect y != 2 }}": "passed",
        f"{WRITE}; let x = {read}; for y in x {{ expect y != 1 }}": "failed",
        f'{DIFFERENT}; expect r[0].json matches schema {{ value: "integer" }}': "passed",
        f'{DIFFERENT}; expect r[2].json matches schema {{ value: "string" }}': "failed",
        'http PUT "{url(nodes(store), http)}/kv/a/1"; ' + SEEN: "passed",
        'expect http PUT "{url(nodes(store), http)}/kv/n2/1" fails': "failed",
        'let r = http GET "{url(nodes(store))}/kv/same"; expect all(r.json.value == 1)': "passed",
        # A cluster by its name is one service, which the client's route reaches once.
        f'call kv.write("a", 1) on store; {SEEN}': "failed",
    }
    check(project, cases)


@pytest.mark.system
def test_a_command_runs_on_every_named_node(project: Path) -> None:
    text = """plan "Commands"
    service idle { command "sh -c 'echo up; exec sleep 100'"
      ready log "up" within 20s }
    cluster pair { nodes 2 of idle }
    scenario "commands" {
      exec "touch one" on all of pair
      exec "touch two" on n1
      expect exec "test -e one" on n2
      expect exec "test -e two" on pair
      expect exec "no-such-program" on n1 fails
      expect exec "sh -c no-such-program" on n1 fails
      expect exec "false" on n1, n2 fails
    }
    """
    [summary] = ran(project, text, "local")
    results = [each.result.value for each in summary.expectations]
    assert results == ["passed", "failed", "inconclusive", "inconclusive", "passed"]


def test_a_call_that_was_never_sent_was_not_refused(project: Path) -> None:
    write, unsent = 'call viewer.write("a", 1)', "inconclusive: never sent"
    cases = {
        f"expect {write} fails": unsent,
        f"expect {write} on all of store fails": unsent,
        f"eventually within 1s {write} on n1 fails": unsent,
        f"wait until {write} on n1 fails within 1s": unsent,
        f'expect {write} has outcome != "ok"': unsent,
        f'let x = {write}; expect x.outcome == "fail"': unsent,
        'expect call waiter.write("a", 1) times out': unsent,
        'expect call kv.read("a") on leader(store) fails': unsent,
        f"expect {write}": "failed: no token",
        f'expect {write} has error contains "no token"': "passed",
        f'let x = {write}; expect x.error contains "no token"': "passed",
        'expect call kv.write("n1", 1) on n1 fails': "passed",
        f"crash n1; expect {write} on n1 fails": "passed",
        f"isolate n1; expect {write} on n1 fails": "passed",
    }
    check(project, cases)


def test_the_end_of_a_block_drops_nothing_silently(project: Path) -> None:
    until = 'run load until call kv.read("b") on n1 has value == 1 within 9s'
    early = until + ' { at 1s call kv.write("b", 1) on n1; '
    late = "inconclusive: too soon for "
    blocks = {
        early + "at 2s crash n2 }": late + "`crash n2`",
        early + "at 2s expect n1.running }": late + "`expect",
        early + "at 2s repeat every 1s { crash n2 } }": late + "`repeat every",
        early + "at 0s crash n2 for 5s }": "inconclusive: healed before its 5 s were over",
        early + "at 2s start extra }": late + "`start extra`",
        early + 'at 0s crash n2; at 2s start n2; at 3s mark "x"; at 4s heal }': "passed",
        early + "at 0s crash n2 for 500ms }": "passed",
        "over 3s { restart each of nodes(store) every 2s }": "inconclusive: reached 2 of 3 nodes",
        "over 5s { restart each of nodes(store) every 2s }": "passed",
        "over 3s { for n in nodes(store) { restart n; wait 2s } }": "inconclusive: 2 of 3",
        "over 3s { repeat 2 times { wait 2s; restart n1 } }": late + "`restart n1`",
        "over 3s { repeat every 2s { wait 1500ms; restart n1 } }": "passed",
        "over 3s { at 1s crash leader(store) }": "inconclusive: waiting for its target",
        'over 1s { at 500ms call kv.read("hang") }': "inconclusive: not finished",
        "over 10s { at 1s stays for 10s n1.running }": late + "`stays",
        "for t in [1s, 3s] { over 2s { stays for t n1.running } }": late + "`stays",
    }
    [first, *_] = check(project, {f"{k}; expect n1.running": v for k, v in blocks.items()})
    assert [each.text for each in first.not_executed] == ["crash n2"]


def test_empty_loops_targets_and_branches_are_inconclusive(project: Path) -> None:
    loop, empty = "for r in billing.requests { expect r.json.key != none }", "loop was empty"
    cases = {
        loop: f"inconclusive: {empty}",
        f"{loop}; expect n1.running": f"inconclusive: {empty}",
        f"when count(billing.requests) > 0 {{ {loop} }}; expect n1.running": "passed",
        "over 1s { for n in leaders(store) { crash n } }": f"inconclusive: {empty}",
        "repeat count(leaders(store)) times { restart n1 }": f"inconclusive: {empty}",
        "for xs in [[], [1]] { for x in xs { expect n1.index >= x } }": "passed",
        'call kv.read("a") on all of leaders(store)': "inconclusive: no request was sent",
        'expect call kv.read("a") on all of leaders(store) fails': "inconclusive: no request",
        'expect no log line of leaders(store) matches "saw"': "inconclusive",
        "crash n1; crash any 3 of running(store)": "inconclusive: had only 2",
        'crash n1; call kv.read("a") on all of any 3 of running(store)': "inconclusive: had only 2",
        "when not n1.running { expect n2.running }": "inconclusive: no expectation was evaluated",
    }
    check(project, cases)


def test_a_link_fault_holds_for_a_client_that_appears_later(project: Path) -> None:
    request = 'expect http GET "{url(only, http)}/kv/a" timeout 1s fails'
    alone = "  cluster alone { nodes 1 of app as only }; "
    cases = {
        alone + f"over 5s {{ at 0s {fault} for 4s; at 1s {request} }}": "passed"
        for fault in ("isolate only", "refuse connections to only", "slow links of only by 2s")
    }
    cases[alone + "isolate only for 1s; expect only.running"] = "inconclusive: no link"
    check(project, cases)


def test_several_planted_bugs_are_all_on(project: Path) -> None:
    (project / "plans/planted_app.py").write_text(
        "import asyncio, os\n"
        "async def main(node):\n"
        "    print(sorted(node.planted), os.environ.get('A'), os.environ.get('B'))\n"
        "    await asyncio.sleep(100)\n"
    )
    text = """plan "Bugs"
    service app { python "planted_app:main"
      plant a "first" { env A = "1" }
      plant b "second" { env B = "2" }
      plant c "third" { env A = "3" } }
    cluster one { nodes 1 of app }
    scenario "both" { catches a, b, c
      wait 1s
      expect log(n1) contains "['a', 'b'] 1 2" }
    """
    plant = run_parser().read(["--plant", "a", "--plant", "b"]).plant
    [both] = ran(project, text, plant=plant)
    assert both.verdict.value == "passed", both.because
    assert both.replay.endswith("--plant a --plant b --simulator 14")
    [clash] = ran(project, text, plant="a,c")
    assert "set `env A` differently" in clash.because
