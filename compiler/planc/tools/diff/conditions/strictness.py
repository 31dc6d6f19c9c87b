"""Helpers that decide whether a changed number or set of nodes makes a test weaker or stronger.

The comparison functions take canonical forms. They return the verdict of changing the first form to
the second, or None if the forms are equal. Swapping the arguments mirrors the verdict.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Any

from planc.tools.diff.change import (
    DIFFERENT,
    STRONGER,
    WEAKER,
    Verdict,
    by_set,
    by_size,
    combine_verdicts,
)
from planc.tools.diff.normalization.canonical_form import Form, contains, members_of
from planc_vocabulary.limits import share_of


def field(form: Form, name: str) -> Form:
    """Return a field of a form that was converted field by field."""
    return next((row[1] for row in form[1:] if row[0] == name), None)


# --- amounts ------------------------------------------------------------------------------------


def numbers(form: Form) -> tuple[float, ...] | None:
    """Return the lower bound, the upper bound and the spread of a constant number or range."""
    match form:
        case ("=", _, bool()):
            return None
        case ("=", _, int() | float() as value):
            return (value, value, 0.0)
        case ("Interval", *_):
            low, high = numbers(field(form, "low")), numbers(field(form, "high"))
            return (low[0], high[1], 0.0) if low and high else None
        case ("Spread", *_):
            center, spread = numbers(field(form, "center")), numbers(field(form, "spread"))
            return (center[0], center[0], spread[0]) if center and spread else None
    return None


def counted(form: Form) -> range | None:
    """Return the numbers of a loop over a constant range."""
    match numbers(form):
        case (int() as low, int() as high, _) if form[0] == "Interval":
            return range(low, high + 1)
    return None


def compare_amounts(old: Form, new: Form, more: Verdict) -> Verdict | None:
    """Compare two amounts, where an increase has the verdict `more`. Unknown amounts are
    *different*.
    """
    if old == new:
        return None
    before, after = numbers(old), numbers(new)
    if before is None or after is None:
        return _compare_operands(old, new, more)
    verdicts = (by_size(x, y, more) for x, y in zip(before, after, strict=True))
    return combine_verdicts(step for step in verdicts if step is not None)


def _compare_operands(old: Form, new: Form, more: Verdict) -> Verdict:
    """Compare two computed amounts that differ in one operand, as `base + 1s` and `base + 5s`.

    The operands of an amount are taken to be positive.
    """
    match old, new:
        case ("apply", "min" | "max" as op, _, before), ("apply", other, _, after):
            pass
        case ("+" | "-" | "*" | "/" as op, *before), (other, *after):
            pass
        case _:
            return DIFFERENT
    removed = [each for each in before if each not in after]
    added = [each for each in after if each not in before]
    if op != other or len(before) != len(after) or len(removed) != 1 or len(added) != 1:
        return DIFFERENT
    if op in ("-", "/"):
        if before.index(removed[0]) != after.index(added[0]):
            return DIFFERENT
        more = more if removed[0] == before[0] else more.mirrored
    return compare_amounts(removed[0], added[0], more) or DIFFERENT


def compare_offsets(old: Form, new: Form, more: Verdict) -> Verdict | None:
    """Compare two amounts by their absolute value. A change of sign is *different*."""
    before, after = numbers(old), numbers(new)
    if old != new and before and after and before[0] * after[0] > 0:
        return by_size(abs(before[0]), abs(after[0]), more)
    return None if old == new else DIFFERENT


# --- nodes --------------------------------------------------------------------------------------

_SUBSETS = (
    *("any_of", "each", "first", "followers", "last", "leader", "leaders", "majority"),
    *("minority", "running"),
)
"""The functions that select from the nodes of their last argument."""
_ASSUMED_SIZE = 1000.0
"""The assumed size of a cluster of unknown size. It is large enough for its fractions to differ."""

Sizes = Mapping[Any, int]
"""The number of nodes of each cluster, by identity."""


def compare_targets(old: Form, new: Form, sizes: tuple[Sizes, Sizes]) -> Verdict | None:
    """Compare the targets of a fault. More nodes, or certainly hitting the leader, is stronger."""
    if old == new:
        return None
    named = (_named_nodes(old), _named_nodes(new))
    if named[0] is not None and named[1] is not None:
        return by_set(named[0], named[1], STRONGER)
    if verdict := _by_inclusion(old, new):
        return verdict
    before, after = _target_extent(old, sizes[0]), _target_extent(new, sizes[1])
    if before is None or after is None or before == after:
        return DIFFERENT
    verdicts = [by_size(x, y, STRONGER) for x, y in zip(before, after, strict=True)]
    return combine_verdicts(each for each in verdicts if each)


ONE_NODE: Form = ("node", None, None)
"""Any single node."""


def compare_node_sets(old: Form, new: Form, sizes: tuple[Sizes, Sizes]) -> Verdict | None:
    """Compare the nodes that are checked. A subset of the previous nodes is weaker."""
    if old == new:
        return None
    named = (_named_nodes(old), _named_nodes(new))
    if named[0] is not None and named[1] is not None and ONE_NODE not in (old, new):
        return by_set(named[0], named[1], STRONGER)
    if verdict := _by_inclusion(old, new):
        return verdict
    if not (is_whole_cluster(old) or is_whole_cluster(new)) or _clusters(old, new, sizes) > 1:
        # More nodes need not include the one that has the defect.
        return DIFFERENT
    extents = (_target_extent(old, sizes[0]), _target_extent(new, sizes[1]))
    if extents[0] is None or extents[1] is None:
        return DIFFERENT
    # `running` excludes the nodes that are down.
    counts = [extent[1] - (0.5 if form[:2] == ("apply", "running") else 0)
              for extent, form in zip(filter(None, extents), (old, new), strict=True)]  # fmt: skip
    return by_size(counts[0], counts[1], STRONGER) or DIFFERENT


def number_of_nodes(nodes: Form, sizes: Sizes) -> int | None:
    """Return the size of a set that is the same in every run, or None."""
    match nodes:
        case ("apply", "leaving_out", _, (removed, ("ref", identity) as cluster)):
            named = _named_nodes(removed)
            if named is None or identity not in sizes or not is_part(removed, cluster):
                return None
            return sizes[identity] - len(set(named))
        case ("apply", "nodes" | "all_of", _, (inner,)):
            return number_of_nodes(inner, sizes)
        case ("ref", identity):
            return sizes.get(identity)
    named = _named_nodes(nodes)
    return None if named is None else len(set(named))


def _clusters(old: Form, new: Form, sizes: tuple[Sizes, Sizes]) -> int:
    """Return the number of clusters that two sets name."""
    return sum(contains((old, new), ("ref", each)) for each in {*sizes[0], *sizes[1]})


def _named_nodes(form: Form) -> tuple[Form, ...] | None:
    members = members_of(form)
    return members if all(each[0] == "node" for each in members) else None


def _by_inclusion(old: Form, new: Form) -> Verdict | None:
    """Compare two sets of which only one is a part of the other, whatever nodes they have."""
    grows, shrinks = is_part(old, new), is_part(new, old)
    return None if grows == shrinks else STRONGER if grows else WEAKER


def is_random(nodes: Form) -> bool:
    """Return whether the seed chooses the nodes, so that a plan cannot rely on which they are."""
    return bool(nodes[:2] in (("apply", "any_of"), ("apply", "minority"), ("apply", "majority")))


def is_whole_cluster(nodes: Form) -> bool:
    match nodes:
        case ("apply", "nodes" | "all_of" | "each", _, (inner,)):
            return is_whole_cluster(inner)
    return bool(nodes[0] == "ref")


def is_part(part: Form, whole: Form) -> bool:
    """Return whether a set has only nodes of another one, whatever nodes they have."""
    match part, whole:
        case ("node", cluster, _), ("ref", _) if cluster == whole:
            return True
        case ("ListOf", *_) | ("apply", "group", *_), ("ref", _):
            return all(is_part(each, whole) for each in members_of(part))
        case ("apply", function, _, (*_, pool)), _ if function in _SUBSETS and is_part(pool, whole):
            return True
        case ("apply", "nodes" | "all_of", _, (inner,)), _:
            return is_part(inner, whole)
        case _, ("apply", "nodes" | "all_of", _, (inner,)):
            return is_part(part, inner)
        case ("apply", "leaving_out", _, (gone, kept)), ("apply", "leaving_out", _, (less, of)) if (
            is_part(kept, of) and is_part(less, gone)
        ):
            return True
        case ("apply", "leaving_out", _, (_, kept)), _ if is_part(kept, whole):
            return True
        case ("Comprehension", ((among, tests),), (None, ("item", _)) as item), _:
            match whole:
                case ("Comprehension", ((of, fewer),), same) if same == item:
                    return is_part(among, of) and set(fewer) <= set(tests)
            return is_part(among, whole)
    return not Counter(members_of(part)) - Counter(members_of(whole))


def _target_extent(form: Form, sizes: Sizes) -> tuple[float, float] | None:
    """Return whether the leader is hit (0 never, 1 possibly, 2 always), and how many nodes are
    hit.
    """
    match form:
        case ("chosen", _, choice):
            return _target_extent(choice, sizes)
        case ("ref", identity):
            return (2.0, float(sizes.get(identity, _ASSUMED_SIZE)))
        case ("node", *_):
            return (1.0, 1.0)
        case ("ListOf", *_) if listed := tuple(dict.fromkeys(members_of(form))):
            return _target_extent(("apply", "group", None, listed), sizes)
        case ("apply", "node", *_):
            return (1.0, 1.0)
        case ("apply", "leaving_out", _, (removed, population)):
            pool, gone = _target_extent(population, sizes), _target_extent(removed, sizes)
            if pool is None or gone is None:
                return None
            return (min(pool[0], 2.0 - gone[0]), max(0.0, pool[1] - gone[1]))
        case ("apply", "any_of", _, (count, population)):
            known, pool = numbers(count), _target_extent(population, sizes)
            if known is None or pool is None:
                return None
            size = share_of(float(known[0]), int(pool[1])) if count[1] == "percent" else known[0]
            return pool if size >= pool[1] else (min(pool[0], 1.0), float(size))
        case ("apply", str() as function, _, arguments):
            pool = _target_extent(arguments[-1], sizes) if arguments else None
            return _selector_extent(function, arguments, pool, sizes)
    return None


def _selector_extent(
    function: str, arguments: tuple[Form, ...], pool: tuple[float, float] | None, sizes: Sizes
) -> tuple[float, float] | None:
    if pool is None:
        return None
    size = pool[1]
    match function:
        case "leader" | "leaders":
            return (2.0, 1.0)
        case "first" | "last":
            return (1.0, 1.0)
        case "followers":
            return (0.0, size - 1)
        case "minority":
            return (1.0, float((size - 1) // 2))
        case "majority":
            return (1.0, float(size // 2 + 1))
        case "nodes" | "all_of" | "each" | "running":
            return pool
        case "zone":
            return (1.0, size / 2)
        case "group":
            extents = [_target_extent(each, sizes) for each in arguments]
            known = [each for each in extents if each]
            if len(known) < len(extents):
                return None
            return (max(each[0] for each in known), sum(each[1] for each in known))
    return None
