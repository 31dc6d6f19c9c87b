"""A server receives the declared load, the steps, and the requests that the report calls added."""

import re
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_vocabulary.additions import Added

from .runner import run_plan

PLAN = """plan "Added" { stress off }
service store {
  python "counting:main"
  ports  http 8000
  status GET "/status" returns json.value
}
client gate over http on port http {
  login() POST "/login" returns json.value
}
client kv over http on port http {
  %s
}
cluster one { nodes 1 of store }
workload load on one {
  client     kv
  clients    2
  rate       40/s
  operations 20
  %s
}
scenario "counted" {
  run load
  %s
}
"""
STORE = 'read(k) GET "/read/{k}" returns json.value\nwrite(k, v) PUT "/write/{k}/{v}"\n'
QUEUE = 'enqueue(v) POST "/enqueue/{v}"\ndequeue() POST "/dequeue" returns json.value\n'
LOGIN = 'auth call gate.login()\nheader "X-Token" "{token}"\n'
DURABLE = "expect no acknowledged write is lost"
FINALS = {Added.FINAL_READ, Added.PROBE_WRITE, Added.PROBE_READ}
APPEARS = (
    "expect every acknowledged kv.enqueue per v appears exactly once in call kv.listed() within 2s"
)
CASES = {
    "nothing": (STORE, "", 'call kv.read("a")\nexpect availability > 90%', 1, set()),
    "durability": (STORE, "", DURABLE, 0, FINALS),
    "queue": (QUEUE, "mix enqueue 100%", "expect history is exactly-once", 0, {Added.DEQUEUE}),
    "appears": (
        QUEUE + 'listed() GET "/read/all" returns json.value',
        "mix enqueue 100%",
        f"restart n1\nwait 1s\n{APPEARS}",
        0,
        {Added.POLL, Added.DUPLICATE},
    ),
    "login": (LOGIN + STORE, "", DURABLE, 0, {Added.LOGIN, *FINALS}),
    "redirect": (STORE.replace("/read", "/moved"), "", DURABLE, 0, {Added.RESENT, *FINALS}),
    "restart": (STORE, "", "restart n1\nwait 1s\nexpect n1.running", 0, {Added.RESTART_PROBE}),
    "probed flow": (
        STORE + "save(k, v) flow {\ncall write(k, v)\ncall read(k)\n}",
        "mix save 100%",
        "restart n1\nwait 1s\nexpect n1.running",
        20,  # Each flow of the load has a second request.
        {Added.RECOVERY_PROBE},
    ),
    "processes": (LOGIN + STORE, "processes 2", 'call kv.read("a")', 1, {Added.LOGIN}),
}
ON_SIM = [(name, "sim") for name in CASES]


@pytest.mark.parametrize(
    ("case", "backend"), [*ON_SIM, pytest.param("processes", "local", marks=pytest.mark.system)]
)
def test_every_request_is_accounted_for(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], case: str, backend: str
) -> None:
    *parts, steps, kinds = CASES[case]

    summary = run_plan(tmp_path, PLAN % tuple(parts), backend=backend).summary

    assert summary.verdict.value == "passed", summary.because
    [log] = (tmp_path / "reports").rglob(summary.nodes[0].log)
    received = re.findall(r"received /(\w+)", log.read_text())
    added = dict(summary.added)
    # A probe also counts if the node is not listening.
    assert added.pop(Added.READY_PROBE)
    assert added.pop(Added.STATUS_PROBE) >= received.count("status") > 0
    assert kinds <= added.keys()
    assert len(received) - received.count("status") == 20 + steps + sum(added.values())

    assert main(["explain", f"{tmp_path}/plans/cell.plan::counted"]) == 0
    explained = capsys.readouterr().out
    assert ": 20 operations (" in explained
    assert all(f"*{kind}s*" in explained for kind in summary.added)
    assert ("*final reads*" in explained) == (Added.FINAL_READ in kinds)


def test_the_load_of_a_repeated_run_is_counted(tmp_path: Path) -> None:
    plan = PLAN % ('use() POST "/pooled"', "", 'expect not (log(n1) contains "pool is full")')
    plan = plan.replace("stress off", "stress on").replace("clients    2", "clients 8")

    summary = run_plan(tmp_path, plan).summary

    assert summary.added[Added.DISCARDED] == 20


@pytest.mark.process
def test_every_report_shows_the_counts(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    summary = run_plan(tmp_path, PLAN % CASES["durability"][:3]).summary
    line = f"{summary.added[Added.FINAL_READ]} final reads, 1 probe write, 1 probe read"
    monkeypatch.chdir(tmp_path)

    assert main(["run", "-v"]) == 0

    printed = " ".join(capfd.readouterr().out.split())
    assert f"added: {line}" in printed
    assert "status probe" not in printed
    for pattern in ("*.html", "junit.xml"):
        assert any(f"{line}, " in each.read_text() for each in Path("reports").rglob(pattern))
