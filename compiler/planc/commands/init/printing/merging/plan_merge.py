"""Merge of a newly learned plan into an existing one, line by line.

A learned line replaces its counterpart unless the user has edited that, and is added unless the
user has deleted it. The lines of earlier recordings stay as long as they work.
"""

from __future__ import annotations

import itertools
import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from planc.commands.init.printing.check_printer import REDELIVERY
from planc.commands.init.printing.merging.checksums import Checksums, digests
from planc.commands.init.printing.merging.counterparts import kind_of, paired, translated
from planc.commands.init.printing.merging.load_merge import amount_of, merge_loads
from planc.commands.init.printing.merging.operation_shapes import loses_nothing
from planc.commands.init.printing.merging.plan_index import (
    OperationName,
    PlanIndex,
    calls_of,
    gap_of,
    lacks_writes,
)
from planc.commands.init.printing.merging.plan_items import Author, Item, all_of
from planc.syntax import nodes as n
from planc.vocabulary import incident_library

_ON_DEMAND = n.Operation | n.Client | n.Workload | n.FaultDeclaration | n.Let
"""A merged plan has these if it uses them."""
_ABOUT_GAPS = re.compile("`planc init` did not see|generate the plan again")


@dataclass
class Changes:
    added: list[Item] = field(default_factory=list)
    replaced: list[tuple[str, Item]] = field(default_factory=list)
    """Each line after its former text."""
    removed: list[Item] = field(default_factory=list)
    retired: Sequence[OperationName] = ()
    keeps_incidents: bool = False
    """Whether its scenarios may have edits that no checksum reveals."""


def topics(plan: PlanIndex) -> dict[Item, str]:
    """Return a digest of what each line is about, which a change of its details keeps."""
    keys = _keys(plan)
    return dict(digests(plan.declared(), lambda each: keys[each][1]))


def _keys(plan: PlanIndex) -> dict[Item, tuple[object, object, object]]:
    """Return what two counterparts have in common: at best, usually, and at least."""
    found: dict[Item, tuple[object, object, object]] = {}
    for parent in (*plan.files.values(), *plan.items()):
        for previous, item in itertools.pairwise([parent, *parent.children]):
            node, words, kind = item.node, item.words, type(item.node).__name__
            if isinstance(node, n.ClientToken | n.Mix | n.Run | n.ExploreTogether | n.Header):
                found[item] = words, kind, kind
            elif subject := plan.subject(item):
                topic = f"{kind_of(item)} {subject}"
                queries = calls_of(node) if isinstance(node, n.Expect) else []
                found[item] = words, [topic, *map(str, queries)], topic
            elif isinstance(node, n.Together):
                # The waits for jobs precede the other checks, and have a bound of their own.
                is_wait = all(each.words.endswith(REDELIVERY) for each in item.children)
                found[item] = item.children[0].words, (kind, is_wait), (kind, is_wait)
            elif isinstance(node, n.FaultCall) and not node.arguments:
                found[item] = (words, previous.words), (words, previous.words), words
            elif isinstance(node, n.Scenario):
                found[item] = words, words, plan.job(item) or words
            elif isinstance(node, n.Comment | n.Expect | n.Extend | n.KnownHarm):
                found[item] = words, words, words
            else:
                has_operand = isinstance(node, n.Use | n.UseStack | n.For) or "header" in words[:6]
                topic = " ".join(
                    [kind, item.name] if item.name else words.split()[: 1 + has_operand]
                )
                found[item] = words, words if isinstance(node, n.FaultCall) else topic, topic
    return found


