"""The meaning of `one by one` and `every`, which can follow any fault."""

from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields


def first_side(fault: n.Fault) -> n.Expr:
    return fault.links.a if fault.links else fault.targets[0]


def with_each(fault: n.Fault) -> n.Fault:
    """Return `restart store one by one` as `restart each of store`."""
    first = first_side(fault)
    if not fault.one_by_one or isinstance(first, n.EachOf):
        return fault
    each = n.EachOf(first.span, first)
    if fault.links:
        return with_fields(fault, links=with_fields(fault.links, a=each))
    return with_fields(fault, targets=(each, *fault.targets[1:]))


def as_repetition(fault: n.Fault, period: n.Expr) -> n.RepeatEvery:
    """Return `crash any of store every 5s` as `every 5s crash any of store`."""
    return n.RepeatEvery(fault.span, period, (with_fields(fault, every=None),))
