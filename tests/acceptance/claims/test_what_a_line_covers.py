"""The state, the nodes and the runs that a line is about. In a body, `;` ends a line."""

import shutil
from pathlib import Path

import pytest

from planc.cli.main import main
from support.running import ran

pytestmark = pytest.mark.process

HEAD = """plan "Small"
service meter {
  python "meter:main"
  ports  http 8000
  ready  GET "/" on http within 5s
  status GET "/status" on http returns json
  role   leader when status.leads == true
}
client api over http on port http {
  assign(name, x) POST "/set/{name}/{x}"
  work()          POST "/work"
  who()           GET "/" returns json
  timeout 1s
}
cluster c {
  nodes 2 of meter
  spare 1 of meter as extra
}
workload busy on c {
  client api
  clients 1
  rate 20/s
  mix work 100%
}
workload idle on c {
  client api
  rate 20/s
  mix who 100%
}
"""
WORK = "call api.work() on n1"
SICKEN = 'call api.assign("healthy", false) on n1'
CURE = 'call api.assign("healthy", true) on n1'
HAND_OVER = 'call api.assign("leads", true) on n2; call api.assign("leads", false) on n1'
SLOW = 'call api.assign("delay", 0.6) on n1; wait 1s'
HANG = 'call api.assign("delay", 99) on n2'
ALL = "all(nodes(c).status.healthy)"
GOOD = "run busy for 1s"
BAD = f"{SICKEN}; {GOOD}; {CURE}"
CRASH = "run busy for 3s { at 1s crash c for 200ms }"
LOOSE = "expect throughput < 999/s"

ORDER = {
    f"{WORK}; let seen = n1.status.count; expect seen == 1": "passed",
    f"{SLOW}; {WORK}; let seen = n1.status.count; expect seen == 1": "passed",
    f"{WORK}; for x in [n1.status.count] {{ expect x == 1 }}": "passed",
    f"{WORK}; repeat n1.status.count times {{ {WORK} }}; expect n1.status.count == 2": "passed",
    f"over 1s {{ at 9ms {{ {WORK}; when n1.status.count > 0 {{ expect n1 == n2 }} }} }}": "failed",
    f"{SICKEN}; eventually within 1s n1.status.healthy": "failed",
    f"{SLOW}; {SICKEN}; eventually within 2s n1.status.healthy": "failed",
    f"{SLOW}; eventually within 100ms n1.status.healthy": "passed",
    f"{SICKEN}; wait until n1.status.healthy within 1s; expect n1.running": "failed",
    f"{SICKEN}; run idle until n1.status.healthy within 1s; expect n1.running": "failed",
    f"{WORK}; stays for 1s n1.status.count == 1": "passed",
    f"{WORK}; never n1.status.count == 0; wait 1s": "passed",
    f"{WORK}; over 1s {{ always n1.status.count == 1 }}": "passed",
    f"{WORK}; abort when n1.status.count == 0; expect n1.running": "passed",
    f"{SICKEN}; always n1.status.healthy; {CURE}": "failed",
    f"always n1.status.healthy; {SICKEN}; {CURE}": "failed",
    f'{WORK}; call api.assign("count", n1.status.count); expect n1.status.count == 1': "passed",
    f'{HAND_OVER}; let name = call api.who() on leader(c); expect name == "n2"': "passed",
    f'{HAND_OVER}; let r = http GET "{{url(leader(c))}}/"; expect r.json == "n2"': "passed",
    f"{HAND_OVER}; crash leader(c); expect n1.running": "passed",
    f'{WORK}; crash changed(c, "count"); expect not n1.running': "passed",
    f'{GOOD}; {HAND_OVER}; expect increase of metric "work_total" of leader(c) == 0': "passed",
    f"over 1s {{ at 10ms {{ {HAND_OVER}; crash leader(c); expect n1.running }} }}": "passed",
    f"{HANG}; wait 2s; over 1s {{ repeat 9 times {{ call api.work() on leader(c) }} }}; "
    "expect n1.status.count == 9": "passed",
}
NODES = {
    f"crash n2; expect {ALL}": "failed",
    f"crash n2; expect not {ALL}": "failed",
    f"pause n2; eventually within 1s {ALL}": "failed",
    f"crash n2; let fine = {ALL}; expect fine": "failed",
    "crash n2; let seen = nodes(c).status; expect all(seen.healthy)": "failed",
    "crash n1; expect not any(nodes(c).status.leads)": "failed",
    "crash n2; expect any(nodes(c).status.leads)": "passed",
    "crash n2; expect all(running(c).status.healthy)": "passed",
    "crash n2; expect same(running(c).status.healthy)": "passed",
    "when n2.running { crash n2 }; expect same(nodes(c).status.healthy)": "failed",
    "over 3s { crash n2 for 1s; eventually within 2s same(nodes(c).status.healthy) }": "passed",
    "always same(nodes(c).status.healthy); crash n2 for 2s": "passed",
    "always same(nodes(c).status.healthy); crash n2; wait 1s": "inconclusive",
    f"crash n2; expect {ALL} or not n2.running": "passed",
    "expect all(c.status.healthy)": "passed",
    f"always {ALL}; crash n2 for 2s": "passed",
    f"always {ALL}; wait 2s; crash n2": "inconclusive",
    'always metric(n2, "work_total") == 0; crash n2 for 1s': "passed",
    'always metric(n2, "work_total") == 0; crash n2; wait 1s': "inconclusive",
    f"crash n2; stays for 1s {ALL}": "inconclusive",
    f"over 2s {{ always {ALL}; at 200ms crash n2 }}": "inconclusive",
    f"over 2s {{ always {ALL}; at 1800ms crash n2 for good }}": "inconclusive",
    f"over 2s {{ always {ALL}; repeat every 600ms {{ crash n2 for 400ms }} }}": "passed",
    "over 2s { never n2.status.count > 0; at 200ms pause n2 }": "inconclusive",
    'over 2s { always metric(n2, "work_total") == 0; at 200ms crash n2 }': "inconclusive",
    f"over 6s {{ always n2.status.healthy; at 1800ms {HANG} }}": "inconclusive",
    "always not n2.running or n2.status.healthy; crash n2; wait 1s": "passed",
    "always any(nodes(c).status.leads); crash n1 for 1s": "failed",
    f"always n2.status.healthy and n1.status.healthy; crash n2; {SICKEN}; {CURE}; heal": "failed",
    "abort when not any(nodes(c).status.leads); crash n1; expect n2.running": "inconclusive",
}
RUNS = {
    f"run busy for 5s; {LOOSE}; {BAD}; expect availability >= 85%": "failed",
    f"run busy for 5s; {LOOSE}; {BAD}; {LOOSE}; expect error rate < 15%": "failed",
    f"{BAD}; {LOOSE}; {GOOD}; expect error rate == 0%": "passed",
    f"{BAD}; expect n1.running; {GOOD}; expect error rate == 0%": "failed",
    f"{GOOD}; {LOOSE}; {BAD}; {GOOD}; expect error rate == 0%": "failed",
    "for r in [50/s, 5/s] { run busy for 2s at r; expect throughput >= 20/s }": "failed",
    f"{BAD}; {LOOSE}; run idle for 1s; expect error rate on busy == 0%": "failed",
    f"{BAD}; {LOOSE}; run idle for 1s; expect error rate of work == 0%": "failed",
    f"{BAD}; run idle for 1s; expect error rate on idle == 0%; "
    f"{GOOD}; expect error rate on busy == 0%": "failed",
    f'mark "a"; {BAD}; {LOOSE}; {GOOD}; mark "b"; '
    'expect error rate between "a" and "b" == 0%': "failed",
    f"{CRASH}; {LOOSE}; {GOOD}; expect error rate after heal == 0%": "passed",
    f"{CRASH}; {LOOSE}; {GOOD}; expect error rate during faults == 0%": "failed",
    f"{CRASH}; {LOOSE}; {GOOD}; expect recovery after each fault < 2s": "passed",
    f"{CRASH}; {LOOSE}; {SICKEN}; {CRASH}; expect error rate before faults == 0%": "failed",
    f'repeat 3 times {{ {GOOD}; expect increase of metric "work_total" of n1 == 20 }}': "passed",
    f"repeat 3 times {{ {GOOD}; {LOOSE} }}; "
    'expect increase of metric "work_total" of n1 < 60': "failed",
}
LOWEST = "expect min(nodes(c).status.count) == 0"
WARNS = {
    f"when n1.running {{ crash n2 }}; {LOWEST}": True,
    f"crash n2; when n1.running {{ {LOWEST} }}": True,
    "crash leader(c); expect min([n1].status.count) == 0": True,
    f"over 1s {{ stop n2 for good }}; {LOWEST}": True,
    f"over 4s {{ at 2s {LOWEST}; at 1s crash n2 for 2s }}": True,
    "over 4s { always n2.status.healthy; at 3s crash n2 }": True,
    f"crash n2 for 1s; {LOWEST}": False,
    f"let old = leader(c); crash old; start old; {LOWEST}": False,
    f"over 1s {{ crash n2 }}; {LOWEST}": False,
    "crash n2; expect min(running(c).status.count) == 0": False,
    "over 4s { always n1.status.healthy; at 3s crash n2 }": False,
    "over 4s { always n2.status.healthy; at 1s crash n2 for 1s }": False,
}


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    shutil.copy(Path(__file__).with_name("meter.py"), tmp_path / "plans")
    monkeypatch.chdir(tmp_path)
    return tmp_path


