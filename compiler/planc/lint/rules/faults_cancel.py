"""Lint rule for overlapping faults that weaken each other.

Two concurrent faults should be more severe than one, but some pairs are less severe. Examples are
two clock skews that add up to zero, a `start` that ends a `crash ... for 5s` after one second, and
slow links on a node that is not running. Such a plan looks stricter than it is.
"""

from collections import defaultdict
from collections.abc import Iterator

from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import nodes_of, number
from planc.lint.timeline import StaticTimeline, TimedFault
from planc_vocabulary.fault_definition import Trait
from planc_vocabulary.faults import DOWN_KINDS, FAULTS, HEALED_BY, SELF_HEALING, kinds_with

_DOWN = DOWN_KINDS - SELF_HEALING
_NEED_RUNNING_NODE = kinds_with(Trait.NEEDS_PROCESS)


@rule(
    "faults-cancel",
    "Two faults of which one undoes or masks the other",
    bad="""
    scenario "clocks apart" {
      run registers for 30s {
        at 5s  skew n1 by 10s for 10s
        at 7s  skew n1 by -10s for 8s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "clocks apart" {
      run registers for 30s {
        at 5s  skew n1 by 10s for 10s
        at 7s  skew n2 by -10s for 8s
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        timed = [each for each in timeline.timed_faults if each.start is not None and each.certain]
        for one, other in _overlapping(timed):
            if message := _cancellation_reason(timeline, one, other):
                yield Finding(
                    other.place.span,
                    message,
                    related=(Related(one.place.span, "the other fault"),),
                    help="move one of them, or give it a different target",
                )


def _overlapping(faults: list[TimedFault]) -> Iterator[tuple[TimedFault, TimedFault]]:
    """Yield each fault with the later ones that begin before it ends, if their kinds interact."""
    active: dict[tuple[str, bool], list[TimedFault]] = defaultdict(list)
    for fault in sorted(faults, key=lambda each: (each.block.order, each.start or 0.0)):
        start, name = fault.start or 0.0, fault.injection.name
        for (earlier, has_length), some in active.items():
            if _may_cancel(earlier, name, has_length=has_length):
                some[:] = [e for e in some if e.block is fault.block and (e.end or 0) > start]
                yield from ((each, fault) for each in some)
        active[name, fault.length is not None].append(fault)


def _may_cancel(first: str, second: str, *, has_length: bool) -> bool:
    return (
        (has_length and first in HEALED_BY.get(second, ()))
        or (first == second and bool(FAULTS[first].negative))
        or (first in _DOWN and second in _NEED_RUNNING_NODE)
    )


def _cancellation_reason(timeline: StaticTimeline, one: TimedFault, other: TimedFault) -> str:
    """Return how two faults, ordered by start time, weaken each other, or "" if they do not."""
    targets = [_nodes(timeline, each) for each in (one, other)]
    if one.end is None or other.start is None or other.start >= one.end:
        return ""
    if targets[0] is None or targets[1] is None or not targets[0] & targets[1]:
        return ""
    first, second = one.injection.name, other.injection.name
    if first in HEALED_BY.get(second, ()) and one.length is not None:
        return f"`{second}` ends a fault that should last {one.end - (one.start or 0.0):g}s"
    if first == second and FAULTS[first].negative and targets[0] == targets[1]:
        amounts = number(one.injection.amount), number(other.injection.amount)
        if None not in amounts and sum(each or 0.0 for each in amounts) == 0 and amounts[0]:
            return f"the two `{first}` faults on the same nodes add up to zero"
    down = first in _DOWN and second in _NEED_RUNNING_NODE and targets[1] <= targets[0]
    if down and other.end is not None and other.end <= one.end:
        return "the fault has no effect, because its node is down while it is active"
    return ""


def _nodes(timeline: StaticTimeline, timed_fault: TimedFault) -> frozenset[tuple[str, str]] | None:
    """Return the nodes that a fault definitely affects, or None for a changing target."""
    part = timed_fault.injection
    targets = [part.links.a] if part.links and part.links.form == "of" else list(part.targets)
    return nodes_of(targets[0], timeline.known) if len(targets) == 1 else None
