"""The comparison of snapshots that finds what all replays of one write have in common."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from planc.init.learning.stores import passing_rows, row_states
from planc.init.learning.stores.anchors import anchors_of
from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.footprints import Footprint, Mark, Replays
from planc.init.learning.stores.selections import Anchor, Condition, Selection
from planc.init.learning.stores.snapshots import MAX_HOPS, Snapshot
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import Row, Table
from planc.init.printable_text import printable
from planc.init.recording.survey.request_templates import NUMBER
from planc_libraries.record_queries import text_of

MAX_MARKS = 4


@dataclass(frozen=True)
class _Finding:
    selection: Selection
    is_removed: bool = False
    is_job: bool = False
    """Whether it is taken for the result of a job, even if no snapshot was early enough."""


class FootprintSearch:
    """`job_states` collects what jobs do to rows, so that it is not ascribed to a later write."""

    def __init__(
        self,
        stores: Mapping[int, Store],
        before: Snapshot,
        early: Sequence[Snapshot],
        settled: Snapshot,
        job_states: set[tuple[Table, Condition]],
        *,
        has_unreadable: bool = False,
    ) -> None:
        self._is_partial = has_unreadable or bool(before.unread | settled.unread)
        """Whether the record itself may be in a database that was not read."""
        self._stores = stores
        self._before, self._early, self._settled = before, early, settled
        self._job_states = job_states
        self._left_out: dict[str, Table | None] = {}
        """Each phrase, with its table if it is about a whole one."""
        self._checked: set[Table] = set()
        self._is_only_effect = False
        """Whether the write has left nothing but rows that are linked to the record it names."""
        self._replays = Replays()

    def footprint(self, replays: Replays) -> Footprint:
        self._replays = replays
        for serial in self._settled.unread | self._before.unread:
            self._left_out[f"{self._stores[serial].service} (it did not answer)"] = None
        own = list(self._of_own(replays.own)) if replays.own else []
        marks = self._marks(own, replays.own)
        # The text may be only a remark in a log, beside a change of the record that it names.
        is_doubtful = all(passing_rows.reason_against(e.selection.table, ()) for e in own)
        if replays.subject and (is_doubtful or not marks):
            found = self._marks(self._of_subject(replays.subject), replays.subject)
            if not (found or marks):
                self._is_only_effect = True
                found = self._marks(self._of_subject(replays.subject), replays.subject)
            marks += (replace(each, is_of_subject=True) for each in found)
        # Late marks have precedence, because they show a lost job.
        marks[1:] = sorted(marks[1:], key=lambda each: not each.is_late)
        beyond = [
            f"{e.description} (beyond the first {MAX_MARKS} queries)" for e in marks[MAX_MARKS:]
        ]
        left_out = (each for each, table in self._left_out.items() if table not in self._checked)
        return Footprint(marks[:MAX_MARKS], [*left_out, *beyond])

    def _of_own(self, numbers: Sequence[int]) -> Iterator[_Finding]:
        anchors = self._anchors(self._settled, numbers)
        kept = {row.table for each in numbers for row in self._settled.rows_with(each)}
        for snapshot in self._early:
            for row in (e for number in numbers for e in snapshot.rows_with(number)):
                if row.table not in kept and row.table.store not in self._settled.unread:
                    self._leave_out(row.table, Doubt.CONSUMED)
        for selection in self._reached(anchors, self._settled, numbers):
            rows = self._rows(selection, self._settled, numbers)
            is_new = all(any(row not in self._before for row in each) for each in rows)
            if is_new and self._is_beside(selection, numbers):
                self._leave_out(selection.table, Doubt.STATISTICS)
                continue
            if is_new or not selection.links:
                yield _Finding(replace(selection, times=len(rows[0])))
            if len(rows[0]) == 1 and not _is_shared(rows):
                yield from self._job_result(selection, numbers, is_new=is_new)
        if anchors:
            for row in anchors[0].rows(self._settled, numbers[0]):
                for table in set(self._settled.tables_elsewhere(row)) - kept:
                    self._leave_out(table, table.passing or Doubt.FOREIGN_ID)

    def _is_beside(self, selection: Selection, numbers: Sequence[int]) -> bool:
        """Return whether only an older parent links some prompt rows to the written record."""
        links = selection.links
        ways = (
            replace(selection, links=links[: at + 1])
            for at, e in enumerate(links[:-1])
            if e.is_to_parent
        )
        parents = (row for each in ways for row in each.rows(self._settled, numbers[0]))
        return any(e in self._before for e in parents) and not self._is_late(selection, numbers)

    def _job_result(
        self, selection: Selection, numbers: Sequence[int], *, is_new: bool
    ) -> Iterator[_Finding]:
        settled = [selection.rows(self._settled, each)[0] for each in numbers]
        early = [
            (first, last)
            for number, last in zip(numbers, settled, strict=True)
            for snapshot in self._asked(selection, number)
            for first in selection.rows(snapshot, number)
        ]
        states = self._public(row_states.results_of_job(early, settled), [e for e, _ in early])
        if any(map(row_states.is_unfinished, states)):
            self._leave_out(selection.table, Doubt.UNFINISHED, "the status of ")
            return
        self._job_states.update((selection.table, each) for each in states)
        states = [row_states.at_least_once(each, [e for e, _ in early]) for each in states]
        if is_new and not states:
            states = row_states.presumed_results(settled)
        if states:
            yield _Finding(replace(selection, condition=states[0]), is_job=True)

    def _of_subject(self, numbers: Sequence[int]) -> Iterator[_Finding]:
        anchors = self._anchors(self._before, numbers)
        tables = {each.table for each in anchors}
        # After a deletion, a log may be the only table with the number, and look like the record.
        tables.update(filter(None, self._left_out.values()))
        anchors += (
            each
            for each in self._anchors(self._settled, numbers)
            if each.table not in tables and not passing_rows.reason_against(each.table, ())
        )
        reached = (
            e for at in (self._before, self._settled) for e in self._reached(anchors, at, numbers)
        )
        changed: set[Table] = set()
        for selection in dict.fromkeys(reached):
            before = self._rows(selection, self._before, numbers)
            settled = self._rows(selection, self._settled, numbers)
            counts = {(len(a), len(b)) for a, b in zip(before, settled, strict=True)}
            if len(counts) > 1:
                self._leave_out(selection.table, Doubt.UNSTABLE)
                continue
            had, has = counts.pop()
            # A new link to an old row says nothing more about that row.
            is_kept = all(e in self._before and e in self._settled for e in before[0] + settled[0])
            if is_kept and changed.intersection(selection.tables[1:-1]):
                continue
            changed |= {selection.table} if had != has else set()
            if had and not has:
                # Without its anchor a join returns nothing, whatever became of the linked rows.
                if not selection.links or selection.anchor.rows(self._settled, numbers[0]):
                    yield _Finding(selection, is_removed=True)
            elif had != has:
                yield _Finding(replace(selection, times=has))
            elif had == 1 and not _is_shared(settled):
                rows = [e for (e,) in before], [e for (e,) in settled]
                yield from self._change(selection, numbers, *rows)

    def _change(
        self, selection: Selection, numbers: Sequence[int], before: list[Row], settled: list[Row]
    ) -> Iterator[_Finding]:
        states = self._public(row_states.changes(before, settled), before)
        for state in [e for e in states if (selection.table, e) not in self._job_states][:1]:
            if row_states.is_unfinished(state):
                self._leave_out(selection.table, Doubt.UNFINISHED, "the status of ")
            elif row_states.is_removal(state):
                yield _Finding(replace(selection, condition=state.negated()), is_removed=True)
            else:
                if self._is_late(replace(selection, condition=state), numbers):
                    state = row_states.at_least_once(state, before)
                yield _Finding(replace(selection, condition=state))

    def _public(self, states: Sequence[Condition], before: Sequence[Row]) -> list[Condition]:
        """Of a column with a private value, such as `approved_by`, ask only whether it is set."""
        found = []
        for state in states:
            is_set = Condition(state.place, None, is_negated=True)
            if not self._replays.is_private(str(state.value)):
                found.append(state)
            elif not all(map(is_set.holds, before)):
                found.append(is_set)
        return found

    def _anchors(self, snapshot: Snapshot, numbers: Sequence[int]) -> list[Anchor]:
        """Return the lasting places with the numbers, beginning with the record itself."""
        found = []
        for table, anchor in anchors_of(snapshot, numbers, self._replays.is_private).items():
            if anchor is None:
                self._leave_out(table, table.passing or Doubt.UNSTABLE)
            elif table.store not in self._settled.unread | self._before.unread:
                found.append(anchor)
        found.sort(key=lambda each: self._rank(each, snapshot, numbers))
        reasons: dict[Table, Doubt | None] = {}
        # A copy in a cache says nothing about which table has the record.
        for rivals in (found, [e for e in found if not self._stores[e.table.store].is_secondary]):
            reasons |= dict.fromkeys(rival.table for rival in rivals)
            reasons |= passing_rows.reasons_against(
                rivals, snapshot, numbers[0], lambda each: self._is_late(Selection(each), numbers)
            )
        found = [each for each in found if not reasons[each.table]]
        record = next(iter(found), None)
        if record and self._is_partial and self._stores[record.table.store].is_secondary:
            record = None
        for anchor in (each for each in found if each != record):
            reasons[anchor.table] = self._doubt(anchor, record, snapshot, numbers)
        prompt = [each for each in found if not self._is_always_late(each, snapshot, numbers)]
        if record and not self._stores[record.table.store].is_secondary:
            reasons |= passing_rows.loose_copies(record, prompt, snapshot, numbers[0])
        for table, reason in reasons.items():
            if reason:
                self._leave_out(table, reason)
        return [each for each in found if not reasons.get(each.table)]

    def _rank(self, anchor: Anchor, snapshot: Snapshot, numbers: Sequence[int]) -> tuple[int, ...]:
        rows = self._rows(Selection(anchor), snapshot, numbers)
        row, number = rows[0][0], str(numbers[0])
        parents = (
            parent
            for link in snapshot.links_of(row)
            if link.is_to_parent
            for parent in snapshot.follow(link, row)
        )
        return (
            self._stores[anchor.table.store].is_secondary,
            snapshot is self._settled and self._is_late(Selection(anchor), numbers),
            _is_shared(rows),
            not anchor.table.key,
            # An update changes a record that exists.
            row not in self._before,
            any(number in each.text for each in parents),
            -row.text.count(number),
            anchor.is_part,
            len(anchor.place),
            -len(row.values),
        )

    def _doubt(
        self, anchor: Anchor, record: Anchor | None, snapshot: Snapshot, numbers: Sequence[int]
    ) -> Doubt | None:
        """Return why a further place with the numbers is left out, or else nothing."""
        rows = self._rows(Selection(anchor), snapshot, numbers)
        if not self._stores[anchor.table.store].is_secondary:
            return Doubt.SHARED_ROW if _is_shared(rows) else None
        if record and self._stores[record.table.store].is_secondary:
            return None
        is_late = snapshot is self._settled and self._is_late(Selection(anchor), numbers)
        # A cache that a read fills comes late too.
        is_copy = record is not None and _is_copy(rows[0][0], record.rows(snapshot, numbers[0])[0])
        return None if is_late and not is_copy else Doubt.CACHE

    def _reached(
        self, anchors: Sequence[Anchor], snapshot: Snapshot, numbers: Sequence[int]
    ) -> list[Selection]:
        """Return the shortest way to each table in which every replay has rows of its own."""
        found = [Selection(each) for each in anchors]
        seen = {row.table for each in numbers for row in snapshot.rows_with(each)}
        for start in found:
            rows = self._rows(start, snapshot, numbers)
            if len(start.links) == MAX_HOPS or (start.anchor.is_part and len(rows[0]) > 1):
                continue
            origins = [] if _is_shared(rows) else [*each for each in rows]
            links = map(snapshot.links_of, origins)
            for link in dict.fromkeys(each for some in links for each in some):
                selection = replace(start, links=(*start.links, link))
                ends = self._rows(selection, snapshot, numbers)
                if link.target in seen or _is_shared(ends):
                    continue
                reason = passing_rows.reason_against(
                    link.target, ends[0], is_only_effect=self._is_only_effect
                )
                if reason or len(set(map(len, ends))) > 1:
                    self._leave_out(link.target, reason or Doubt.UNSTABLE)
                else:
                    seen.add(link.target)
                    found.append(selection)
        return found

    def _marks(self, findings: Iterable[_Finding], numbers: Sequence[int]) -> list[Mark]:
        found = []
        for finding in findings:
            selection, store = finding.selection, self._stores[finding.selection.table.store]
            part = "the status of " if selection.condition else ""
            can_count = selection.times == 1 or not selection.anchor.is_part
            if not can_count or (queries := store.queries(selection)) is None:
                self._leave_out(selection.table, Doubt.UNSELECTABLE, part)
                continue
            stored = selection.rows(self._settled, numbers[0])
            if reason := passing_rows.certain_reason(selection.table, stored):
                self._leave_out(selection.table, reason, part)
                continue
            rows = f"a {store.noun}" if selection.times == 1 else f"{selection.times} {store.noun}s"
            where = f" where {selection.condition.phrase}" if selection.condition else ""
            mark = Mark(
                queries[0],
                NUMBER if selection.anchor.is_part else selection.anchor.template,
                queries[1],
                printable(f"{rows} in {selection.table.name}{where}"),
                is_removed=finding.is_removed,
                is_late=finding.is_job or self._is_late(selection, numbers),
                table=selection.table.name,
                values=self._values(selection, numbers[0]),
            )
            found.append(mark)
            self._checked.add(selection.table)
        return found

    def _values(self, selection: Selection, number: int) -> frozenset[str]:
        rows = selection.rows(self._settled, number) or selection.rows(self._before, number)
        cells = rows[0].cells.values() if rows and not selection.links else ()
        return frozenset(text_of(each) for each in cells if each is not None)

    def _is_late(self, selection: Selection, numbers: Sequence[int]) -> bool:
        return any(
            len(selection.rows(snapshot, number)) != len(selection.rows(self._settled, number))
            for number in numbers
            for snapshot in self._asked(selection, number)
        )

    def _is_always_late(self, anchor: Anchor, snapshot: Snapshot, numbers: Sequence[int]) -> bool:
        is_late = (self._is_late(Selection(anchor), [each]) for each in numbers)
        return snapshot is self._settled and all(is_late)

    def _asked(self, selection: Selection, number: int) -> list[Snapshot]:
        store = selection.table.store
        return [each for each in self._early if number in each.numbers and store in each.read]

    @staticmethod
    def _rows(selection: Selection, snapshot: Snapshot, numbers: Sequence[int]) -> list[list[Row]]:
        return [selection.rows(snapshot, each) for each in numbers]

    def _leave_out(self, table: Table, reason: Doubt, part: str = "") -> None:
        service = self._stores[table.store].service
        name = f"the keys that match `{table.name}`" if table.is_pattern else table.name
        phrase = printable(f"{part}{name} in {service} ({reason.value})")
        self._left_out[phrase] = None if part else table


def _is_shared(rows: Sequence[Sequence[Row]]) -> bool:
    """Return whether a row belongs to several replays."""
    return len(set().union(*rows)) < sum(len(set(each)) for each in rows)


def _is_copy(row: Row, record: Row) -> bool:
    fields = {(place[-1], str(value)) for place, value in row.cells.items()}
    same = sum((place[-1], str(value)) in fields for place, value in record.cells.items())
    return same >= 2 and same * 2 >= len(record.cells)
