"""A client's long-lived program never yields a wrong definite outcome, however it misbehaves."""

import asyncio
import json
import os
import random
import subprocess
import sys
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from planc.cli.main import main
from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec
from planc_runtime.clients.connect import connect
from planc_runtime.clients.programs.program_transport import ProgramTransport
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from support import loop_clock
from support.running import ran

pytestmark = [pytest.mark.process, pytest.mark.realtime]

PROGRAM = """
import json, os, sys, time
def say(**fields): print(json.dumps({"id": request["id"], **fields}), flush=True)
exec(sys.argv[2])
print('{"ready": true}', flush=True)
for line in sys.stdin:
    request = json.loads(line)
    exec(request["arguments"]["k"])
"""
PID = "say(outcome='ok', value=os.getpid())"
SPEC = ClientSpec("kv", "exec", {n: OperationSpec(n, ("k",)) for n in ("read", "delete")}, 30.0)


def client(
    folder: Path, start: str, spec: ClientSpec = SPEC, program: str = sys.executable, nodes: int = 1
) -> Connection:
    def command(node: Endpoint) -> tuple[str, ...]:
        return (program, "-S", "-c", PROGRAM, node.node, start)

    transport = partial(ProgramTransport, command=command, folder=folder, log=folder / "log")
    endpoints = [Endpoint(f"n{number + 1}", "127.0.0.1", 1) for number in range(nodes)]
    clock, rng = loop_clock.now, random.Random(0)
    return connect(replace(spec, transport=transport), endpoints, clock=clock, rng=rng)


def replies(
    folder: Path,
    *scripts: Any,
    start: str = "",
    spec: ClientSpec = SPEC,
    operation: str = "read",
    program: str = sys.executable,
    nodes: int = 1,
    expiring: str = "",
) -> list[Reply]:
    """Send each script as one operation to a program that executes it.

    The timeout of the script `expiring` passes as soon as a running program has been sent it.
    """

    async def invoke_all() -> list[Reply]:
        connection = client(folder, start, spec, program, nodes)

        async def invoke(script: Any) -> Reply:
            if expiring and script == expiring:
                asyncio.get_running_loop().call_soon(loop_clock.advance, spec.timeout)
            return await connection.invoke(operation, [script])

        try:
            return [await invoke(script) for script in scripts]
        finally:
            await connection.close()

    return asyncio.run(invoke_all())


def test_one_process_serves_all_operations_and_ends_with_the_client(tmp_path: Path) -> None:
    noise = """print('banner'); print('{"id": 2, "level": 30}'); print('warn', file=sys.stderr);"""
    first, second = replies(tmp_path, PID, noise + PID)
    assert (first.outcome, second.outcome, second.value) == (Outcome.OK, Outcome.OK, first.value)
    assert all(word in (tmp_path / "log").read_text() for word in ("banner", "level", "warn"))
    with pytest.raises(ProcessLookupError):
        os.kill(first.value, 0)


@pytest.mark.parametrize(
    "script",
    [
        "sys.exit('out of luck')",
        "os._exit(0)",
        "os.kill(os.getpid(), 9)",
        """print('{"id": 1, "outcome": "fail"}', end='', flush=True); os._exit(0)""",
        "os.fork() and os._exit(1); time.sleep(1000)",
    ],
)
def test_an_exit_is_unknown_and_the_next_operation_works(tmp_path: Path, script: str) -> None:
    spec = replace(SPEC, fail_on=frozenset({"connection lost"}))
    died, after = replies(tmp_path, script, PID, spec=spec)
    assert (died.outcome, died.reply_class) == (Outcome.UNKNOWN, ReplyClass.ERROR)
    assert ("out of luck" in str(died.error)) == ("luck" in script)
    assert after.outcome is Outcome.OK


