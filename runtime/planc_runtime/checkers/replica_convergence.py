"""Checker for `replicas-equal`: after all faults are healed, all nodes hold the same data.

It compares final reads that were each sent to a single node. The engine makes those reads when a
plan expects this property.
"""

from collections.abc import Hashable, Mapping
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counterexample import against_first
from planc_runtime.checkers.operation_formatting import list_some, value_text
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_vocabulary.phrases import plural


def replicas_equal(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that the last final read of each key returned the same value on every node.

    With the option `unordered`, lists are compared as sets. The verdict is inconclusive if no key
    was read on two nodes, or if a node did not respond for some key. The option `running` names
    the nodes that neither a start nor a heal would help.
    """
    wanted = "replicas-equal"
    keys, unresponsive = _last_reads(history)
    nodes = {node for found in keys.values() for node in found}
    for name, found in keys.items():
        first, *others = found.values()
        for read in others:
            if _held(read, options) != _held(first, options):
                both = {first.index, read.index}
                return violated(
                    wanted,
                    _describe_difference(name, first, read),
                    [first, read],
                    culprits=both,
                    against=against_first([(first, read), (read, first)]),
                    mark="differs",
                )
    compared = sum(len(found) > 1 for found in keys.values())
    if not compared:
        return inconclusive(wanted, "no key was read on two nodes")
    if unresponsive:
        fix = _advice(set(unresponsive), set(options.get("running", ())))
        reads = plural(len(unresponsive), "read")
        return inconclusive(wanted, f"{reads} of single nodes got no response; {fix}")
    if all(read.value is None for found in keys.values() for read in found.values()):
        return inconclusive(wanted, "no node held any value, so nothing was compared")
    verb = "is" if compared == 1 else "are"
    measured = f"{plural(compared, 'key')} {verb} the same on {plural(len(nodes), 'node')}"
    return passed(wanted, measured, keys=compared, nodes=len(nodes))


def _advice(unresponsive: set[str], running: set[str]) -> str:
    parts = [
        f"{node} is running, but does not serve them: its log may show why"
        for node in sorted(unresponsive & running)
    ]
    if stopped := sorted(unresponsive - running):
        parts.append(f"`start` or `heal` {', '.join(stopped)} first, or read the log")
    return "; ".join(parts)


def _describe_difference(name: Hashable, one: Operation, other: Operation) -> str:
    """Describe a difference. For collections, name only the elements that one replica lacks."""
    held, other_value = canonical(one.value), canonical(other.value)
    key = value_text(name)
    if not isinstance(held, tuple) or not isinstance(other_value, tuple):
        here, there = value_text(one.value), value_text(other.value)
        return f"{key} is {here} on {one.display_node}, but {there} on {other.display_node}"
    where = f"{key} differs on {one.display_node} and {other.display_node}"
    missing = ((other, set(held) - set(other_value)), (one, set(other_value) - set(held)))
    lacks = [
        f"{read.display_node} lacks {list_some(elements)}" for read, elements in missing if elements
    ]
    if lacks:
        return f"{where}: {', '.join(lacks)}"
    pairs = enumerate(zip(held, other_value, strict=False), 1)
    place = next((at for at, (a, b) in pairs if a != b), min(len(held), len(other_value)) + 1)
    return f"{where} from position {place} on"


def _last_reads(
    history: History,
) -> tuple[dict[Hashable, dict[str, Operation]], list[str]]:
    """Return the last successful final read by key and node, and the nodes that never responded."""
    keys: dict[Hashable, dict[str, Operation]] = {}
    unanswered: set[tuple[Hashable, str]] = set()
    for read in history.of_operation("final_read"):
        if read.display_node is None:
            continue
        key = canonical(read.key)
        if read.outcome is Outcome.OK:
            keys.setdefault(key, {})[read.display_node] = read
        else:
            unanswered.add((key, read.display_node))
    unresponsive = [node for key, node in unanswered if node not in keys.get(key, {})]
    return keys, unresponsive


def _held(read: Operation, options: Mapping[str, Any]) -> Hashable:
    value = canonical(read.value)
    if options.get("unordered") and isinstance(value, tuple):
        return frozenset(value)
    return value