class PlanMerge:
    """`failing` are the operations of the existing plan that a trial has shown not to work.

    With `is_strict`, a write that is recorded again keeps only the lines of this recording.
    Raises NotMerged.
    """

    def __init__(
        self,
        existing: Mapping[str, str],
        checksums: Checksums,
        learned: str,
        failing: Collection[OperationName] = (),
        *,
        is_strict: bool = False,
    ) -> None:
        self.plan = old = PlanIndex(existing)
        checksums.attribute(old.declared())
        for each in old.items():
            if each.author is Author.UNKNOWN and (gap_of(each.node) or _is_about_gaps(each)):
                each.author = Author.INIT
        original = PlanIndex({"learned": learned})
        self._new = new = translated(original, old, failing)
        self._failing, self._is_strict = failing, is_strict
        self._keys, self._topics = _keys(old) | _keys(new), topics(old) | topics(new)
        self._subjects = {each: plan.subject(each) for plan in (old, new) for each in plan.items()}
        self._offered = {each for each in new.items() if self._topics[each] in checksums.offered}
        # The user may have renamed what a deleted line was about.
        for each, topic in zip(new.items(), topics(original).values(), strict=True):
            is_new = self._subjects[each] and self._subjects[each] not in old.operations
            if topic in checksums.offered and not is_new:
                self._offered.add(each)
        self._known = {subject for each in old.items() if (subject := self._subjects[each])}
        earlier = {each for each in self._known if each not in new.operations}
        self._retired = {e for e in earlier if e in failing and self._author(e) is Author.INIT}
        self._is_partial = any(map(old.is_write, earlier - self._retired))
        self._is_unchecked = any(lacks_writes(each.node) for each in old.items())
        self._is_foreign = any(e.author is Author.UNKNOWN for e in old.declared(n.Scenario))
        self.changes = Changes(retired=sorted(self._retired), keeps_incidents=self._is_foreign)

        before, learned_topics = list(old.items()), [self._topics[each] for each in new.items()]
        merge_loads(old, new, self._retired, self._new_subjects())
        self._merge(list(old.files.values()), new.declared())
        self._remove_unused()
        after = list(old.items())
        self.changes.added = [each for each in after if each not in before]
        self.changes.removed = [each for each in before if each not in after]
        offered = checksums.offered - {self._topics[each] for each in self.changes.removed}
        self.checksums = Checksums.of(old.declared(), offered.union(learned_topics))

    def _author(self, name: OperationName) -> Author | None:
        return self.plan.operations[name].author if name in self.plan.operations else None

    def _new_subjects(self) -> set[OperationName]:
        """Return the subjects of the checks and probes that the plan gets."""
        lines = (e for block in self._new.blocks.values() for e in block.walk())
        return {subject for e in lines if (subject := self._subjects[e]) and self._is_wanted(e)}

    def _merge(self, parents: Sequence[Item], learned: Sequence[Item]) -> None:
        """`parents` are one block, or the files."""
        own = [each for parent in parents for each in parent.children]
        tests = [lambda a, b, at=at: self._keys[a][at] == self._keys[b][at] for at in (0, 1)]
        pairs = paired(learned, own, *tests, self._is_related)
        previous = None
        for item in learned:
            if twin := pairs.get(item):
                self._update(twin, item, parents[0])
                previous = twin
            elif self._is_wanted(item, parents[0]):
                _insert(item, parents, previous, is_last=item is learned[-1])
                previous = item
        for parent in parents:
            unpaired = (e for e in parent.children if e in own and e not in pairs.values())
            self._prune(parent, list(unpaired))

    def _is_related(self, learned: Item, own: Item) -> bool:
        """A line for another table or service is a second one, unless the first is out of date."""
        if self._keys[learned][2] != self._keys[own][2]:
            return False
        if isinstance(own.node, n.Scenario | n.FaultCall):
            is_offered = learned in self._offered
            is_bare = isinstance(own.node, n.FaultCall) and not own.node.arguments
            return (
                is_bare
                or own.author is Author.UNKNOWN
                or (own.author is Author.USER and is_offered)
            )
        return True

    def _update(self, own: Item, learned: Item, parent: Item) -> None:
        if own.children and learned.children:
            self._merge([own], learned.children)
        if isinstance(own.node, n.Mix | n.Run | n.Together) or bool(own.tail) != bool(learned.tail):
            return
        if isinstance(own.node, n.Operation):
            self._update_operation(own, learned, parent)
        elif own.author is Author.INIT and not self._serves_others(own, learned):
            self._replace(own, learned.head)

    def _serves_others(self, own: Item, learned: Item) -> bool:
        """Return whether the lines of an earlier recording may need a line as it is."""
        is_larger = amount_of(own.node) > amount_of(learned.node)
        return self._is_partial and (is_larger or isinstance(own.node, n.For))

    def _update_operation(self, own: Item, learned: Item, client: Item) -> None:
        # Release 0.7.0 gave the flows a copy of each write.
        for each in (e for e in client.children if e.name in (own.name, f"{own.name}_first")):
            head = each.name + _with_result(learned, each).removeprefix(learned.name)
            is_failing = not {(client.name, e.name) for e in (own, each)}.isdisjoint(self._failing)
            is_outdated = each.author is Author.UNKNOWN and is_failing and "\n" not in head
            if (each is own and own.author is Author.INIT) or (
                is_outdated and loses_nothing(each.head, head)
            ):
                self._replace(each, head)
            elif each is own:
                self._replace(each, _with_result(each, learned))

    def _replace(self, own: Item, head: str) -> None:
        if own.head.split() != head.split():
            self.changes.replaced.append((own.words, own))
            own.head = head

    def _is_wanted(self, item: Item, parent: Item | None = None) -> bool:
        node, subject = item.node, self._subjects[item]
        if isinstance(node, n.Together):
            item.children = [each for each in item.children if self._is_wanted(each, parent)]
            return bool(item.children)
        if isinstance(node, _ON_DEMAND) and not subject:
            return True
        if item in self._offered or lacks_writes(node):
            return False
        if parent and isinstance(parent.node, n.Run):
            # Its steps start together, so a new one can only take the place of the others.
            return all(map(self._is_obsolete, parent.children))
        if subject:
            # Without checksums, the lines that a known write lacks count as deleted.
            is_known = subject in self._known and self._author(subject) is Author.UNKNOWN
            return self._is_unchecked or not is_known
        if not self._is_foreign or gap_of(node) or (parent and isinstance(parent.node, n.Client)):
            return True
        if isinstance(node, n.Use):
            return incident_library.PATH not in item.head
        return item.name in self._new.blocks and item.name not in self.plan.blocks

    def _prune(self, parent: Item, unpaired: Sequence[Item]) -> None:
        for item in unpaired:
            if isinstance(item.node, n.Together):
                self._prune(item, list(item.children))
            elif self._is_overlap_scenario(item):
                self._keep_working(item)
            if self._is_obsolete(item):
                parent.children.remove(item)

    def _is_overlap_scenario(self, item: Item) -> bool:
        """Release 0.8.0 began a plan with one. A learned load has no counterpart for it."""
        has_block = any(isinstance(line.node, n.ExploreTogether) for line in item.children)
        return isinstance(item.node, n.Scenario) and has_block

    def _keep_working(self, scenario: Item) -> None:
        """Give the overlaps the set-up that a new login needs, and drop the calls that fail."""
        block = next(line for line in scenario.children if isinstance(line.node, n.ExploreTogether))
        waits = (line for line in self._new.items() if isinstance(line.node, n.WaitUntil))
        for subject, wait in {self._subjects[line]: line for line in waits}.items():
            if subject and subject not in self._known:
                scenario.children.insert(scenario.children.index(block), wait)
        for call in list(block.children):
            # A failing call whose request was recorded again is repaired with its operation.
            is_repaired = self._subjects[call] in self._new.operations and not self._is_strict
            if self._subjects[call] and not is_repaired and self._is_obsolete(call):
                block.children.remove(call)
        if not any(self._subjects[line] for line in block.walk()):
            scenario.children.remove(block)

    def _is_obsolete(self, item: Item) -> bool:
        if isinstance(item.node, n.Together):
            return not item.children
        if not item.is_unedited or self._is_overlap_scenario(item):
            return False
        if subject := self._subjects[item]:
            fails = any(each in self._failing for each in calls_of(item.node))
            is_recorded = subject in self._new.operations or not self.plan.is_write(subject)
            return subject in self._retired or (is_recorded and (fails or self._is_strict))
        if isinstance(item.node, n.Scenario) and self.plan.job(item) == "overlaps":
            return True  # Its block has lost all calls.
        is_needed = self._is_partial or isinstance(item.node, _ON_DEMAND | n.Use | n.Header)
        return lacks_writes(item.node) or not is_needed

    def _remove_unused(self) -> None:
        plan = self.plan
        has_gaps = any(gap_of(each.node) for each in plan.items())
        while True:
            names = all_of(n.Name, tuple(e.node for e in PlanIndex(self.texts).declared()))
            uses = Counter(each.id for each in names)
            uses.subtract(e.name for e in plan.items() if isinstance(e.node, _ON_DEMAND))
            unused = [
                (parent, each)
                for parent in (*plan.files.values(), *plan.items())
                for each in parent.children
                if each.is_unedited and not self._subjects.get(each)
                if (isinstance(each.node, _ON_DEMAND) and not uses[each.name])
                or (_is_about_gaps(each) and not has_gaps)
            ]
            if not unused:
                return
            for parent, each in unused:
                parent.children.remove(each)

    @property
    def texts(self) -> dict[str, str]:
        return {path: str(each) for path, each in self.plan.files.items()}


