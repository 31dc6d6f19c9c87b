"""What each line of a learned plan is about, which an edit of its details keeps.

The `.sum` files of all releases have digests of these texts, so they must not change.
"""

import itertools

from planc.init.printing.check_printer import REDELIVERY
from planc.init.printing.merging.checksums import Checksums, digests, written_lines
from planc.init.printing.merging.plan_index import PlanIndex, calls_of
from planc.init.printing.merging.plan_items import Item
from planc.syntax import nodes as n


def checksums_of(plan: PlanIndex) -> Checksums:
    """Return those of a plan without edits."""
    offered = digests(plan.declared(), topics(plan).__getitem__)
    return Checksums(written_lines(plan.declared()), set(offered.values()))


def topics(plan: PlanIndex) -> dict[Item, str]:
    if plan.is_recorded:
        return {item: _in_recorded_plan(item) for item in plan.items()}
    return {
        item: _in_load(plan, item, previous)
        for parent in (*plan.files.values(), *plan.items())
        for previous, item in itertools.pairwise([parent, *parent.children])
    }


def claim_of(plan: PlanIndex, line: Item) -> str:
    """Return the operation that a line is about, with what tells it from the others about that."""
    node = line.node.expectation if isinstance(line.node, n.Expect) else line.node
    kind = node.times if isinstance(node, n.ExpectAppears) else type(node).__name__
    return f"{'call' if isinstance(node, n.Let | n.CallStatement) else kind} {plan.subject(line)}"


def _in_recorded_plan(item: Item) -> str:
    node = item.node
    if isinstance(node, n.Let | n.CallStatement) and (calls := calls_of(node)):
        return f"call {calls[0]}"
    if isinstance(node, n.Scenario | n.ExploreTogether | n.Header):
        return type(node).__name__
    if isinstance(node, n.Comment | n.Expect | n.KnownHarm):
        return item.words
    if isinstance(node, n.Operation | n.Client):
        return item.name
    return " ".join(item.words.split()[:2])


def _in_load(plan: PlanIndex, item: Item, previous: Item) -> str:
    node, words, kind = item.node, item.words, type(item.node).__name__
    if isinstance(node, n.ClientToken | n.Mix | n.Run | n.ExploreTogether | n.Header):
        return kind
    if plan.subject(item):
        queries = calls_of(node) if isinstance(node, n.Expect) else []
        return str([claim_of(plan, item), *map(str, queries)])
    if isinstance(node, n.Together):
        # The waits for jobs precede the other checks, and have a bound of their own.
        return str((kind, all(line.words.endswith(REDELIVERY) for line in item.children)))
    if isinstance(node, n.FaultCall) and not node.arguments:
        # The same check of the recovery follows each incident.
        return str((words, previous.words))
    if isinstance(node, n.FaultCall | n.Scenario | n.Comment | n.Expect | n.Extend | n.KnownHarm):
        return words
    if item.name:
        return f"{kind} {item.name}"
    has_operand = isinstance(node, n.Use | n.UseStack | n.For) or words.startswith("header")
    return " ".join(words.split()[: 2 if has_operand else 1])
