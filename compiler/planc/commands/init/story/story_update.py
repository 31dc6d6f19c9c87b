"""The update of a story's plan from a new recording, which keeps the edits of its user.

The new plan gives the lines and their order. An edited line replaces its counterpart, an added one
follows the line that it followed, and a deleted one stays away.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence

from planc.commands.init.printing.merging.checksums import Checksums, digests
from planc.commands.init.printing.merging.operation_shapes import is_same_request
from planc.commands.init.printing.merging.plan_index import PlanIndex, calls_of
from planc.commands.init.printing.merging.plan_items import Author, Item
from planc.syntax import nodes as n


def is_story(plan: PlanIndex) -> bool:
    has_block = any(isinstance(item.node, n.ExploreTogether) for item in plan.items())
    return has_block and not plan.declared(n.Workload)


def lacking_writes(old: PlanIndex, new: PlanIndex) -> list[str]:
    """Return the writes that `planc init` has put into a plan, and that a new one lacks."""
    return [
        str(name)
        for name, item in old.operations.items()
        if old.is_write(name) and item.author is not Author.USER
        if not any(is_same_request(old.operation(name), new.operation(e)) for e in new.operations)
    ]


def checksums_of(plan: PlanIndex) -> Checksums:
    return Checksums.of(plan.declared(), (topic for _, topic in digests(plan.declared(), _topic)))


def keep_edits(old: PlanIndex, new: PlanIndex, offered: Collection[str]) -> None:
    """Change the new plan. `offered` are the topics of the lines that the old one once had."""
    known = {item for item, topic in digests(new.declared(), _topic) if topic in offered}
    for path, file in new.files.items():
        if path in old.files:
            _merge(old.files[path], file, known)


def _merge(old: Item, new: Item, known: Collection[Item]) -> None:
    if old.author is not Author.INIT:
        new.head = old.head
    new.mark = old.mark or new.mark
    if not (old.children and new.children):
        return
    own, learned = _by_topic(old.children), _by_topic(new.children)
    new.children = [item for topic, item in learned.items() if topic in own or item not in known]
    place = 0
    for topic, item in own.items():
        if counterpart := learned.get(topic):
            _merge(item, counterpart, known)
            place = new.children.index(counterpart) + 1
        elif not item.is_unedited:
            new.children.insert(place, item)
            place += 1


def _by_topic(items: Sequence[Item]) -> dict[tuple[str, int], Item]:
    found, seen = {}, Counter[str]()
    for item in items:
        seen[topic := _topic(item)] += 1
        found[topic, seen[topic]] = item
    return found


def _topic(item: Item) -> str:
    """Return what a line is about, which an edit of its details keeps."""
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
