"""Pairs in which the second scenario has one more check than the first."""

from dataclasses import replace
from random import Random

from .. import problems
from ..case import Case
from ..law import Cases, Demand, Law, named

_LAX_LIMITS = (
    "error rate <= 100%",
    "availability >= 1%",
    "downtime < 1h",
    "availability over time >= 1%",
    "throughput >= 1/min",
    "goodput >= 1/min",
    "throughput in bytes >= 0B/s",
    "p50 latency < 1h",
    "send lag < 1h",
    "share of requests per node <= 100%",
    "open files of store < 1000",
)


def _unmeasured(rng: Random) -> Case:
    """Draw a case that fails mostly by what planc checks without being asked."""
    return rng.choice((problems.lasting_errors, problems.stuck_flows, problems.broken))(rng)


def _with_one_of(rng: Random, case: Case, *checks: str) -> Cases:
    """Add a check, above or below the others."""
    further = case.checking(rng.choice(checks))
    if rng.random() < 0.5 and further.after != case.after:
        further = replace(further, after=(further.after[-1], *case.after))
    return case, further


def lax_limit(rng: Random) -> Cases:
    return _with_one_of(rng, _unmeasured(rng), *(f"expect {limit}" for limit in _LAX_LIMITS))


def limit_on_stuck_flows(rng: Random) -> Cases:
    limits = "error rate <= 100%", "availability >= 10%", "error rate of convert < 90%"
    return _with_one_of(rng, problems.stuck_flows(rng), *(f"expect {each}" for each in limits))


def limit_after_heal(rng: Random) -> Cases:
    case = problems.lasting_errors(rng)
    scope = rng.choice(("", f"of {case.defect.operation} "))
    limits = f"error rate {scope}after heal <= 100%", f"availability {scope}after heal >= 0%"
    return _with_one_of(rng, case, *(f"expect {limit}" for limit in limits))


def expected_errors(rng: Random) -> Cases:
    case = rng.choice((problems.lasting_errors, problems.stuck_flows))(rng)
    return _with_one_of(
        rng,
        case,
        "expect availability < 100%",
        "expect error rate > 0%",
        'expect any(r.outcome != "ok" for r in traffic.requests)',
    )


def call(rng: Random) -> Cases:
    case = problems.lasting_errors(rng) if rng.random() < 0.6 else problems.broken(rng)
    request = f"call {case.system.call} on store"
    return _with_one_of(
        rng,
        case,
        f"expect {request} has latency < 5s",
        f'expect {request} has outcome in ["ok", "fail", "unknown"]',
        f"eventually within 1s {request} has latency < 5s",
    )


def promise(rng: Random) -> Cases:
    case = problems.broken(rng)
    promises = case.system.promises or ("n1.running",)
    return _with_one_of(rng, case, *(f"expect {each}" for each in promises))


def condition(rng: Random) -> Cases:
    return _with_one_of(
        rng,
        _unmeasured(rng),
        "expect n1.running",
        "expect count(traffic.requests) > 0",
        "eventually within 1s ready(n1)",
        "stays for 1s n1.restarts < 9",
        'expect no log line matches "panic"',
    )


def invariant(rng: Random) -> Cases:
    forms = "always error rate <= 100%", "never n1.restarts > 9", "always p50 latency < 1h"
    return _with_one_of(rng, _unmeasured(rng), *forms)


def check_between_loads(rng: Random) -> Cases:
    """The defect acts in the first of two loads, and is checked after the second."""
    case = rng.choice((problems.errors, problems.damage))(rng).with_defect(until=3)
    case = replace(case, after=("run traffic for 2s", *case.after))
    check = rng.choice(("expect p50 latency < 1h", "expect n1.running", "expect goodput > 1/min"))
    return case, replace(case, after=(check, *case.after))


def check_of_shards(rng: Random) -> Cases:
    case = rng.choice((problems.dead_shard, problems.forgetting_shard))(rng)
    check = rng.choice((problems.promise(rng, case), "expect downtime < 1h"))
    return case, replace(case, after=(check, *case.after))


LAW = Law(
    "further-check",
    "A further check never turns a failure into a pass.",
    Demand.STAYS_FAILED,
    named(
        lax_limit,
        limit_on_stuck_flows,
        limit_after_heal,
        expected_errors,
        call,
        promise,
        condition,
        invariant,
        check_between_loads,
        check_of_shards,
    ),
    real_time_variations={},
)
