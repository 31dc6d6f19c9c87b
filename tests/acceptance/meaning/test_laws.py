"""Laws that compare planc with itself, so that they hold even where the reference is wrong."""

from collections import defaultdict
from random import Random

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from planc_runtime.engine.overload.cpu_waits import Period
from planc_runtime.engine.overload.detector import OverloadMonitor

from . import conditions, law_plans
from .comparison import describe
from .compiled import HEADER, Observed
from .drafts import Draft, braces
from .generator import numbered_case
from .rewrites import REWRITES, reverse_expectations

pytestmark = pytest.mark.process

UNREPORTED = [topic for topic in Draft.STATEMENTS if topic not in ("hiding", "idle")]
CHECKS = ("expect {}", "eventually within 100ms {}", "stays for 100ms {}", "always {}", "never {}")
RANDOMS = st.randoms(use_true_random=True)


@pytest.mark.parametrize("rewrite", REWRITES)
@settings(max_examples=80, suppress_health_check=list(HealthCheck))
@given(random=RANDOMS)
def test_a_safe_edit_keeps_the_verdict(project, rewrite, random) -> None:
    case = numbered_case(random.getrandbits(32), 0, UNREPORTED)
    # An edit can hide a type from the compiler, and so turn a refusal into a failure.
    assume(not case.expected.invalid)
    edited = case.plan
    for _ in range(REWRITES[rewrite]):
        edited = random.choice(list(rewrite(edited)) or [edited])
    assume(edited != case.plan)

    before, after = project.run([case.plan, edited])

    assert after.verdict == before.verdict, describe(edited, after, case.plan)


@settings(max_examples=250)
@given(random=RANDOMS)
def test_a_condition_and_its_negation_never_both_pass(project, random) -> None:
    lines = [f"call api.{random.choice(('add(0)', 'add(2)', 'sicken()'))} on n1"]
    if random.randrange(3):
        lines.append("let account = call api.account() on n1")
        condition = conditions.any_comparison(random, "account")
    else:
        lines.append("crash n2")
        condition = conditions.about_nodes(random, "n2")
    negation = f"not ({condition})"
    if " == " in condition and random.randrange(2):
        negation = condition.replace(" == ", " != ")
    check = random.choice(CHECKS)
    lines += [check.format(condition), check.format(negation), "wait 100ms"]
    plan = HEADER + braces('scenario "both"', *lines)

    (observed,) = project.run([plan])

    assert observed.verdict in ("refused", "failed", "inconclusive"), plan


def results_by_text(plan: str, observed: Observed) -> dict[str, set[str]]:
    lines, results = plan.splitlines(), defaultdict(set)
    for number, result in observed.results:
        results[lines[number - 1].strip()].add(result)
    return results


@pytest.mark.parametrize("source", [law_plans.any_plan, law_plans.many_checks])
@settings(max_examples=60, suppress_health_check=list(HealthCheck))
@given(random=RANDOMS)
def test_the_order_of_adjacent_expectations_changes_no_result(project, source, random) -> None:
    plan = source(random)
    edited = reverse_expectations(plan)
    assume(edited != plan)

    before, after = project.run([plan, edited])

    shown = describe(edited, after, plan)
    assert after.verdict == before.verdict, shown
    assert results_by_text(edited, after) == results_by_text(plan, before), shown


def run_on_a_busy_host(project, plan: str, random: Random) -> Observed:
    """The host is busy only in the monitor's records, so the system behaves as on an idle one."""
    lost, delays_planc = random.uniform(0.03, 0.09), random.randrange(2)
    tenths = [(number / 10, (number + 1) / 10) for number in range(1500)]
    initialize = OverloadMonitor.__init__

    def busy(monitor, *arguments, **options):
        initialize(monitor, *arguments, **options)
        monitor.nodes.periods = [Period(start, end, lost) for start, end in tenths]
        if delays_planc:
            monitor.spans = [(end - lost, end) for _, end in tenths]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(OverloadMonitor, "__init__", busy)
        (observed,) = project.run([plan])
    return observed


@pytest.mark.parametrize("source", [law_plans.any_plan, law_plans.near_miss])
@settings(max_examples=60, suppress_health_check=list(HealthCheck))
@given(random=RANDOMS)
def test_a_busy_host_turns_no_failure_into_a_pass(project, source, random) -> None:
    plan = source(random)
    (idle,) = project.run([plan])
    assume(idle.verdict == "failed")

    busy = run_on_a_busy_host(project, plan, random)

    before, after = results_by_text(plan, idle), results_by_text(plan, busy)
    failed = [text for text, results in before.items() if "failed" in results]
    # `wait until` is no claim. It may take the time that the host has lost, and says so.
    assume(not any(text.startswith("wait until") for text in failed))
    shown = describe(plan, busy, "on a busy host")
    assert busy.verdict != "passed", shown
    assert [text for text in failed if after[text] == {"passed"}] == [], shown
