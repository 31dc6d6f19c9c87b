"""The update of a plan from a new recording, which keeps the edits of its user.

The new plan gives the lines. An edited line stays in place of its counterpart, an added one stays
where it is, and a deleted one stays away. What this rule cannot do safely raises NotMerged.
"""

import itertools
from collections.abc import Mapping, Sequence

from planc.init.printing.merging.checksums import Checksums, digests, written_lines
from planc.init.printing.merging.load_mixes import send_new_operations
from planc.init.printing.merging.operation_shapes import with_result_of
from planc.init.printing.merging.plan_index import PlanIndex, calls_of
from planc.init.printing.merging.plan_items import Author, Item, NotMerged
from planc.init.printing.merging.recorded_writes import successors_of, with_spelled_texts
from planc.init.printing.merging.topics import checksums_of, claim_of, topics
from planc.syntax import nodes as n
from planc.tools.format import format_source

_DECLARATIONS = n.Operation | n.Client | n.Workload | n.FaultDeclaration


class PlanUpdate:
    def __init__(self, existing: Mapping[str, str], sums: Checksums, new: PlanIndex) -> None:
        old, before = PlanIndex(existing), PlanIndex(existing)
        sums.attribute(old.declared())
        self.warnings: list[str] = []
        self._old, self._topics = old, topics(old)
        earlier = digests(old.declared(), self._topics.__getitem__)
        self._offered = {item for item, digest in earlier.items() if digest in sums.offered}
        """The lines that `planc init` has put into the plan. Their details may be edited."""
        # A text that the new plan takes from an edit must still count as an edit next time.
        fresh = checksums_of(new)
        self._new = new = self._with_all_writes(new)
        self._topics |= topics(new)
        self._pairs: dict[Item, Item] = {}
        """The existing counterpart of each new line."""
        self.removed: list[Item] = []
        self.added: list[Item] = []
        self.replaced: dict[Item, str] = {}
        """The former text of each line that has changed."""
        for path, file in new.files.items():
            self._pair(old.files[path], file)
        self._needed = self._keep_needed()

        # A line that only moves to another block must not count as deleted.
        offered = sums.offered - {earlier[line] for item in self.removed for line in item.walk()}
        current = digests(new.declared(), self._topics.__getitem__, first=self._pairs)
        self._deleted = {item for item, digest in current.items() if digest in offered}
        self._merge_files(before)

        self.texts = {path: _in_style(text, existing[path]) for path, text in old.texts.items()}
        self.plan = PlanIndex(self.texts)
        Checksums(fresh.written | written_lines(old.declared())).attribute(self.plan.declared())
        self.checksums = Checksums(written_lines(self.plan.declared()), fresh.offered | offered)
        unused = before.used_names() - self.plan.used_names()
        for name, item in old.operations.items():
            if item.name in unused and not item.is_unedited:
                self.warnings.append(f"{name} has your edits, but the plan no longer uses it")

    def _with_all_writes(self, new: PlanIndex) -> PlanIndex:
        """Make sure that no write of the plan, and no edit about one, goes out of use."""
        old = self._old
        learned = (name for name, item in old.operations.items() if item in self._offered)
        writes = list(filter(old.is_write, learned))
        successors = successors_of(writes, old, new)
        lacking = [str(name) for name in writes if name not in successors]
        if lacking and not old.checks_no_write:
            raise NotMerged(f"the plan of the recording lacks {', '.join(lacking)}")
        edited = (line for line in old.items() if line.author is Author.USER or line.mark)
        names = {*line.names for line in edited}
        for write, successor in successors.items():
            if write != successor and write.name in names:
                raise NotMerged(f"your edits use {write}, which the recording calls {successor}")
            is_replaced = old.operations[write].author is Author.INIT
            if is_replaced and not new.names_of(old.operation(write)):
                self.warnings.append(f"{write} now sends another request, as in the recording")
        return new if new.is_recorded else with_spelled_texts(new, old, successors)

    def _pair(self, own_block: Item, new_block: Item) -> None:
        free = list(own_block.children)
        tests = (self._is_equal, self._has_same_topic, self._has_same_claim)
        for test, item in itertools.product(tests, new_block.children):
            fitting = (own for own in free if test(own, item) and _can_follow(own, item))
            if item not in self._pairs and (own := next(fitting, None)):
                self._pairs[item] = own
                free.remove(own)
                if own.children and item.children:
                    self._pair(own, item)
        self.removed += [own for own in free if own.is_unedited and own in self._offered]

    def _is_equal(self, own: Item, item: Item) -> bool:
        if isinstance(item.node, n.Together):
            lines = itertools.product(own.children, item.children)
            return any(itertools.starmap(self._has_same_topic, lines))
        return own.words == item.words and self._has_same_topic(own, item)

    def _has_same_topic(self, own: Item, item: Item) -> bool:
        return self._topics[own] == self._topics[item]

    def _has_same_claim(self, own: Item, item: Item) -> bool:
        """A check gets another query if its table is renamed."""
        is_check = own in self._offered and own.is_check and item.is_check
        return is_check and claim_of(self._old, own) == claim_of(self._new, item)

    def _keep_needed(self) -> set[str]:
        """Keep the declarations that the user's lines need. Return the names in these lines."""
        gone = {*item.walk() for item in self.removed}
        gone |= {own for own in self._pairs.values() if self._follows(own)}
        kept = [line for line in self._old.items() if line not in gone]
        for line in kept:
            for item in [item for item in self.removed if item.name in line.names]:
                if isinstance(item.node, _DECLARATIONS):
                    self.removed.remove(item)
                    kept += item.walk()
        return {*line.names for line in kept}

    def _follows(self, own: Item) -> bool:
        """Return whether a line takes its names from its counterpart."""
        return own.author is Author.INIT or (own.is_check and own in self._offered)

    def _merge_files(self, before: PlanIndex) -> None:
        old, new = self._old, self._new
        checks = [line for line in new.items() if line.is_check and line not in self._deleted]
        heads = {item: item.words for item in old.items()}
        for path, file in new.files.items():
            self._merge_lines(old.files[path], file)
        placed = {*self._pairs, *old.items()}
        if homeless := [line for line in checks if line not in placed]:
            raise NotMerged(f"it lacks the block for the new checks of {new.subject(homeless[0])}")
        send_new_operations(before, old, new)
        self.replaced = {item: words for item, words in heads.items() if item.words != words}

    def _merge(self, own: Item, item: Item) -> None:
        if own.author is Author.INIT and not isinstance(own.node, n.Together):
            is_needed = own.name in self._needed and not self._new.is_recorded
            head = with_result_of(own, item) if is_needed else item.head
            own.head = own.head if own.head.split() == head.split() else head
        elif self._follows(own) and own.is_check:
            queries = dict(zip(calls_of(own.node), calls_of(item.node), strict=False))
            for before, after in queries.items():
                own.head = own.head.replace(f"call {before}(", f"call {after}(")
        if own.children and item.children:
            self._merge_lines(own, item)

    def _merge_lines(self, own_block: Item, new_block: Item) -> None:
        own = [line for line in own_block.children if line not in self.removed]
        # The steps of a `run` start together, so a new incident must not join the user's.
        is_full = isinstance(own_block.node, n.Run) and bool(own)
        learned = []
        for line in new_block.children:
            if line in self._pairs:
                self._merge(self._pairs[line], line)
                learned.append(self._pairs[line])
            elif not is_full and self._is_wanted(line):
                self.added.append(line)
                learned.append(line)
        # Only calls depend on the order of the recording. Elsewhere, the user may have moved lines.
        is_recorded = isinstance(own_block.node, n.ExploreTogether)
        lines = _interleaved(learned, own) if is_recorded else _interleaved(own, learned)
        own_block.set_children(lines)

    def _is_wanted(self, item: Item) -> bool:
        if isinstance(item.node, n.Together):
            item.children = list(filter(self._is_wanted, item.children))
            return bool(item.children)
        return item not in self._deleted


def _can_follow(own: Item, item: Item) -> bool:
    """The head of a block cannot replace a line, nor the other way round."""
    return own.author is Author.USER or bool(own.children) == bool(item.children)


def _interleaved(first: Sequence[Item], second: Sequence[Item]) -> list[Item]:
    """Return `first` with the other lines of `second`, each after the line that it followed."""
    lines, place = list(first), 0
    for line in second:
        if line not in lines:
            lines.insert(place, line)
        place = lines.index(line) + 1
    return lines


def _in_style(text: str, original: str) -> str:
    """Keep the format of a file, its line endings and its byte order mark."""
    before = original.removeprefix("\ufeff").replace("\r\n", "\n")
    if text == before:
        return original
    if format_source(before) == before:
        text = format_source(text)
    if "\r\n" in original:
        text = text.replace("\n", "\r\n")
    return f"\ufeff{text}" if original.startswith("\ufeff") else text
