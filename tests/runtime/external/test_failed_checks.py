"""A system that planc did not start gets no fault after it has failed a check."""

import pytest

from planc_runtime.results.part_verdicts import part_results
from planc_runtime.results.summary import ScenarioSummary
from support import launch

from .conftest import NAMED, Project

pytestmark = [pytest.mark.process, pytest.mark.realtime]

FAULT = "inject maintenance into n1"
ONE_FAULT = ["POST maintenance", "DELETE maintenance"]


@pytest.mark.parametrize(
    "body",
    [
        f"expect not ready(n1); {FAULT}",
        f"eventually within 10ms not ready(n1); {FAULT}",
        f'never http GET "{{url(n1)}}/"; {FAULT}',
        f"never ready(n1); {FAULT}",
        f"over 1min {{; never ready(n1); {FAULT}; }}",
        f"expect not ready(n1); run registers {{ {FAULT} }}",
    ],
)
def test_no_fault_follows_a_failed_check(project: Project, body: str) -> None:
    project.write(f"{body}; expect ready(n1)")
    summary = project.run()
    assert summary.verdict == "failed", summary.because
    assert project.server.request()["log"] == []
    assert any(f"`{FAULT}` was left out" in each.measured for each in summary.expectations)
    assert [each.text for each in summary.not_reached] == ["expect ready(n1)"]


def test_an_active_fault_is_healed_at_once(project: Project) -> None:
    timeline = f"at 0s {{; {FAULT}; expect not ready(n1); }}; at 50s {FAULT} for 1s"
    project.write(f"over 1min {{; {timeline}; }}")
    summary = project.run()
    assert summary.verdict == "failed", summary.because
    assert project.server.request()["log"] == ONE_FAULT
    [ending] = [each for each in summary.expectations if "ended to heal" in each.measured]
    assert ending.evidence == [f"this leaves out `{FAULT} for 1s`"]


@pytest.mark.parametrize("duration", ["", " for 1ms"])
def test_a_failing_value_is_not_shrunk_with_more_faults(project: Project, duration: str) -> None:
    body = f"{FAULT}{duration}; expect not ready(n1); wait 1ms; heal"
    project.write(f'for v in 5 values like {{ type: "integer" }} {{; {body}; }}')
    summary = project.run()
    assert summary.verdict == "failed", summary.because
    assert project.server.request()["log"] == ONE_FAULT


def test_the_checks_go_on_without_a_fault(project: Project) -> None:
    project.write("expect not ready(n1); wait 1ms; expect ready(n1)")
    assert [each.result for each in project.run().expectations] == ["failed", "passed"]


@pytest.mark.parametrize(
    "check", ['expect not ready(n1) xfail "bug"', 'xfail "bug"; expect not ready(n1)']
)
def test_an_expected_failure_does_not_count(project: Project, check: str) -> None:
    project.write(f"{check}; {FAULT}; expect ready(n1)")
    project.run()
    assert project.server.request()["log"] == ONE_FAULT


def test_a_later_part_starts_no_fault(project: Project) -> None:
    bodies = ("expect not ready(n1)", "expect ready(n1)", FAULT, "expect ready(n1)")
    project.write("; ".join(f'steps "{at}" {{ {body} }}' for at, body in enumerate(bodies)))
    verdicts = [each.verdict for each in part_results(project.run())]
    assert verdicts == ["failed", "passed", "inconclusive", "did not run"]
    assert project.server.request()["log"] == []


def summaries(project: Project) -> dict[str, ScenarioSummary]:
    found = map(ScenarioSummary.read, project.root.glob("reports/it/scenarios/*"))
    return {each.title: each for each in found}


PLANC = ("planc", "run", "--on", "external", "--allow-host", NAMED)
PYTEST = ("pytest", "--planc-backend", "external", "--planc-allow-host", NAMED)


@pytest.mark.parametrize("command", [PLANC, PYTEST])
def test_a_later_scenario_starts_no_fault(project: Project, command: tuple[str, ...]) -> None:
    other, staging = project.server, project.start_server()
    earlier = f"""cluster other {{; nodes 1 of store; addresses "{NAMED}:{other.port}"; }}
scenario "fails" {{ expect not ready(staging) }}
scenario "reads" {{ expect ready(staging) }}
scenario "elsewhere" {{; inject maintenance into other; expect ready(other); }}"""
    project.write("inject maintenance into staging; expect ready(staging)", earlier)

    done = launch.module(*command, cwd=project.root)

    found = summaries(project)
    assert {title: each.verdict for title, each in found.items()} == {
        "fails": "failed",
        "reads": "passed",
        "elsewhere": "passed",
        "it": "inconclusive",
    }, done.stdout
    assert "`inject maintenance into staging` was left out" in found["it"].because
    assert f"{found['fails'].line} of an earlier scenario" in found["it"].because
    assert (staging.request()["log"], other.request()["log"]) == ([], ONE_FAULT)
    # The next session knows nothing of it.
    assert launch.module(*command, "-k", "not fails", cwd=project.root).returncode == 0


def test_the_workers_of_a_session_share_the_failure(project: Project) -> None:
    project.write(f"cases; | row |; | 1 |; | 2 |; | 3 |; {FAULT} for 1ms; expect not ready(n1)")
    launch.module(*PYTEST, "-n", "2", cwd=project.root)
    assert project.server.request()["log"] == ONE_FAULT


def test_known_bugs_do_not_stop_a_later_scenario(project: Project) -> None:
    earlier = """scenario "check" { expect not ready(n1) xfail "bug" }
scenario "whole" {; xfail "bug"; expect not ready(n1); }"""
    project.write(f"{FAULT}; expect ready(n1)", earlier)
    assert launch.module(*PLANC, cwd=project.root).returncode == 0
    assert project.server.request()["log"] == ONE_FAULT


def test_deliberate_defects_do_not_stop_a_later_scenario(project: Project) -> None:
    body = f'{FAULT} for 1ms; call kv.write("a", 1); expect call kv.read("a") has value == 1'
    body += '; after scenario { http DELETE "{url(n1)}/mode/bucket" }'
    project.write(body, f'scenario "first" {{; {body}; }}')
    done = launch.planc("mutate", "--controls", *PLANC[2:], cwd=project.root)
    assert "under error-responses on external: 2 failed" in done.stdout
    assert project.server.request()["log"] == [*ONE_FAULT, "DELETE bucket"] * 8
