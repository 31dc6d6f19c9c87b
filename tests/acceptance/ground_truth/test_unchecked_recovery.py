"""A recovery that no request of the plan has tested is probed, or gets a note."""

from dataclasses import replace
from pathlib import Path

import pytest

from .recovery_cases import ROLES, Case, has_not_recovered, report
from .runner import run_plan

pytestmark = pytest.mark.process

TWO_CLIENTS = Case(
    nodes=3, timeline="at 1s crash store.n3 for 500ms", load="clients 2\n rate 20/s", length="3s"
)
"""The clients stay with n1 and n2."""
ONE_CLIENT = replace(TWO_CLIENTS, load="clients 1\n rate 20/s")
EARLY = replace(ONE_CLIENT, client="route each", timeline="at 10ms crash store.n3 for 500ms")
"""The load asks n3 only after its restart."""
WITH_ROLES = replace(TWO_CLIENTS, traits="leads=always", service=ROLES)
UNASKED = {
    "one client": ONE_CLIENT,
    "two clients": TWO_CLIENTS,
    "roles": WITH_ROLES,
    "an early fault": EARLY,
}


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("unchecked")


@pytest.mark.parametrize("healthy", UNASKED.values(), ids=UNASKED)
def test_an_unasked_node_must_serve_what_the_others_serve(project: Path, healthy: Case) -> None:
    case = healthy.plus(traits="breaks=write")

    summary = case.run(project).summary

    assert summary.verdict == "inconclusive", report(case, summary)
    assert "`write` on n3 still ends with 500" in summary.because
    assert "that node had not served it before the fault" in summary.because


@pytest.mark.parametrize("status", [403, 421])
def test_an_unasked_node_may_refuse_or_refer(project: Path, status: int) -> None:
    case = TWO_CLIENTS.plus(traits=f"breaks=write error={status}")

    summary = case.run(project).summary

    assert summary.verdict == "passed", report(case, summary)
    assert [each.name for each in summary.excuses] == ["never worked"] * (status == 403)


@pytest.mark.parametrize("traits", ["", "breaks=all until=20", "noise=every:7"])
@pytest.mark.parametrize("healthy", UNASKED.values(), ids=UNASKED)
def test_an_unasked_node_that_recovers_passes(project: Path, healthy: Case, traits: str) -> None:
    case = healthy.plus(traits=traits)

    summary = case.run(project).summary

    assert (summary.verdict, summary.excuses) == ("passed", []), report(case, summary)


@pytest.mark.parametrize(("traits", "excuses"), [("", []), ("breaks=write", ["former leader"])])
def test_an_unasked_follower_may_refuse_what_only_its_leader_has_served(
    project: Path, traits: str, excuses: list[str]
) -> None:
    case = replace(WITH_ROLES, load=ONE_CLIENT.load).plus(traits=traits)

    summary = case.run(project).summary

    assert summary.verdict == "passed", report(case, summary)
    assert [each.name for each in summary.excuses] == excuses


@pytest.mark.parametrize("nodes", [3, 6])
def test_each_node_gets_a_client_by_default(project: Path, nodes: int) -> None:
    timeline = f"at 1s crash store.n{nodes} for 500ms"
    case = Case("breaks=write", nodes, timeline, load="rate 60/s", length="3s")

    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)


WRITE, RESTART = 'call api.write("a", "1")', "crash store.n1 for 1s"
GET = 'http GET "{url(store.n1, http)}/read/a"'
NOTE = "recovery of store was not checked: no load, call or check follows cell.plan:{}"


@pytest.mark.parametrize(
    ("steps", "has_note"),
    [
        ([WRITE, RESTART], True),
        ([GET, RESTART, "wait 1s"], True),
        ([RESTART, WRITE, "expect ready(store)", RESTART], True),
        ([WRITE, "stop store.n1", "expect not store.n1.running", "start store.n1"], True),
        ([WRITE], False),
        ([WRITE, "crash store.n1 for good"], False),
        ([WRITE, RESTART, f"eventually within 10s {WRITE}"], False),
        ([WRITE, RESTART, WRITE], False),
        ([WRITE, RESTART, GET], False),
        ([WRITE, RESTART, 'let value = call api.read("a")'], False),
        ([WRITE, RESTART, "wait until ready(store) within 5s"], False),
        ([WRITE, RESTART, "expect no acknowledged write is lost"], False),
    ],
)
def test_a_scenario_without_a_load_that_ends_with_a_heal_gets_a_note(
    project: Path, steps: list[str], has_note: bool
) -> None:
    declarations = Case().plan.partition("workload traffic")[0]
    lines = [*declarations.splitlines(), 'scenario "calls" {', *steps, "}"]

    summary = run_plan(project, "\n".join(lines)).summary

    faults = [n for n, line in enumerate(lines, 1) if line.startswith(("crash", "stop"))]
    assert summary.verdict == "passed", summary.because
    notes = [NOTE.format(faults[-1])] if has_note else []
    assert [each.text for each in summary.excuses] == notes
