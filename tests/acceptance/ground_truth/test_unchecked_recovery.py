"""A recovery that no request of the plan has tested is compared with others, or gets a note."""

from dataclasses import replace
from pathlib import Path

import pytest

from .recovery_cases import ROLES, Case, report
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
COMPARABLE = {"two clients": TWO_CLIENTS, "roles": WITH_ROLES, "an early fault": EARLY}


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("unchecked")


@pytest.mark.parametrize("healthy", COMPARABLE.values(), ids=COMPARABLE)
def test_an_unasked_node_must_serve_what_two_others_serve(project: Path, healthy: Case) -> None:
    case = healthy.plus(traits="breaks=write")

    summary = case.run(project).summary

    assert summary.verdict == "inconclusive", report(case, summary)
    assert "`write` on n3 still ends with 500" in summary.because
    assert "no client asked that node before the fault" in summary.because


@pytest.mark.parametrize("status", [403, 421])
def test_an_unasked_node_may_refuse_or_refer(project: Path, status: int) -> None:
    case = TWO_CLIENTS.plus(traits=f"breaks=write error={status}")

    summary = case.run(project).summary

    assert summary.verdict == "passed", report(case, summary)
    assert [each.name for each in summary.excuses] == ["never worked"] * (status == 403)


@pytest.mark.parametrize("traits", ["", "breaks=all until=20", "noise=every:7"])
@pytest.mark.parametrize("healthy", COMPARABLE.values(), ids=COMPARABLE)
def test_an_unasked_node_that_recovers_passes(project: Path, healthy: Case, traits: str) -> None:
    case = healthy.plus(traits=traits)

    summary = case.run(project).summary

    assert (summary.verdict, summary.excuses) == ("passed", []), report(case, summary)


@pytest.mark.parametrize(
    ("case", "unserved"),
    [
        (ONE_CLIENT.plus(traits="breaks=write"), "`write`"),
        (ONE_CLIENT.plus(traits="breaks=all noise=every:7"), "`read` and `write`"),
        (replace(ONE_CLIENT, timeline="at 1s pause store.n3 for 500ms"), "`read` and `write`"),
        (ONE_CLIENT.plus(after='call api.write("a", "1") on store.n3'), None),
        (replace(WITH_ROLES, client="route leader"), None),
    ],
    ids=["writes", "noise", "a pause", "a call", "route leader"],
)
def test_a_note_names_what_an_unasked_node_has_not_served(
    project: Path, case: Case, unserved: str | None
) -> None:
    summary = case.run(project).summary

    note = f"recovery of {unserved} on n3 was not checked: no client asked n3 before the fault"
    assert summary.verdict == "passed", report(case, summary)
    assert [each.text for each in summary.excuses] == [note] * bool(unserved)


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
