"""`planc run --shrink` from a failing scenario to a plan that fails with the bug only."""

import re
import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from planc.hunt.plans.written_plan import WrittenPlan

NODE = """
import asyncio, json, os

async def main(node):
    marker = node.data / "started"
    is_whole = not (marker.exists() and os.environ["BUG"] == "yes")
    marker.touch()

    async def handle(reader, writer):
        try:
            while await reader.readuntil(b"\\r\\n\\r\\n"):
                body = json.dumps({"whole": is_whole}).encode()
                head = b"HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n" % len(body)
                writer.write(head + body)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(handle, node.address, node.ports["http"])).serve_forever()
"""
SYSTEM = """library "system"
service s {
  python "node:main"
  env    BUG = "yes"
  ports  http 8000
  status GET "/status" on http returns json
}
client c over http on port http { ping() GET "/ping" }
cluster store { nodes 1 of s }
workload pings on store {
  client c
  rate   5/s
}
fault hiccup(members) {
  pause members
  wait 500ms
  resume members
}
fault bounce(members) {
  crash members
  wait 500ms
  start members
  wait 500ms
}
"""
PLAN = """plan "p"
use "plans/system.plan"
scenario "s" {
  run pings {
    for incident in [hiccup, bounce, hiccup] {
      incident(store)
    }
  }
  expect 1 == 2 xfail "BUG-1"
  CHECK
}
"""


@pytest.fixture
def write(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/node.py").write_text(NODE)
    Path("plans/system.plan").write_text(SYSTEM)
    return lambda check: Path("plans/p.plan").write_text(PLAN.replace("CHECK", check))


def last_command(label: str, output: str) -> list[str]:
    return shlex.split(re.findall(rf"{label}: planc (.*)", output)[-1])


@pytest.mark.process
def test_the_printed_command_finds_the_fault_and_its_replay_shows_a_fix(
    write, planc: Planc
) -> None:
    write("eventually within 2s n1.status.whole")

    shrunk = planc(*last_command("shrink", planc("run").out))

    assert "fails with 1 of its 3 faults:\n    bounce(store)\n" in shrunk.out, shrunk.out
    assert "It failed in 10 of 10 runs." in shrunk.out
    assert "  replay 3 of 10: failed with bounce(store)\n" in shrunk.out
    Path("plans/system.plan").write_text(SYSTEM.replace('"yes"', '"no"'))
    fixed = planc(*last_command("replay", shrunk.out))
    assert fixed.status == 0, fixed.out
    assert "it passed 2 of 2 runs, which is enough to show a fix" in " ".join(fixed.out.split())


@pytest.mark.process
def test_a_check_that_also_fails_without_faults_is_not_shrunk(write, planc: Planc) -> None:
    write("expect not n1.running")

    assert "not shrunk: it fails without any fault" in planc("run", "--shrink").out
    assert sorted(each.name for each in Path("plans").glob("*.plan")) == ["p.plan", "system.plan"]


@pytest.mark.parametrize(
    ("body", "kept", "expected"),
    [
        ("run w for 3s { at 1s crash a\nat 2s pause b }", [1], "run w for 3s { at 2s pause b }"),
        ("run w { repeat 3 times { crash a for 1s } }", [2], "run w { at 0s crash a for 1s }"),
        ("run w { at 1s repeat 2 times { crash a } }", [], "run w { at 0s wait 5s }"),
        ("stop a\nrun w for 1s\nstart a\npause b", [1], "run w for 1s pause b"),
        ("stop a\nstop b\nstart a\nstart b", [1], "stop b start b"),
        ("crash a\ncrash b\nstart db\npause a\nresume a", [0], "crash a start db"),
        ("when x { crash a } else { pause b }", [0], "when x { crash a } else { wait 1ms }"),
        ("both()\npause c", [1, 2], "fault both { pause b } scenario 's' { both() }"),
    ],
)
def test_only_the_chosen_faults_remain(body: str, kept: list[int], expected: str) -> None:
    def words(text: str) -> list[str]:
        return re.findall(r"\w+", text)

    source = 'plan "p"\nfault both {\n  crash a\n  pause b\n}\nscenario "other" { crash z }\n'
    plan = WrittenPlan.of(source, f'scenario "old" {{\n{body}\n}}', ["both"])

    text = plan.printed(tuple(plan.schedule[each] for each in kept), "p", "s", [])

    scenario = "" if "scenario" in expected else "scenario s"
    assert words(text) == words(f"plan p {scenario} {expected}")


def test_a_load_without_its_faults_keeps_its_time() -> None:
    plan = WrittenPlan.of('plan "p"\n', 'scenario "s" { run w { at 1s crash a for 40s } }', [])

    assert "wait 41s" in replace(plan, load_seconds=41).printed((), "p", "s", [])


@pytest.mark.process
@pytest.mark.nightly
def test_a_failure_is_shrunk_to_a_plan(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planc: Planc
) -> None:
    monkeypatch.chdir(tmp_path)
    planc("init")
    before = set(tmp_path.rglob("*.plan"))
    assert planc("run", "--plant", "memory_only", "--shrink").status == 1
    found = {str(plan) for plan in set(tmp_path.glob("plans/**/*.plan")) - before}
    assert found
    assert planc("run", *found, "--plant", "memory_only").status == 1
    healthy = planc("run", *found)
    assert healthy.status == 0, healthy.out
