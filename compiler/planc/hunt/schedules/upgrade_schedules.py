"""Placement of a scenario's upgrades among the faults that `planc hunt` generates.

A hunt cannot invent a version. It keeps the scenario's upgrades and rollbacks, in their order and
with their intervals, and varies when they begin relative to the faults.

Outside a stack, an upgrade counts as one node that is down.
"""

from dataclasses import replace
from random import Random

from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    duration,
    has_upgrade,
    is_fault,
    seconds_of,
)
from planc.hunt.schedules.fault_schedule import (
    Schedule,
    ScheduledFault,
    can_add,
    expected_end,
)
from planc.syntax import nodes as n
from planc.syntax.traversal import walk

_DEFAULT_TIME = 10_000
"""Milliseconds for the upgrades in a load whose duration is not a literal."""
_CHECKS = (n.Expect, n.Eventually, n.Stays)


def upgrade_entry(run: n.Run) -> ScheduledFault | None:
    """Return the upgrades during a load as one sequence, or None if there are none."""
    timed = []
    for item in filter(has_upgrade, run.body):
        at, body = (seconds_of(item.when), item.body) if isinstance(item, n.At) else (0, (item,))
        timed.append((int((at or 0) * 1000), [each for each in body if _is_kept(each)]))
    timed = sorted((each for each in timed if has_upgrade(tuple(each[1]))), key=lambda e: e[0])
    if not timed:
        return None
    first = previous = timed[0][0]
    statements: list[n.Node] = []
    for at, kept in timed:
        statements += [n.Wait(GENERATED, duration(at - previous))] if at > previous else []
        statements += kept
        previous = at
    length = int((seconds_of(run.duration) or 0) * 1000)
    # The scenario's author has left enough time, but here no upgrade overlaps a wait.
    time = length - first + (previous - first) if length > first else _DEFAULT_TIME
    return ScheduledFault(
        first, 0, tuple(statements), nodes_down=1, from_scenario=True, action_time=time
    )


def _is_kept(statement: n.Node) -> bool:
    if any(is_fault(each) or isinstance(each, (*_CHECKS, n.At)) for each in walk(statement)):
        return False
    return isinstance(statement, n.Wait | n.Let | n.Assign) or has_upgrade(statement)


def with_upgrades(
    random: Random, upgrades: ScheduledFault, faults: Schedule, max_down: int | None
) -> list[ScheduledFault]:
    """Add the upgrades at a random time. With `max_down`, drop the faults that would then take too
    many nodes down.
    """
    latest = max(expected_end(faults) * 2 // 3, upgrades.at, 200)
    moved = replace(upgrades, at=random.randrange(200, latest + 1, 100))
    kept = [moved]
    for fault in faults:
        if max_down is None or not fault.nodes_down or can_add(fault, kept, max_down):
            kept.append(fault)
    return kept
