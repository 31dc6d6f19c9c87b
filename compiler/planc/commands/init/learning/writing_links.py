"""Search for the `GET` requests that change data, such as a link that closes a task."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator

from planc.commands.init.learning.credentials import SECRET
from planc.commands.init.learning.nouns import VERBS, path_words
from planc.commands.init.learning.replay import Replayer, Visit
from planc.commands.init.learning.steps import Given, Step
from planc.commands.init.learning.stores import passing_rows, row_states
from planc.commands.init.learning.stores.system_stores import Snapshot, SystemStores
from planc.commands.init.learning.stores.tables import Row
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE

_MAX_TRIED = 20


class WritingLinks:
    """`writes` are those that succeed each time."""

    def __init__(self, replayer: Replayer, stores: SystemStores, writes: Collection[Step]) -> None:
        self._replayer, self._script, self._stores = replayer, replayer.script, stores
        self._writes = writes
        self.left_out: list[tuple[Step, str]] = []

    def find(self) -> Iterator[Step]:
        """Mark each request that changes its record, and yield the first of each kind."""
        kinds = sorted(self._candidates(), key=lambda each: not self._is_suspect(each[0]))
        for at, (step, *copies) in enumerate(kinds):
            changes = self._changes(step) if at < _MAX_TRIED else None
            if changes is None and self._is_suspect(step):
                self.left_out.append((step, "it may change data, but no replay could show that"))
            elif changes and self._changes(step):
                if self._shows_record(step) and not self._is_suspect(step):
                    reason = "it changes data, but counts as a read because it shows its record"
                    self.left_out.append((step, reason))
                    continue
                for each in (step, *copies):
                    each.is_writing_link = True
                self._script.repeats.update(each.index for each in copies)
                yield step

    def _candidates(self) -> list[list[Step]]:
        script = self._script
        pages = {index for each in script.steps for index in each.needs} | {*script.once}
        kinds: dict[object, list[Step]] = {}
        for step in script.steps:
            if step.method == "GET" and not DISRUPTIVE.search(step.route):
                fields = ((name, e.is_choice and e.recorded) for name, e in step.query)
                kinds.setdefault((step.door, step.label, *fields), []).append(step)
        return [each for each in kinds.values() if pages.isdisjoint(e.index for e in each)]

    def _is_suspect(self, step: Step) -> bool:
        """Return whether a request has a verb or a page's token, and gets no form."""
        words = path_words([*step.path, *(e.recorded for _, e in step.query if e.is_choice)])
        has_verb = any(VERBS.get(each, "get") != "get" for each in words)
        tokens = (each.origin for _, each in step.query if SECRET.search(each.name))
        has_token = any(isinstance(e, Given) and e.step not in self._script.once for e in tokens)
        if step.answer.status == 200:
            return has_verb and step.answer.text is not None and "<" not in step.answer.text
        return has_verb or has_token

    def _shows_record(self, step: Step) -> bool:
        visit = self._replayer.session.copy()
        self._replayer.run(visit, self._script.prerequisites(step))
        page = self._replayer.read(visit, step)
        # A short link shows its record in the redirect, and may lose some counts of its clicks.
        shown = page.text if page.is_ok else page.location
        return any(str(each) in shown for each in visit.numbers.values())

    def _changes(self, step: Step) -> bool | None:
        """Return whether a record differs from its past, and from an older one that was left alone.

        A job would have changed the older one too. None means that nothing could be compared.
        """
        subject = self._script.subject(step)
        if subject is None or not self._stores.databases:
            return None
        if not ((older := self._prepared(step)) and (visit := self._prepared(step))):
            return None
        numbers = own, other = visit.numbers[subject], older.numbers[subject]
        before = _rows(self._stores.snapshot(numbers), own)
        if not before or self._replayer.run(visit, [step.index]):
            return None
        after = self._stores.snapshot(numbers)
        return _differs(_rows(after, own), before, _rows(after, other))

    def _prepared(self, step: Step) -> Visit | None:
        visit, needed = self._replayer.session.copy(), self._script.prerequisites(step)
        steps = (self._script.steps[each] for each in needed)
        may_send = all(each.is_read or each in self._writes for each in steps)
        return visit if may_send and not self._replayer.run(visit, needed) else None


def _rows(snapshot: Snapshot, number: int) -> list[Row]:
    """Return the rows with a number and those that belong to them, without caches and logs."""
    own = [each for each in snapshot.rows_with(number) if not each.table.is_pattern]
    links = ((link, row) for row in own for link in snapshot.links_of(row) if not link.is_to_parent)
    children = (each for link, row in links for each in snapshot.follow(link, row))
    lasting = [e for e in own if not passing_rows.reason_against(e.table, [e], is_only_effect=True)]
    lasting += (each for each in children if not passing_rows.reason_against(each.table, [each]))
    return list(dict.fromkeys(lasting))


def _differs(rows: list[Row], *others: list[Row]) -> bool:
    counts = Counter(each.table for each in rows)
    for table in {each.table for some in (rows, *others) for each in some}:
        rivals = [[each for each in some if each.table == table] for some in others]
        if all(len(each) != counts[table] for each in rivals):
            return True
        own = [each for each in rows if each.table == table]
        is_single = all(len(each) == 1 for each in (own, *rivals))
        if is_single and row_states.changes([each for (each,) in rivals], own):
            return True
    return False
