"""Data type for a fault with a start time and a duration, and helpers that order fault schedules
and check them for conflicts.

All times are whole milliseconds and appear unchanged in the printed plan, so that a user can read,
edit and replay a schedule.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from planc.syntax import nodes as n


@dataclass(frozen=True)
class ScheduledFault:
    """A fault, or a block of the base scenario's own statements, at a time within the load."""

    at: int
    """Milliseconds from the start of the load."""
    duration: int
    """Milliseconds that are printed after `for`. Zero prints no duration."""
    statements: tuple[n.Node, ...]
    """One fault without its duration, unless the entry comes from the base scenario."""
    conflict_key: tuple[str, n.Expr] | None = None
    """The effect and the target. Two faults with the same key must not overlap."""
    nodes_down: int = 0
    """The number of nodes that lose their memory."""
    chained: bool = False
    """Whether the fault keeps its distance from the previous chained fault. That fault may have to
    wait for its target, so `at` is only the earliest possible start."""
    expected_wait: int = 0
    """Milliseconds that the fault is likely to wait for its target."""
    from_scenario: bool = False
    """Whether the entry comes from the base scenario instead of a strategy."""
    action_time: int = 0
    """Milliseconds that the entry takes if it holds upgrades or an action of the base scenario."""
    is_team_action: bool = False
    """Whether it is a `TeamAction`, which faults may interrupt, and whose end the load awaits."""

    @property
    def end(self) -> int:
        return self.at + self.duration + self.action_time

    @property
    def is_operator_action(self) -> bool:
        """Whether the entry is an action, a call or a `start` of the base scenario."""
        match self.statements[0]:
            case n.CallStatement() | n.Fault(kind="start"):
                return self.from_scenario
        return self.is_team_action

    @property
    def is_background(self) -> bool:
        """Whether the fault is active for the whole load."""
        return not self.at and not self.duration

    @property
    def is_on_links(self) -> bool:
        return any(isinstance(each, n.Fault) and each.links for each in self.statements)


Schedule = tuple[ScheduledFault, ...]


def round_up_to_seconds(milliseconds: int) -> int:
    """Round milliseconds up to a multiple of 1000."""
    return -(-milliseconds // 1000) * 1000


def sort_by_time(faults: Iterable[ScheduledFault]) -> Schedule:
    return tuple(sorted(faults, key=lambda fault: fault.at))


def expected_end(faults: Iterable[ScheduledFault]) -> int:
    """Return the time by which all faults are likely to have ended."""
    end = waited = 0
    for fault in faults:
        waited += fault.expected_wait
        end = max(end, fault.end + (waited if fault.chained else 0))
    return end


def can_add(fault: ScheduledFault, others: Iterable[ScheduledFault], max_down: int) -> bool:
    """Return whether a fault neither conflicts with others nor takes too many nodes down."""
    overlapping = [each for each in others if each.at <= fault.end and fault.at <= each.end]
    if fault.conflict_key and any(each.conflict_key == fault.conflict_key for each in overlapping):
        return False
    already_down = sum(each.nodes_down for each in overlapping)
    return not fault.nodes_down or fault.nodes_down + already_down <= max_down