def test_a_late_answer_is_not_taken_for_any_operation(tmp_path: Path) -> None:
    # The program answers only when the next request arrives.
    late = "sys.stdin.readline(); say(outcome='ok', value='late')"
    first, timed_out, *later = replies(tmp_path, PID, late, *[PID] * 10, expiring=late)
    assert (timed_out.outcome, timed_out.reply_class) == (Outcome.UNKNOWN, ReplyClass.TIMEOUT)
    assert later[-1].outcome is Outcome.OK
    assert not {first.value, "late"} & {each.value for each in later}


def test_a_start_may_take_longer_than_an_operation(tmp_path: Path) -> None:
    start = "open('held', 'w').close()\nwhile os.path.exists('held'): time.sleep(0.01)"
    held = tmp_path / "held"

    async def invoke_all() -> list[Reply]:
        connection = client(tmp_path, start)

        async def outlasted_by_a_start() -> asyncio.Future[Reply]:
            reply = asyncio.ensure_future(connection.invoke("read", [PID]))
            while not (held.exists() or reply.done()):  # noqa: ASYNC110
                await asyncio.sleep(0.01)
            loop_clock.advance(SPEC.timeout)
            return reply

        try:
            first = await outlasted_by_a_start()
            held.unlink()
            found = [await first, await connection.invoke("read", ["os._exit(1)"])]
            found.append(await (await outlasted_by_a_start()))
            # Only this start is released, so it must have outlived its operation.
            held.unlink()
            return [*found, await connection.invoke("read", [PID])]
        finally:
            await connection.close()

    outcomes = [each.outcome for each in asyncio.run(invoke_all())]
    assert outcomes == [Outcome.OK, Outcome.UNKNOWN, Outcome.FAIL, Outcome.OK]


def test_nothing_is_sent_to_a_program_that_is_never_ready(tmp_path: Path) -> None:
    [reply] = replies(tmp_path, PID, start="import missing_library")
    assert (reply.outcome, reply.reply_class) == (Outcome.FAIL, ReplyClass.NOT_SENT)
    assert "No module named 'missing_library'" in str(reply.error)


def test_an_argument_that_is_not_json_is_not_sent(tmp_path: Path) -> None:
    [reply] = replies(tmp_path, float("nan"))
    assert (reply.outcome, reply.reply_class) == (Outcome.FAIL, ReplyClass.NOT_SENT)


@pytest.mark.parametrize(
    ("operation", "outcome", "name", "expected"),
    [
        ("delete", "fail", None, (Outcome.FAIL, ReplyClass.ERROR)),
        ("delete", "fail", "rejected", (Outcome.FAIL, ReplyClass.REJECTED)),
        ("delete", "fail", "absent", (Outcome.FAIL, ReplyClass.ABSENT)),
        ("read", "fail", "absent", (Outcome.OK, ReplyClass.OK)),
        ("read", "unknown", "connection_lost", (Outcome.UNKNOWN, ReplyClass.CONNECTION_LOST)),
    ],
)
def test_the_class_decides_and_not_the_text(
    tmp_path: Path, operation: str, outcome: str, name: str | None, expected: object
) -> None:
    script = f"say(outcome={outcome!r}, error='404', **{{'class': {name!r}}})"
    [reply] = replies(tmp_path, script, operation=operation)
    assert (reply.outcome, reply.reply_class) == expected


def test_only_a_refusal_moves_an_operation_to_the_next_node(tmp_path: Path) -> None:
    script = PID + " if sys.argv[1] == 'n2' else say(outcome=%r, **{'class': %r})"
    [moved] = replies(tmp_path, script % ("fail", "connection_refused"), nodes=2)
    [stayed] = replies(tmp_path, script % ("unknown", "connection_lost"), nodes=2)
    assert (moved.outcome, moved.node) == (Outcome.OK, "n2")
    assert (stayed.outcome, stayed.node) == (Outcome.UNKNOWN, "n1")


