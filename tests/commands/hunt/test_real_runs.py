"""Hunts on small services with known faults, from the command line to the saved plan."""

import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.commands.hunt.schedules import fault

from planc.execution.runner.pytest_supervisor import SAME_STOP_WITHIN
from planc.hunt.plans.syntax_node_helpers import GENERATED, any_one_of, duration, name
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_executor import local_executor
from planc.project.project import Project
from planc.syntax import nodes as n

pytestmark = [pytest.mark.process, pytest.mark.realtime]

NODE = """
import asyncio, json, os, time

async def main(node):
    mode, restarted = os.environ.get("MODE"), (node.data / "started").exists()
    (node.data / "started").touch()
    print("started", flush=True)
    began = time.monotonic()
    while restarted and mode == "storm":
        sum(range(20_000))
        await asyncio.sleep(0.00001)

    async def handle(reader, writer):
        try:
            while await reader.readuntil(b"\\r\\n\\r\\n"):
                warm = not restarted or time.monotonic() > began + 3
                body = json.dumps({"fresh": not restarted, "warm": warm}).encode()
                head = b"HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n" % len(body)
                writer.write(head + body)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(handle, node.address, node.ports["http"])).serve_forever()

def asserts(log):
    assert log.count("started") == 1, "it was started again"
    return True

def raises(log):
    return {1: True}[log.count("started")]
"""
PLAN = """plan "p"
service s {
  python "node:main"
  env    MODE = "VARIANT"
  ports  http 8000
  status GET "/status" on http returns json
  tolerates restart
}
client c over http on port http { ping() GET "/ping" returns json.warm }
cluster front { nodes 1 of s }
cluster back { nodes 1 of s as db }
workload pings on front {
  client c
  rate   5/s
}
scenario "s" {
  run pings for 2s { at 1s restart any 1 of back }
  CHECK
}
"""


@pytest.fixture
def write(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("plans/node.py").write_text(NODE)
    Path("planc.yaml").write_text("budget: {cpu-seconds: 1}\n")

    def write(check: str, variant: str = "") -> None:
        Path("plans/p.plan").write_text(PLAN.replace("CHECK", check).replace("VARIANT", variant))

    return write


def findings() -> list[Path]:
    return [each for each in Path("plans").glob("*.plan") if each.name != "p.plan"]


def test_each_way_to_fail_is_a_violation_and_nothing_else_passes(write) -> None:
    checks = {
        'expect python "node:asserts"(log(db))': ("failed", ""),
        'invariant expect python "node:raises"(log(db))': ("failed", "KeyError"),
        "invariant eventually within 100ms db.status.warm": ("failed", "late"),
        "invariant eventually within 100ms call c.ping() on db has value": ("failed", "late"),
        "invariant expect p50 latency > 1min": ("failed", ""),
        'invariant expect db.running\ninvariant expect reached "it"': ("inconclusive", None),
        "invariant expect db.running": ("passed", None),
    }
    links = n.Links(GENERATED, "to", any_one_of(name("back")), name("n1"))
    idle = ScheduledFault(100, 200, (n.Fault(GENERATED, "slow", (), links, duration(30)),))
    write("")
    with local_executor(Project.find()) as executor:
        for check, (verdict, symptom) in checks.items():
            write(check)
            [base] = load_base_scenarios(Project.find(), ["plans/p.plan"])
            result = executor.run(Trial(base, (idle, fault(500, 100, "restart", "db")), 1000, 1))
            assert result.verdict == verdict, (check, result.reason)
            assert next((each.symptom for each in result.violations), None) == symptom, check
            if result.violations:
                assert "db->" in result.faults[0].proof
                assert result.faults[1].targets == ["back.db"]


def test_a_finding_names_its_fault_and_its_report_has_the_log(write, planc: Planc) -> None:
    write('invariant expect db.status.fresh or db.name == "started"')
    done = planc("hunt", "--runs", "3", "--seed", "1", "-n", "1", "--first")
    assert done.status == 1, done.out
    [path] = findings()
    for text in (done.out, path.read_text().partition("\nplan ")[0]):
        assert "fault:    restart back.db" in text
    pages = Path("reports/hunted", path.stem).rglob("index.html")
    assert any("db:2  started" in each.read_text() for each in pages)


@pytest.mark.parametrize(
    ("field", "words"),
    [("warm", "it was true after 2.1 s"), ("fresh", "still not true after 20.5 s")],
)
@pytest.mark.nightly
def test_a_run_reports_when_a_missed_condition_came_true(write, planc: Planc, field, words) -> None:
    write(f"eventually within 500ms db.status.{field}")
    done = planc("run")
    assert done.status == 1
    assert words[:-4] in " ".join(done.out.split())


@pytest.mark.nightly
def test_a_livelock_behind_another_cluster_is_saved_with_its_busiest_line(write, planc) -> None:
    write("invariant expect db.running", "storm")
    done = planc("hunt", "--runs", "3", "--seed", "1", "-n", "1", "--first")
    assert done.status == 1, done.out
    [path] = findings()
    assert "node.py:" in path.read_text().partition("plan ")[0]
    assert planc("run", str(path)).status == 1


@pytest.mark.nightly
def test_two_interrupts_leave_the_failure_as_a_plan(write) -> None:
    write("invariant eventually within 1min same(nodes(back).status.fresh) and db.status.fresh")
    command = [sys.executable, "-m", "planc", "hunt", "--for", "5m", "--seed", "1", "-n", "1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as hunt:
        while not findings() and hunt.poll() is None:
            time.sleep(0.05)
        for _ in range(2):
            hunt.send_signal(signal.SIGINT)
            time.sleep(1.5 * SAME_STOP_WITHIN)
        output = hunt.communicate()[0]
    assert hunt.returncode == 1, output
    # The signals may arrive during the shrinking, the replays or the comparison runs.
    assert ", because the hunt ended" in findings()[0].read_text()


def test_the_matrix_has_the_time_that_a_service_takes_to_recover(write, planc: Planc) -> None:
    write("invariant eventually within 9s call c.ping() on db has value")
    done = planc("hunt", "--runs", "1", "--seed", "1", "-n", "1")
    assert done.status == 0, done.out
    # Only db is checked, and it is warm 3 s of simulated time after each start.
    assert re.search(r"(?m)^recovery time .* back +front$", done.out), done.out
    assert re.search(r"(?m)^restarts +3\.[012] s +0\.0 s$", done.out), done.out
