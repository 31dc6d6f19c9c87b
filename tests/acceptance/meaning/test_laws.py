"""Laws that compare planc with itself, so that they hold even where the reference is wrong."""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from . import conditions
from .comparison import describe
from .compiled import HEADER
from .drafts import TOPICS, braces
from .generator import numbered_case
from .rewrites import REWRITES

pytestmark = pytest.mark.process

UNREPORTED = [topic for topic in TOPICS if topic not in ("hiding", "idle")]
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


@settings(max_examples=400)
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
