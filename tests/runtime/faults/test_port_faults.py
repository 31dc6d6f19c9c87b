"""Faults on one port, from the plan to the verdict."""

from pathlib import Path

import pytest

from planc import pipeline
from planc.cli.main import main
from planc_runtime.backends.sim.cluster_environment import SimWorld
from planc_runtime.backends.sim.faults import fault_injection
from support.running import ran

PLAN = """plan "x"
service echo {
  python "planc_runtime.testing.echo_service:main"
  ports  tcp 7101, udp 7102
}
cluster c { nodes 2 of echo }
client lines over tcp on port tcp {
  ping()  line "echo x" returns reply
  shout() line "send n2 3" returns reply
  heard() line "received" returns reply
  timeout 1s
}
scenario "s" {
  FAULT
  call lines.shout() on n1
  wait 1s
  expect call lines.heard() on n2 has value == "ok "
}
"""


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.parametrize(
    ("fault", "status"),
    [
        ("isolate n1 on port udp", "passed"),
        ("partition n1 | n2 on port 7102", "passed"),
        ("drop 100% on links of n2 on port udp", "passed"),
        ("flap links of n1 every 10s on port udp", "passed"),
        ("partition n1 | n2 on port tcp", "failed"),
    ],
)
def test_only_the_port_is_affected(project: Path, fault: str, status: str) -> None:
    [result] = ran(project, PLAN.replace("FAULT", fault))

    assert result.verdict == status
    assert result.faults[0].name == fault


def test_a_fault_on_an_idle_port_is_inconclusive(project: Path) -> None:
    text = PLAN.replace("FAULT", "isolate n1 on port udp").replace("shout() on", "ping() on")

    [result] = ran(project, text)

    assert result.verdict == "inconclusive"
    assert "no traffic crossed port 7102" in str(result)


def test_a_backend_that_knows_no_ports_skips_the_scenario(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(SimWorld, "capabilities", fault_injection.CAPABILITIES - {"on_port"})

    [result] = ran(project, PLAN.replace("FAULT", "isolate n1 on port udp"))

    assert (result.verdict, result.skip) == ("inconclusive", "unavailable")
    assert "limit a fault to one port" in str(result)


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("isolate n1 on port upd", "no node of the scenario has the port `upd`"),
        ("crash n1 on port udp", "`on port` applies only to faults of links"),
        ("isolate n1 on port 70000", "port"),
    ],
)
def test_a_wrong_port_is_reported(project: Path, fault: str, message: str) -> None:
    (project / "plans/x.plan").write_text(PLAN.replace("FAULT", fault))

    [found] = pipeline.check(root=str(project)).diagnostics
    assert found.span.line == 14
    assert message in found.message


def test_a_port_makes_a_fault_weaker(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for name, fault in (("old", "isolate n1"), ("new", "isolate n1 on port udp")):
        (project / f"plans/{name}.plan").write_text(PLAN.replace("FAULT", fault))

    main(["diff", "plans/old.plan", "plans/new.plan"])

    assert "1 weaker" in capsys.readouterr().out