def plan_of(*bodies: str) -> str:
    text = "".join(f'scenario "case {i}" {{ {body} }}\n' for i, body in enumerate(bodies))
    return HEAD + text.replace("; ", "\n").replace("{ ", "{\n").replace(" }", "\n}")


@pytest.mark.parametrize("table", [ORDER, NODES, RUNS], ids=["order", "nodes", "runs"])
def test_each_scenario_has_the_verdict_of_its_text(project: Path, table: dict[str, str]) -> None:
    verdicts = [each.verdict.value for each in ran(project, plan_of(*table))]
    assert dict(zip(table, verdicts, strict=True)) == table


def test_a_check_names_the_node_that_it_lacks(project: Path) -> None:
    [summary] = ran(project, plan_of(f"when n2.running {{ crash n2 }}; {LOWEST}"))
    assert summary.verdict == "failed"
    assert "nodes(c).status.count lacks n2, which is down" in summary.expectations[0].measured


@pytest.mark.parametrize("check", [LOWEST, "eventually within 1s same(nodes(c).status.count)"])
@pytest.mark.parametrize("fault", ["stop n2", "crash leader(c)", "for n in [n2] { pause n }"])
def test_check_refuses_a_check_that_lacks_a_node_in_every_run(
    project: Path, fault: str, check: str, capsys: pytest.CaptureFixture[str]
) -> None:
    (project / "plans/small.plan").write_text(plan_of(f"{fault}; {check}"))
    assert main(["check"]) == 1
    assert "error[PLC0340]" in "".join(capsys.readouterr())


@pytest.mark.parametrize("body", WARNS)
def test_check_warns_only_where_a_node_is_down(
    project: Path, body: str, capsys: pytest.CaptureFixture[str]
) -> None:
    (project / "plans/small.plan").write_text(plan_of(body))
    assert main(["check"]) == 0
    assert ("PLC0340" in "".join(capsys.readouterr())) is WARNS[body]
