"""Pairs of scenarios that say the same in other words, on broken and on healthy systems."""

from dataclasses import replace
from random import Random

from .. import checks, problems
from ..case import Case, Sharding
from ..checks import Limit
from ..law import Cases, Demand, Law, named

_MIRRORED = {"<": ">", ">=": "<=", "==": "=="}
_NEGATED = {"<": ">=", ">=": "<", "==": "!="}


def _perhaps_healthy(rng: Random, case: Case) -> Case:
    return case if rng.random() < 0.7 else replace(case, defect=None, problem="none")


def _limited(rng: Random) -> tuple[Case, Limit]:
    """Draw a case without checks, and a limit that is about its defect."""
    problem, limits = rng.choice(
        (
            (problems.errors, checks.ERRORS),
            (problems.outage, checks.OUTAGES),
            (problems.delays, (*checks.DELAYS, *checks.USUAL_DELAYS)),
            (problems.dead_nodes, (*checks.ERRORS, checks.RECOVERY)),
            (problems.stuck_flows, (Limit("availability", ">=", "10%"), *checks.ERRORS)),
            (problems.lasting_errors, (Limit("error rate after heal", "<", "100%"),)),
        )
    )
    return _perhaps_healthy(rng, problem(rng).unchecked()), rng.choice(limits)


def _checked_afterwards(rng: Random) -> Case:
    while not (case := problems.broken_or_healthy(rng)).after:
        continue
    return case


def let(rng: Random) -> Cases:
    case, limit = _limited(rng)
    other = rng.choice(
        (
            f"let seen = {limit.measure}\nexpect seen {limit.relation} {limit.bound}",
            f"let bound = {limit.bound}\nexpect {limit.measure} {limit.relation} bound",
            f"let holds = {limit}\nexpect holds",
        )
    )
    return case.checking(f"expect {limit}"), case.checking(other)


def comparison(rng: Random) -> Cases:
    case, limit = _limited(rng)
    other = rng.choice(
        (
            f"{limit.bound} {_MIRRORED[limit.relation]} {limit.measure}",
            f"not ({limit.measure} {_NEGATED[limit.relation]} {limit.bound})",
            f"{limit} and true",
            f"2 * ({limit.measure}) {limit.relation} 2 * {limit.bound}",
        )
    )
    return case.checking(f"expect {limit}"), case.checking(f"expect {other}")


def complement(rng: Random) -> Cases:
    case, _ = _limited(rng)
    share = rng.choice((1, 90))
    first, second = f"availability >= {100 - share}%", f"error rate <= {share}%"
    return case.checking(f"expect {first}"), case.checking(f"expect {second}")


def never(rng: Random) -> Cases:
    case = _perhaps_healthy(rng, rng.choice((problems.errors, problems.delays))(rng)).unchecked()
    limit = rng.choice((*checks.ERRORS, *checks.DELAYS))
    opposite = f"never {limit.measure} {_NEGATED[limit.relation]} {limit.bound}"
    return case.checking(f"always {limit}"), case.checking(opposite)


def needless_scope(rng: Random) -> Cases:
    """The check names the only workload, or all the nodes."""
    if rng.random() < 0.5:
        while "history is" not in (case := _checked_afterwards(rng)).after[0]:
            continue
        return case, replace(case, after=(case.after[0].replace("history", "history of traffic"),))
    case, _ = _limited(rng)
    limit = rng.choice((*checks.ERRORS, *checks.DELAYS))
    scoped = limit.over(rng.choice(("on traffic", "on store")))
    return case.checking(f"expect {limit}"), case.checking(f"expect {scoped}")


def steps(rng: Random) -> Cases:
    case = _checked_afterwards(rng)
    declaration = f"steps verify() {{\n  {case.after[0]}\n}}"
    return case, replace(case, declarations=(declaration,), after=("verify()",))


