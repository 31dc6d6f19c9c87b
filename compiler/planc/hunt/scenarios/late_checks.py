"""The time for which a hunt watches for a late duplicate.

A hunt raises the bounds of `appears` and `agrees with`, so that a slow recovery is no loss. Once
everything has arrived, it watches only as long as the plan would have.
"""

from collections.abc import Sequence

from planc.hunt.plans.syntax_node_helpers import seconds_of
from planc.syntax import nodes as n
from planc.syntax.traversal import walk


def planned_watch(statements: Sequence[n.Node]) -> float | None:
    """Return the most seconds that a scenario's waits and invariants across services can take.

    Return None if one of them has no literal duration.
    """
    durations = []
    for node in walk(tuple(statements)):
        if isinstance(node, n.Wait):
            durations.append(seconds_of(node.duration))
        elif isinstance(node, n.ExpectAppears | n.ExpectAgrees):
            durations.append(seconds_of(node.within))
    return None if None in durations else sum(filter(None, durations))
