"""Restart policies, and how automatic restarts affect faults and the verdict."""

from itertools import pairwise

import pytest

from planc_runtime.backends.sim.node import SimNode
from planc_runtime.report.plain_text import describe

from .conftest import Project, service

ONE = "cluster web { nodes 1 of app }"


@pytest.mark.parametrize(
    ("policy", "status", "restarts"),
    [
        ("no", 3, 0),
        ("on-failure", 3, 2),
        ("on-failure", 0, 0),
        ("on-failure at most 1 times", 3, 1),
        ("always", 0, 2),
        ("unless-stopped", 3, 2),
    ],
)
def test_the_policy_decides(project: Project, policy: str, status: int, restarts: int) -> None:
    app = service("app", f"restart {policy}", EXITS=2, STATUS=status)
    summary = project.run(app + ONE, f"wait 5s; expect n1.restarts == {restarts}")
    assert summary.expectations[-1].result == "passed"
    if restarts == 2:
        assert summary.verdict == "passed"
        assert summary.remarks[0].startswith("n1 was restarted automatically 2 times")
    else:
        assert summary.verdict == "failed"
        assert "no node ends by itself" in summary.because


def test_the_delay_doubles_and_is_reset_by_a_long_run(project: Project) -> None:
    def delays(life: float) -> list[float]:
        project.run(
            service("app", "restart always", "mortal", EXITS=4, LIFE=life) + ONE,
            "eventually within 60s n1.restarts == 4",
        )
        return [later - earlier - life for earlier, later in pairwise(project.times("n1"))]

    assert delays(1) == pytest.approx([0.1, 0.2, 0.4, 0.8], abs=0.01)
    assert delays(11) == pytest.approx([0.1] * 4, abs=0.01)


@pytest.mark.parametrize("fault", ["crash", "stop"])
@pytest.mark.parametrize("at", ["500ms", "1050ms"], ids=["running", "during the back-off"])
def test_a_fault_holds_a_node_down(project: Project, fault: str, at: str) -> None:
    summary = project.run(
        service("app", "restart always", EXITS=1) + ONE,
        f"over 6s {{ at {at} {fault} n1 for 3s; at 1500ms stays for 1500ms not n1.running }}; "
        "expect n1.running and n1.restarts == 0",
    )
    assert summary.verdict == "passed", summary.because


def test_an_exit_that_overtakes_a_crash_is_held_down_too(project: Project, monkeypatch) -> None:
    async def late_kill(node, kill=SimNode.kill):
        monkeypatch.setattr(SimNode, "kill", kill)
        await node.wait_exit()
        return await kill(node)

    monkeypatch.setattr(SimNode, "kill", late_kill)
    summary = project.run(
        service("app", "restart always", EXITS=1) + ONE, "crash n1 for 3s; expect n1.running"
    )
    assert summary.verdict == "passed", summary.because
    assert "restart is cancelled" in summary.faults[0].proof
    assert len(summary.exits) == 1


@pytest.mark.parametrize("probed", [True, False], ids=["probed", "unprobed"])
def test_a_node_may_exit_until_its_database_is_up(project: Project, probed: bool) -> None:
    summary = project.run(
        service("slow", START=15)
        + service("app", "restart on-failure", *[] if probed else ["unprobed"], NEEDS="db")
        + "cluster db { nodes 1 of slow as db1 }\n"
        + "cluster web { nodes 1 of app; depends on db started }",
        "stays for 5s n1.running; expect n1.restarts > 3 and count(nodes(web)) == 1",
    )
    assert summary.verdict == "passed", summary.because


def test_a_node_may_exit_while_a_fault_keeps_its_database_down(project: Project) -> None:
    summary = project.run(
        service("slow", START=3)
        + service("app", "restart always", NEEDS="db")
        + "cluster db { nodes 1 of slow as db1 }\ncluster web { nodes 1 of app; depends on db }",
        "crash db1 for 8s; expect n1.restarts > 3 and count(nodes(web)) == 1",
    )
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    ("lines", "env", "body", "verdict"),
    [
        ((), {"BROKEN": 1}, "wait 1ms", "error"),
        ((), {"EXITS": 3}, "wait 20s", "failed"),
        ((), {"EXITS": 1000}, "wait 1500ms", "failed"),
        (("unprobed",), {"EXITS": 1000}, "wait 1500ms", "failed"),
        ((), {"EXITS": 1000}, "crash n1 for 1s; wait 1500ms", "failed"),
    ],
    ids=["never ready", "recovers", "ends early", "no probe", "outlasts a fault"],
)
def test_a_crash_loop_does_not_pass(
    project: Project, lines: tuple[str, ...], env: dict[str, int], body: str, verdict: str
) -> None:
    app = service("app", "restart always", *lines, **env)
    summary = project.run(app + ONE, f"{body}; expect n1.index == 1")
    assert summary.verdict == verdict
    assert "crash loop" in summary.because
    assert "exit status" in summary.because


def test_a_crash_loop_does_not_use_up_a_long_deadline(project: Project) -> None:
    app = service("app", "restart always", BROKEN=127).replace("within 20s", "within 320s")
    summary = project.run(app + ONE, "expect n1.running")
    assert "n1 is in a crash loop" in summary.because
    assert "exit status 127" in summary.because
    assert summary.duration < 15


@pytest.mark.parametrize(
    "lines",
    [
        ("restart always", "mortal"),
        ("restart on-failure",),
        ("restart on-failure at most 3 times", "mortal"),
    ],
    ids=["allowed", "crash loop", "used up"],
)
def test_covered_exits_do_not_bury_a_failure(project: Project, lines: tuple[str, ...]) -> None:
    app = service("app", *lines, EXITS=4)
    summary = project.run(app + ONE.replace("1", "2"), "wait 20s; expect n1.restarts == 9")
    assert (summary.verdict, len(summary.exits)) == ("failed", 8)
    assert summary.because.count("the last lines") <= 1
    assert "n1, n2 exited " in summary.because
    assert len(describe(summary).splitlines()) < 25