def needless_block(rng: Random) -> Cases:
    case = _checked_afterwards(rng)
    head = rng.choice(
        ('steps "a part"', "repeat 1 times", "when true", "for i in [1]", "within 9min")
    )
    return case, replace(case, after=(f"{head} {{\n  {case.after[0]}\n}}",))


def loop(rng: Random) -> Cases:
    case = _perhaps_healthy(rng, rng.choice((problems.errors, problems.delays))(rng)).unchecked()
    holds = rng.choice(('r.outcome == "ok"', "r.latency < 200ms"))
    other = rng.choice(
        (
            f"for r in traffic.requests {{ expect {holds} }}",
            f"expect not any(not ({holds}) for r in traffic.requests)",
            f"let sent = traffic.requests\nexpect all({holds} for r in sent)",
        )
    )
    return case.checking(f"expect all({holds} for r in traffic.requests)"), case.checking(other)


def needless_fails_when(rng: Random) -> Cases:
    """The client says what is true anyway: the defect's errors have no effect on the data."""
    case = rng.choice((problems.errors, problems.outage, problems.lasting_errors))(rng)
    case = replace(case, protocol="http").with_defect(effect=rng.choice(problems.STATUSES))
    line = rng.choice(("fails when code != 200", "fails when code >= 400", "fail on 5xx"))
    return case, replace(case, client_lines=(line,))


def needless_absent_when(rng: Random) -> Cases:
    """A healthy service has no other error than 404, so the condition names just that."""
    case = rng.choice((problems.errors, problems.outage, problems.lasting_errors))(rng)
    case = replace(case, protocol="http").with_defect(effect=rng.choice(problems.STATUSES))
    wide = rng.choice(("absent when code != 200", "absent when code >= 400"))
    return replace(case, client_lines=("absent on 404",)), replace(case, client_lines=(wide,))


def needless_unknown_when(rng: Random) -> Cases:
    case = replace(problems.broken_or_healthy(rng), protocol="http")
    return case, replace(case, client_lines=("unknown when code >= 500",))


def flow_of_one_call(rng: Random) -> Cases:
    while (case := problems.broken_or_healthy(rng)).system.mix == ("convert",):
        continue
    return replace(case, protocol="http"), replace(case, protocol="flow")


def order_of_checks(rng: Random) -> Cases:
    while not (case := _checked_afterwards(rng)).system.promises:
        continue
    other = rng.choice((problems.promise(rng, case), "expect p50 latency < 1s"))
    return case.checking(other), replace(case, after=(other, *case.after))


def fault(rng: Random) -> Cases:
    case = rng.choice((problems.lasting_errors, problems.forgetting, problems.no_problem))(rng)
    case = replace(case, faults=("at 2s crash n1 for 1s",))
    return case, rng.choice(
        (
            replace(case, faults=("at 2s crash n1", "at 3s start n1")),
            replace(case, faults=("at 2s crash n1", "at 3s heal")),
            replace(case, before=("let victim = n1",), faults=("at 2s crash victim for 1000ms",)),
            replace(
                case,
                declarations=("steps disturb(victim) { crash victim for 1s }",),
                faults=("at 2s disturb(n1)",),
            ),
        )
    )


def owners(rng: Random) -> Cases:
    """A fault names a node, or a key of it."""
    case = replace(problems.broken_or_healthy_shards(rng), sharding=Sharding.NAMES_OWNERS)
    return case, replace(case, faults=(case.faults[0].replace("n1", 'owners(store, "key-0")'),))


LAW = Law(
    "spelling",
    "The spelling does not matter.",
    Demand.SAME_VERDICT,
    named(
        let,
        comparison,
        complement,
        never,
        needless_scope,
        steps,
        needless_block,
        loop,
        needless_fails_when,
        needless_absent_when,
        needless_unknown_when,
        flow_of_one_call,
        order_of_checks,
        fault,
        owners,
    ),
    real_time_variations={},
)
