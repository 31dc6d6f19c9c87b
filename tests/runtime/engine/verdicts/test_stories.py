"""Each kind of failure names its own operation and fault, and nothing of an earlier outage."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.request_text import credentials_among
from planc_runtime.history.verdict import Result
from planc_runtime.report.plain_text import describe
from planc_runtime.results.failure_text import failure_lines, failure_text
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.story_builder import story_of
from planc_runtime.results.summary import ScenarioVerdict
from support.running import ran

NODE = """import asyncio, json

async def main(node):
    file, loop = node.data / "values", asyncio.get_running_loop()
    is_restarted, began, poisoned = file.exists(), loop.time(), asyncio.Event()
    values = json.loads(file.read_text()) if is_restarted else {}

    def answer(verb, key="", value=""):
        if not is_restarted and 0.5 < loop.time() - began < 1:
            print("ERROR an unrelated outage")
            return "error"
        if verb == "pay" and is_restarted:
            print("ERROR the ledger is closed")
            return "error"
        if verb == "pay":
            file.write_text("{}")
        if verb == "set":
            values[key] = value
            loop.call_later(0.5, file.write_text, json.dumps(values))
        return values.get(key, "") if verb == "get" else "ok"

    async def serve(reader, writer):
        while words := (await reader.readline()).decode().split():
            if words == ["get", "poison"]:
                poisoned.set()
                await asyncio.sleep(9)
            writer.write(f"{answer(*words)}\\n".encode())

    await asyncio.start_server(serve, node.address, node.ports["tcp"])
    await poisoned.wait()
    raise ValueError("poisoned")
"""
PLAN = """plan "Stories"
service s {
  python "node:main"
  ports  tcp 7000
  ready  tcp on tcp within 20s
}
client kv over tcp on port tcp {
  write(key, value) line "set {key} {value}" fails when reply == "error"
  read(key)         line "get {key}" returns reply fails when reply == "error"
  place(value)      line "set {value} {value}" fails when reply == "error"
  rows(id)          line "get {id}" returns [reply]
  pay()             line "pay" unknown when reply == "error"
}
cluster one { nodes 1 of s }
workload load on one {
  client  kv
  clients 2
  rate    10/s
  mix     MIX
}
fault busy_crash(victim) {
  pause victim for 300ms
  wait 100ms
  crash victim for 1s
}
scenario "it fails" {
  stress off
  run load for 7s {
    at 1s slow links of n1 by 5ms for 200ms
    at 4s busy_crash(n1)
  }
  CHECKS
}
"""
APPEARS = "expect every acknowledged kv.place appears {} once in call kv.rows(value) within 1s\n"
WRITES = "write 100%\nkeys 200 uniform"
CASES = {
    "missing": ("place 100%", APPEARS.format("exactly") + APPEARS.format("at least"), "set 1000"),
    "lost": (WRITES, "expect no acknowledged write is lost", "set load-"),
    "deadline": (WRITES, "eventually within 2s call kv.pay()", "the ledger is closed"),
    "recovery": ("pay 100%", "expect n1.running", "the ledger is closed"),
    "measure": (WRITES, "expect recovery after each fault < 500ms", "set load-"),
    "exit": (
        WRITES,
        'let r = call kv.read("poison")\nexpect r.outcome != "ok"\nwait 1s',
        "get poison",
    ),
}


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/node.py").write_text(NODE)
    (tmp_path / "planc.yaml").touch()
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("case", CASES)
def test_one_story(case: str, tmp_path: Path) -> None:
    mix, checks, quoted = CASES[case]

    [summary] = ran(tmp_path, PLAN.replace("MIX", mix).replace("CHECKS", checks), "sim")

    [reported], text = stories_of(summary), failure_text(summary)
    assert reported.story.faults[-1].text == "crash n1"
    assert quoted in text
    for noise in ("unrelated", "slow links", "victim", "the plan calls"):
        assert noise not in text
    assert case == "exit" or len(failure_lines(summary, 80)) <= 16
    assert text in describe(summary)
    assert "response: error" in str(failure_lines(summary, verbose=True))

    summary.verdict, summary.because, summary.expectations = ScenarioVerdict.INTERRUPTED, "^C", []
    assert failure_text(summary) == "interrupted: ^C"


def test_an_inconclusive_result_has_the_evidence_of_a_failure(tmp_path: Path) -> None:
    mix, checks, _ = CASES["deadline"]
    [summary] = ran(tmp_path, PLAN.replace("MIX", mix).replace("CHECKS", checks), "sim")
    [failure] = [each for each in summary.expectations if each.result is Result.FAILED]
    failed = story_of(failure, summary.faults)

    undecided = story_of(failure.model_copy(update={"result": Result.INCONCLUSIVE}), summary.faults)

    assert undecided.exchanges
    assert undecided.faults
    assert undecided == failed


def test_an_inconclusive_result_quotes_only_log_lines_about_itself(tmp_path: Path) -> None:
    checks = 'let paid = call kv.pay()\nexpect reached "never printed"'
    [summary] = ran(tmp_path, PLAN.replace("MIX", WRITES).replace("CHECKS", checks), "sim")

    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE, summary.because
    assert "ERROR the ledger is closed" in next(tmp_path.glob("reports/**/n1.log")).read_text()
    assert "never printed" in failure_text(summary)
    assert "ERROR" not in failure_text(summary)


def test_a_story_masks_a_token_among_the_arguments(tmp_path: Path) -> None:
    operations = f"""send(id, token) line "set {{id}} {{id}}" fails when reply == "error"
      order(value) flow {{
        call send(value, "{"s3ss10n" * 20}{{value}}")
      }}
      pay()"""
    check = (
        "expect every acknowledged kv.send by id appears exactly once in call kv.rows(id) within 1s"
    )
    plan = PLAN.replace("pay()", operations).replace("MIX", "order 100%")

    [summary] = ran(tmp_path, plan.replace("CHECKS", check), "sim")

    assert "send(1000" in failure_text(summary)
    assert "s3ss10n" not in summary.model_dump_json()


def test_a_header_marks_an_argument_as_a_credential() -> None:
    def build(scope):
        headers = {"Authorization": f"Bearer {scope['who']}", "Idempotency-Key": scope["order"]}
        return HttpRequest("POST", "/orders", headers)

    arguments = {"who": "a1b2c3d4e5", "order": "order-00017", "size": "a"}
    operation = SimpleNamespace(parameters=list(arguments), build=build)

    assert credentials_among(operation, arguments) == ["a1b2c3d4e5"]
