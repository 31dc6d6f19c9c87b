"""`xfail` on one check excuses only that check, and on a scenario only a run that reached them."""

import json
import re
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.tools.diff import test_weaker_edits as edits

from planc.tools.diff import Verdict
from support import launch

pytestmark = pytest.mark.process

HEAD = """plan "Bugs"
use "systems/register.plan"
let one = 1
cluster registers {
  nodes 1 of register
}
workload traffic on registers {
  client  kv
  clients 4
  rate    50/s
  mix     read 60%, write 40%
  keys    5 uniform
}
client flowing over http on port http {
  read(k) GET "/values/{k}" returns json.value
  look() flow {
    let found = call read("nothing")
    expect found == 1 xfail "BUG-1"
  }
}
workload flows on registers {
  client flowing
  rate   10/s
}
fault probe() {
  expect not n1.running xfail "BUG-1"
}
"""
LOAD = "run traffic for 2s; "
CHECKS = {
    "expect one == 2 BUG; expect one == 1": "xfailed",
    "expect one == 1 BUG": "failed",
    "expect one == 2 BUG; expect one == 3": "failed",
    "expect one == 2 BUG; expect one == 3 BUG": "xfailed",
    "expect one == 2 BUG; expect one == 1 BUG": "failed",
    "expect one == 2 BUG; wait until not n1.running within 1s": "failed",
    "wait until not n1.running within 1s; expect one == 2 BUG": "failed",
    "expect one == 2 BUG; over 1s { at 900ms stays for 5s n1.running }": "inconclusive",
    "crash n1 for good; " + LOAD + "expect history is linearizable BUG": "inconclusive",
    "when one == 2 { expect one == 2 BUG }": "inconclusive",
    "when one == 2 { expect one == 2 BUG }; expect one == 1": "passed",
    "when one == 2 { expect one == 2 BUG } else { expect one == 2 }": "failed",
    "for n in [1, 2] { expect one == n BUG }": "xfailed",
    "eventually within 1s not n1.running BUG": "xfailed",
    "invariant eventually not n1.running within 1s BUG": "xfailed",
    "stays for 1s not n1.running BUG": "xfailed",
    "always n1.running BUG; crash n1 for 1s": "xfailed",
    "over 2s { never n1.running BUG }": "xfailed",
    "over 2s { at 1s expect not n1.running BUG }": "xfailed",
    "over 2s { at 1s eventually within 100ms not n1.running BUG }": "xfailed",
    "over 2s { at 1s probe() }": "xfailed",
    'expect python "checks:fails"() BUG': "xfailed",
    'expect python "checks:fails"() BUG; expect one == 2': "failed",
    'eventually within 1s python "checks:fails"() BUG': "xfailed",
    'stays for 1s python "checks:fails"() BUG': "xfailed",
    'always python "checks:fails"() BUG; wait 1s': "xfailed",
    'crash n1; expect call kv.read("a") BUG': "xfailed",
    'expect python "checks:is_broken"() BUG': "error",
    LOAD + "expect history is not linearizable BUG; expect error rate < 1%": "xfailed",
    LOAD + "expect throughput > 900/s BUG; expect history is linearizable": "xfailed",
    LOAD + 'expect python "checks:is_later"("a") BUG; expect error rate < 1%': "xfailed",
    LOAD + 'expect python "checks:is_later"("b"); expect throughput > 900/s BUG': "failed",
    "run flows for 1s": "xfailed",
    LOAD + "expect one == 2 BUG; expect throughput > 900/s": "failed",
    'for v in 9 values like "integer" { expect one == 2 BUG; expect one == 1 }': "xfailed",
    'for v in 9 values like "integer" { expect one == 2 BUG; expect one == 3 }': "failed",
    'for v in 9 values like "integer" { expect one == 1 BUG }': "failed",
    "for n in [1, 2] find largest { expect n > 5 BUG }": "xfailed",
    "for n in [1, 2] find largest { expect n < 2 BUG }": "failed",
    "for n in [1, 2] find largest { expect n > 5 BUG; expect n > 6 }": "failed",
    "for n in [1, 2] find largest { stays for 1s not n1.running BUG; expect n < 2 }": "xfailed",
}
SCENARIOS = {
    "BUG; expect one == 2": "xfailed",
    "BUG; expect one == 2 BUG": "failed",
    "BUG; expect one == 2 BUG; expect one == 3": "xfailed",
    "BUG; expect one == 1 BUG; expect one == 3": "failed",
    "BUG; wait until not n1.running within 1s; expect one == 2": "failed",
    'BUG; python "checks:fails"(); expect one == 2': "failed",
    'BUG; crash n1; call kv.write("a", 1); expect one == 2': "failed",
    'BUG; expect one == 2; crash n1; call kv.write("a", 1); expect one == 2': "failed",
    'BUG; expect one == 2; over 2s { at 1s python "checks:fails"() }': "failed",
    'BUG; expect python "checks:fails"(); expect one == 1': "xfailed",
    'BUG; expect python "checks:is_broken"(); expect one == 1': "error",
    "BUG; timeout 1s; eventually within 5s not n1.running": "failed",
    "BUG; expect one == 2; abort when n1.running; wait 1s; expect one == 2": "failed",
    "BUG; crash n1 for good; " + LOAD + "expect error rate < 1%": "failed",
    'BUG; crash n1; call kv.write("a", 1)': "xfailed",
    "BUG; wait until not n1.running within 1s": "xfailed",
}
CODE = """
from pathlib import Path
from planc_host.forked_call import in_parent
def fails():
    assert 1 == 2
def is_later(name):
    mark = Path(__file__).with_name(f"seen-{name}")
    was_seen = in_parent(mark.exists)
    in_parent(mark.touch)
    return was_seen
def is_broken():
    return undefined_name
"""


