"""A system that planc did not start gets no fault after it has failed a check."""

from __future__ import annotations

import pytest

from .conftest import Project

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