@pytest.mark.parametrize(
    ("script", "words"),
    [
        ("say(outcome='ok', result=5)", "with the field 'result'"),
        ("say(outcome='ok', error='it broke')", "with the field 'error'"),
        ("say(outcome=['ok'])", "an outcome other than ok, fail, unknown"),
        ("say(outcome='fail', **{'class': 'timeout'})", "a class other than"),
        ("say(outcome='ok', id=99)", "not waiting for an answer"),
        ("say(outcome='fail'); say(outcome='ok')", "not waiting for an answer"),
        ("print('x' * (2 << 20), end='', flush=True)", "more than 1 MiB"),
    ],
)
def test_a_violation_of_the_protocol_is_an_error(
    tmp_path: Path, script: str, words: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc_runtime.clients.programs.program_process.MAX_LINE", 1 << 20)
    with pytest.raises(CannotRun, match=words):
        replies(tmp_path, script, PID)


def test_a_missing_program_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(CannotRun, match="does not exist or is not executable"):
        replies(tmp_path, PID, program="./missing")


def test_a_program_that_stays_silent_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ProgramTransport, "start_timeout", 0.1)
    with pytest.raises(CannotRun, match="did not write"):
        replies(tmp_path, PID, start="sys.stdin.read()")


PLAN = """plan "A program as a client"
service idle {
  command "sleep 1000"
}
cluster one { nodes 1 of idle }
client probe over exec "PYTHON -S probe.py {node.name}" {
  read(k)
  write(k, v)
}
workload load on one {
  client     probe
  clients    2
  processes  2
  operations 10
}
scenario "it runs" {
  run load for 1s
  expect call probe.read("unused") on n1 has value == none
  expect no acknowledged write is lost
}
""".replace("PYTHON", sys.executable)
PROBE = """
import json, os, sys
# Several processes share the log, so the line must be one write.
sys.stderr.write(f"{sys.argv[1]} {os.readlink('/proc/self/ns/net')}\\n")
print('{"ready": true}', flush=True)
for line in sys.stdin:
    print(json.dumps({"id": json.loads(line)["id"], "outcome": "ok"}), flush=True)
"""


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans" / "probe.py").write_text(PROBE)
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.system
def test_every_process_is_in_the_test_network_and_lost_writes_are_found(project: Path) -> None:
    if subprocess.run(["unshare", "-Urn", "true"], capture_output=True).returncode:
        pytest.skip("needs network namespaces")
    [summary] = ran(project, PLAN, on="local")
    assert [each.result for each in summary.expectations] == ["passed", "failed"]
    [log] = project.glob("reports/**/client-probe.log")
    starts = [line.split() for line in log.read_text().splitlines()]
    assert len(starts) >= 4, "the load's two clients, the call and the final reads"
    assert {name for name, _ in starts} == {"n1"}
    assert os.readlink("/proc/self/ns/net") not in {network for _, network in starts}


@pytest.mark.system
def test_faults_wait_for_a_program_that_starts_slowly(project: Path) -> None:
    (project / "plans" / "probe.py").write_text(f"import time; time.sleep(0.5){PROBE}")
    block = "run load for 1s { at 100ms pause n1 for 100ms }\n}\n"
    [summary] = ran(
        project, PLAN.partition("run load")[0].replace("processes  2", "") + block, "local"
    )
    [events] = project.glob("reports/**/scenarios/*/events.jsonl")
    kinds = [json.loads(line)["kind"] for line in events.read_text().splitlines()]
    assert kinds.index("workload") < kinds.index("fault"), summary.because


def test_sim_does_not_start_the_program(project: Path) -> None:
    (project / "plans" / "idle.py").write_text("async def main(node): pass")
    [summary] = ran(project, PLAN.replace('command "sleep 1000"', 'python "idle:main"\n  mortal'))
    assert (summary.verdict, summary.skip) == ("inconclusive", "unavailable")
    assert summary.because == "backend 'sim' cannot run programs"


@pytest.mark.parametrize("operation", ["read(k) returns k", 'read(k) run "get {k}"'])
def test_the_plan_cannot_decide_for_the_program(
    project: Path, capsys: pytest.CaptureFixture[str], operation: str
) -> None:
    (project / "plans" / "a.plan").write_text(PLAN.replace("  read(k)", operation))
    assert main(["check"]) == 1
    assert "program" in "".join(capsys.readouterr())
