"""Pairs in which the second system has the defect of the first, and has it in more places."""

from dataclasses import replace
from random import Random

from .. import checks, problems
from ..case import Case
from ..law import Cases, Demand, Law, named


def _placed(rng: Random) -> Case:
    placed = problems.errors, problems.delays, problems.damage, problems.lasting_errors
    return rng.choice(placed)(rng)


def more_nodes(rng: Random) -> Cases:
    case = _placed(rng)
    if len(case.nodes) == 1:
        case = replace(case, gateways=3)
    if case.faults:
        case = replace(case, faults=("at 2s crash store for 500ms",))
    return case.with_defect(nodes=(rng.choice(case.nodes),)), case


def more_operations(rng: Random) -> Cases:
    case = rng.choice((problems.errors, problems.delays, problems.lasting_errors))(rng)
    operation = rng.choice(case.system.mix)
    return case.with_defect(operation=operation), case.with_defect(operation=None)


def more_keys(rng: Random) -> Cases:
    while not (case := _placed(rng)).system.keyed:
        continue
    return case.with_defect(key=0), case


def more_missing_keys(rng: Random) -> Cases:
    case = problems.missing_key(rng)
    return case, case.with_defect(key=None)


def begins_earlier(rng: Random) -> Cases:
    case = rng.choice((problems.errors, problems.outage, problems.delays, problems.damage))(rng)
    return case, case.with_defect(since=0)


def never_ends(rng: Random) -> Cases:
    case = rng.choice((problems.errors, problems.outage, problems.damage, problems.stuck_flows))(
        rng
    )
    return case.with_defect(until=3), case.with_defect(until=None)


def broken_before_the_fault(rng: Random) -> Cases:
    """The errors that follow a node's restart begin earlier, or were always there."""
    case = problems.lasting_errors(rng)
    node = rng.choice(case.nodes)
    case = replace(case, faults=(f"at 2s crash {node} for 500ms",)).with_defect(nodes=(node,))
    return case, case.with_defect(since=rng.choice((0, 1)))


def more_dead_nodes(rng: Random) -> Cases:
    """The whole cluster is down, which has one node or three."""
    while (case := problems.dead_nodes(rng)).system.nodes > 1:
        continue
    return replace(case, gateways=1), replace(case, gateways=3)


def longer_outage(rng: Random) -> Cases:
    case = problems.dead_nodes(rng)
    longer = rng.choice(("at 1s crash store for 2500ms", "at 1s crash store"))
    return replace(case, faults=("at 1s crash store for 700ms",)), replace(case, faults=(longer,))


def slow_and_then_silent(rng: Random) -> Cases:
    """The requests that were slow get no answer at all."""
    case = problems.delays(rng).with_defect(since=0.5, until=3.5)
    if rng.random() < 0.5:
        case = case.unchecked().checking(f"expect {rng.choice(checks.USUAL_DELAYS)}")
    return case, case.with_defect(effect="hangs")


def also_slow(rng: Random) -> Cases:
    """A service with a bug also delays its answers."""
    while (case := problems.bug(rng)).behaviour != "loses_data":
        continue
    return case, replace(case, defect=problems.delays(rng).defect)


def more_keys_of_a_dead_shard(rng: Random) -> Cases:
    case = problems.dead_shard(rng)
    return replace(case, keys=3), replace(case, keys=100_000)


LAW = Law(
    "worse-system",
    "A worse system never passes where a better one fails.",
    Demand.STAYS_FAILED,
    named(
        more_nodes,
        more_operations,
        more_keys,
        more_missing_keys,
        begins_earlier,
        never_ends,
        broken_before_the_fault,
        more_dead_nodes,
        longer_outage,
        slow_and_then_silent,
        also_slow,
        more_keys_of_a_dead_shard,
    ),
    real_time_variations={},
)