def _is_about_gaps(item: Item) -> bool:
    return isinstance(item.node, n.Comment) and bool(_ABOUT_GAPS.search(item.head))


def _with_result(item: Item, other: Item) -> str:
    """Return an operation's text, with the `returns` that the callers of its counterpart need."""
    match item.node, other.node:
        case n.Operation(returns=None, action=n.Node() as action), n.Operation(
            returns=n.Node() as result
        ):
            start, at = other.node.span.start, action.span.end - item.node.span.start
            text = other.head[result.span.start - start : result.span.end - start]
            if not isinstance(action, n.Flow):
                return f"{item.head[:at]} returns {text}{item.head[at:]}"
    return item.head


def _insert(item: Item, parents: Sequence[Item], previous: Item | None, *, is_last: bool) -> None:
    parent = parents[-1 if isinstance(item.node, n.Client) else 0]
    lines = parent.children
    if isinstance(item.node, n.Scenario) and previous and isinstance(previous.node, n.Use):
        previous = [each for each in lines if isinstance(each.node, n.Use)][-1]
    at = lines.index(previous) + 1 if previous in lines else len(lines) if previous else 0
    is_unordered = isinstance(parent.node, n.Together) or isinstance(item.node, n.Operation)
    lines.insert(at := len(lines) if is_last or is_unordered else at, item)
    # The next line may have begun on that of the opening brace.
    for following in (e for line in lines[at + 1 : at + 2] for e in line.walk() if e.head):
        following.lead = following.lead if re.search("[\n;]", following.lead) else "\n  "
        break
    parent.tail = (
        parent.tail if "\n" in parent.tail or not parent.head else f"\n{parent.tail.strip()}"
    )
