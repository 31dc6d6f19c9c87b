"""Helper that builds scheduled faults for tests."""

from planc.hunt.plans.syntax_node_helpers import GENERATED, name
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.syntax import nodes as n


def fault(at, duration, kind, target, **fields):
    """Return a scheduled fault. The target is the name of a node or an expression."""
    target = name(target) if isinstance(target, str) else target
    return ScheduledFault(at, duration, (n.Fault(GENERATED, kind, (target,)),), **fields)
