"""An operation that mostly succeeded before a fault must succeed again, whatever its verb."""

from dataclasses import replace

import pytest

from .recovery_cases import Case, has_not_recovered, report

pytestmark = pytest.mark.process

OPERATIONS = {
    "order": 'order(v) POST "/enqueue/q" json { value: v }',
    "enqueue": 'enqueue(v) POST "/enqueue/q" json { value: v }',
}
"""planc knows the second verb, and knows that a healthy queue may refuse it."""
REDIRECTED = Case("breaks=read error=302")


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("refusals")


def case_of(operation, traits):
    return Case(traits, client=OPERATIONS[operation], mix=f"read 30%, {operation} 70%")


@pytest.mark.sampled(5)
@pytest.mark.parametrize("status", [302, 400, 403, 404, 409, 507])
@pytest.mark.parametrize("operation", OPERATIONS)
def test_a_refusal_that_lasts_is_an_outage(project, operation, status):
    case = case_of(operation, f"breaks=enqueue error={status}")

    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)


@pytest.mark.parametrize(
    "case",
    [
        REDIRECTED,
        REDIRECTED.plus(client="cookies"),
        replace(REDIRECTED, timeline="", after="restart n1"),
    ],
    ids=["during the load", "with cookies", "after the load"],
)
def test_a_read_that_is_only_redirected_is_an_outage(project, case):
    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)


@pytest.mark.parametrize(
    "case",
    [
        case_of("order", "breaks=enqueue error=403 until=20"),
        case_of("enqueue", "breaks=enqueue error=409 until=20"),
        Case(
            "breaks=write quota=20 error=403",
            timeline="at 1s pause n1 for 2s",
            client='order(v) POST "/write/cart" json { value: v }',
            mix="order 100%",
        ),
        REDIRECTED.plus(traits="until=20"),
        replace(REDIRECTED.plus(traits="quota=30"), timeline="at 1s pause n1 for 100ms"),
    ],
    ids=[
        "it ends",
        "it ends in a queue",
        "it also lasts without the fault",
        "the redirects end",
        "the redirects also last without the fault",
    ],
)
def test_a_refusal_that_is_no_outage(project, case):
    summary = case.run(project).summary

    assert summary.verdict == "passed", report(case, summary)