@pytest.fixture
def starter(tmp_path: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    planc("init")
    (tmp_path / "plans/checks.py").write_text(CODE)
    return tmp_path


def plan_of(*bodies: str) -> str:
    lines = (each.replace("; ", "\n").replace("BUG", 'xfail "BUG-1"') for each in bodies)
    return HEAD + "".join(f'scenario "case {n}" {{\n{e}\n}}\n' for n, e in enumerate(lines))


def write(project: Path, *bodies: str) -> None:
    (project / "plans/first.plan").write_text(plan_of(*bodies))


def verdicts(project: Path) -> list[str]:
    [plan] = json.loads((project / "reports/summary.json").read_text())["plans"]
    return [each["verdict"] for each in plan["scenarios"]]


@pytest.mark.parametrize("table", [CHECKS, SCENARIOS], ids=["checks", "scenarios"])
def test_verdicts(starter: Path, planc: Planc, table: dict[str, str]) -> None:
    write(starter, *table)

    done = planc("run")

    assert (starter / "reports").exists(), done.out + done.err
    assert dict(zip(table, verdicts(starter), strict=True)) == table


def test_it_is_visible_everywhere_and_can_be_ignored(starter: Path, planc: Planc) -> None:
    write(starter, "expect one == 2 BUG", "BUG; expect one == 2")

    done = planc("run")

    assert done.status == 0, done.out
    assert "move `xfail` to the check at first.plan:" in " ".join(done.out.split())
    write(starter, "expect one == 2 BUG")
    assert "known bug: BUG-1" in planc("run").out
    for name in ("summary.md", "summary.json", "first/index.html", "first/junit.xml"):
        text = (starter / "reports" / name).read_text().replace("\\", "")
        assert "known bug: BUG-1" in text, name
    for command in ("list", "list --format json", "explain plans/first.plan"):
        assert "BUG-1" in planc(*command.split()).out, command
    assert planc("run", "--", "--runxfail").status == 1


def test_plain_pytest_agrees(starter: Path, planc: Planc) -> None:
    set_up = "BUG; wait until not n1.running within 1s; expect one == 2"
    write(starter, "expect one == 2 BUG", "expect one == 1 BUG", set_up)
    planc("compile")

    done = launch.pytest("-q", "generated")

    assert done.returncode == 1
    for text in ("2 failed, 1 xfailed", "remove `xfail`", "did not reach its checks"):
        assert text in done.stdout


def test_an_unexpected_pass_on_a_worker_gives_its_reason(starter: Path, planc: Planc) -> None:
    write(starter, "expect one == 1 BUG", "expect one == 1")

    planc("run", "-n", "2")

    reasons = (
        json.loads(e.read_text())["because"] for e in starter.glob("reports/*/*/*/summary.json")
    )
    assert max(reasons).startswith("a check passed, but is marked")


def test_each_mark_needs_one_failing_seed(starter: Path, planc: Planc) -> None:
    write(
        starter,
        'expect python "checks:is_later"("c") BUG',
        "expect one == 2 BUG; expect one == 1 BUG",
    )

    planc("run", "--repeat", "2")

    assert verdicts(starter) == ["xfailed", "passed", "xfailed", "failed"]


def test_a_hunt_saves_no_mark_and_recognizes_a_marked_finding(starter: Path, planc: Planc) -> None:
    write(starter, "run traffic for 5s; expect history is linearizable BUG")
    hunt = ("hunt", "plans/first.plan", "--plant", "stale_read", "--runs", "1", "--seed", "1")

    assert planc(*hunt, "--first").status == 1
    [finding] = (starter / "plans/found").iterdir()
    assert "xfail" not in finding.read_text()

    marked = re.sub(r"(?m)^  expect history.*", r'\g<0> xfail "BUG-9"', finding.read_text())
    finding.write_text(marked)
    assert re.search(r"(?m)^known bug: .*\n  its reason: BUG-9$", planc(*hunt).out)


def test_the_formatter_keeps_the_mark_last(starter: Path, planc: Planc) -> None:
    write(starter, "eventually n1.running within 1s BUG")

    planc("fmt")

    text = " ".join((starter / "plans/first.plan").read_text().split())
    assert 'eventually within 1s n1.running xfail "BUG-1"' in text


@pytest.mark.parametrize(
    "body",
    [
        "expect one == 2 BUG",
        "eventually within 1s one == 2 BUG",
        "always not one == 2 BUG; wait 1s",
        "over 2s { never one == 2 BUG }",
        "over 2s { at 1s stays for 100ms one == 2 BUG }",
        "repeat 2 times { expect one == 2 BUG }",
    ],
)
def test_a_new_mark_is_weaker_unless_it_narrows_one(tmp_path: Path, body: str) -> None:
    plain = body.replace(" BUG", "")
    head = 'plan "Bugs"\nlet one = 1\n'
    bare, narrow, whole = (
        head + plan_of(each).removeprefix(HEAD) for each in (plain, body, f"BUG; {plain}")
    )

    assert set(edits.verdicts(tmp_path, bare, narrow)) == {Verdict.WEAKER}
    assert set(edits.verdicts(tmp_path, narrow, bare)) == {Verdict.STRONGER}
    assert set(edits.verdicts(tmp_path, whole, narrow)) == {Verdict.STRONGER}
