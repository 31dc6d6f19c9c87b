"""Verdicts lead to the line of code: fatal exceptions, nearby log lines and runaway lines."""

from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.engine.explain.failure_message import render
from planc_runtime.results.summary import WITHIN_BUDGET, ScenarioSummary
from support.running import ran

NODE = """import asyncio, json, logging

async def bystander():
    try:
        await asyncio.Event().wait()
    except asyncio.CancelledError:
        logging.exception("a bystander was cancelled")

async def worker(node):
    while not (node.data / "trigger").exists():
        await asyncio.sleep(0.05)
    while node.params["spins"]:
        await asyncio.sleep(1e-6)
    raise ValueError("the cause")

async def main(node):
    values = {}
    async def handle(reader, writer):
        while line := await reader.readline():
            key, _, value = line.decode().strip().partition(" ")
            if key == "trigger":
                (node.data / key).touch()
            if value:
                values[key] = value
            print("stored" if value else "served", key, values.get(key), flush=True)
            writer.write(values.get(key, "none").encode() + b"\\n")

    await asyncio.start_server(handle, node.address, node.ports["tcp"])
    tasks = [asyncio.create_task(bystander()) for _ in range(9)]
    async with asyncio.TaskGroup() as group:
        group.create_task(worker(node))
"""
PLAN = """plan "Causes"
service s {
  python "node:main"
  ports  tcp 7000
  param  spins = SPINS
  ready  tcp on tcp within 20s
}
client kv over tcp on port tcp {
  write(key, value) line "{key} {value}"
  read(key)         line "{key}" returns reply
}
cluster one { nodes 1 of s }
"""
ENDS = """scenario "it ends" {
  call kv.read("trigger") on n1
  wait until not n1.running within 20s
}
"""
FORGETS = """scenario "it forgets" {
  call kv.write("apple", "red") on n1
  call kv.write("pineapple", "yellow") on n1
  wait 100ms
  restart n1
  wait until ready(n1) within 20s
  call kv.read("apple") on n1
  expect history is linearizable
  expect no log line matches "^ *[0-9]+[.]|>>>"
}
"""
BACKENDS = ["sim", pytest.param("local", marks=pytest.mark.system)]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/node.py").write_text(NODE)
    (tmp_path / "planc.yaml").touch()
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.parametrize("backend", BACKENDS)
def test_the_verdict_names_the_exception_inside_a_group(project: Path, backend: str) -> None:
    (summary,) = ran(project, PLAN.replace("SPINS", "false") + ENDS, backend)
    assert summary.expectations[0].measured.endswith(": ValueError: the cause (plans/node.py:14)")


@pytest.mark.parametrize("backend", BACKENDS)
def test_the_verdict_and_the_logs_show_lines_around_the_fault(project: Path, backend: str) -> None:
    (summary,) = ran(project, PLAN.replace("SPINS", "false") + FORGETS, backend)
    assert len(summary.expectations) == 2, summary.because
    violation, raw_lines = summary.expectations
    assert raw_lines.result == "passed"
    heading, *lines = violation.log_lines
    texts = [line.partition(" s  ")[2] for line in lines]
    assert heading.endswith("mention apple:")
    assert [text.split("  ")[-1] for text in texts if text.startswith("n1:")] == [
        "stored apple red",
        "served apple None",
        "served apple None",  # planc asks what the node finally holds.
    ]
    assert "served apple None" in render(summary)
    assert "pineapple" not in render(summary)
    timed = next(project.glob("reports/**/timed-logs/n1.log")).read_text()
    assert ">>> fault: restart n1" in timed
    assert timed.index(">>> fault") < timed.index("served apple")
    if backend == "sim":
        assert texts[1] == ">>> fault: restart n1 [n1]"
        assert timed.index("stored pineapple") < timed.index(">>> fault")


@pytest.mark.process
def test_a_run_fails_when_it_exceeds_the_budget_of_planc_yaml(project: Path) -> None:
    (project / "planc.yaml").write_text("budget: {events: 20000, cpu-seconds: off}\n")
    (project / "plans/small.plan").write_text(PLAN.replace("SPINS", "true") + ENDS)
    assert main(["run"]) == 1
    summary = ScenarioSummary.read(next(project.glob("reports/*/scenarios/*/summary.json")).parent)
    (violation,) = summary.expectations
    assert (violation.text, violation.concern) == (WITHIN_BUDGET, "liveness")
    assert violation.measured.startswith("livelock: the nodes ran 20,000 events more")
    assert violation.measured.endswith("plans/node.py:13  await asyncio.sleep(1e-6)")
