"""Recognition of what a service keeps beside its records, by what the calls do with it.

- A log gets rows with a text beside a record, and nothing updates, returns or reads them.
- A table of sessions holds a credential of a client.
- A table of traffic is changed by reads too, or only has its times renewed, as a cache does.
- A stamp is a cell that a read or a login changes.

A service may drop or overwrite these. They still count if an answer or a read shows the difference.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from decimal import Decimal
from itertools import takewhile
from typing import NamedTuple

from planc_runtime.databases.contents import Row
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.cells import NOW, is_generated, is_reference
from planc_runtime.races.record.changes import Aspect, Change, Place, is_amount
from planc_runtime.races.record.facts import Credentials, Sighting
from planc_runtime.races.record.sql_traces import mentions, queried_in

_SHORTEST_INPUT = 4
_FLAGS = range(4)


class Bookkeeping:
    def __init__(self) -> None:
        self.logs: set[str] = set()
        self._sessions: set[str] = set()
        self.keyed_by_credential: set[str] = set()
        self._traffic: set[str] = set()
        self._filled_by_reads: set[str] = set()
        self._stamps: set[tuple[str, str]] = set()
        self._changed_by_reads: set[Place] = set()
        self._purposes: set[tuple[str, bool]] = set()
        """The tables that some write changes alone, each with whether it updates rows."""
        self._shown: set[frozenset[str]] = set()
        """For each response, the tables whose new rows it may name."""
        self._keep_input: set[str] = set()
        self._appenders = Counter[str]()
        self._copy_edits: set[str] = set()
        """The tables whose new rows repeat a text that an edit stores in its record."""

    def covers(self, place: Place, change: Change) -> bool:
        is_update = place.aspect is Aspect.CELL
        if place in self._changed_by_reads:
            return True
        if is_amount(place, change.facts) or (place.table, is_update) in self._purposes:
            return False
        if place.table in self._sessions or place.table in self._traffic:
            return True
        if is_update:
            return self.is_stamp(place)
        return place.table in self._filled_by_reads or self._is_log(place.table)

    def _is_log(self, table: str) -> bool:
        # Serial numbers can go in step, so a key says nothing if a known record has it too.
        candidates = self.logs - self._keep_input
        is_shown = any(table in tables and tables <= candidates for tables in self._shown)
        return table in candidates and not is_shown

    def learn_shown(self, change: Change, values: Collection[str]) -> None:
        """Take a new row for a record if its key is among the values that a response reveals."""
        earlier = {str(cell) for _, row in change.rows.values() for cell in (row or {}).values()}
        keys = set(values) - earlier
        self._shown.add(frozenset(table for table, ids in change.new_ids.items() if ids & keys))

    def learn_input(
        self, change: Change, arguments: Iterable[str], likely: Collection[str] = ()
    ) -> None:
        """Take a new row for a record if it is where an argument is kept, as with a comment.

        The tables that are `likely` records precede the others, whatever their number of columns.
        """
        updates = [fact for place, fact in change.facts.items() if place.row]
        for argument in (each for each in arguments if len(each) >= _SHORTEST_INPUT):
            # A log quotes the input in a longer text, and a table of versions has more columns.
            sizes = [
                (table, (len(str(cell)), 0 if table in likely else len(row)))
                for table, rows in change.added.items()
                for row in rows
                for cell in row.values()
                if argument in str(cell)
            ]
            if any(isinstance(fact, str) and argument in fact for fact in updates):
                self._copy_edits.update(table for table, _ in sizes)
            elif argument not in repr([change.rows, updates]):
                smallest = min((size for _, size in sizes), default=None)
                self._keep_input.update(e for e, size in sizes if size == smallest)

    def notes_in(self, change: Change) -> set[str]:
        """Return the tables in which several writes keep versions, or describe themselves.

        A table of a single write may be its purpose, as with a parcel or a queued mail.
        """
        records = self._keep_input.union(*self._shown)
        descriptions = {
            table
            for table, rows in change.added.items()
            if all(_may_be_note(row) and not _has_amount(row) for row in rows)
        }
        return (self._copy_edits | (descriptions - records)) & self.histories

    @property
    def histories(self) -> set[str]:
        """The tables to which several operations add rows."""
        return {table for table, count in self._appenders.items() if count > 1}

    def is_session(self, place: Place) -> bool:
        """A table of users may hold a token too, so the cells of other tables are no session."""
        is_opened = place.table in self._sessions and place.aspect is Aspect.ADDED
        return is_opened or place.table in self.keyed_by_credential

    def is_stamp(self, place: Place) -> bool:
        return place in self._changed_by_reads or (place.table, place.column) in self._stamps

    def keeps_input(self, table: str) -> bool:
        return table in self._keep_input

    def is_secondary(self, place: Place) -> bool:
        """Return whether a finding should rather begin with another place."""
        return place.table in self.logs and place.table not in self._keep_input

    def learn_credentials(self, found: Credentials) -> None:
        self._sessions.add(found.table)
        if found.is_key:
            self.keyed_by_credential.add(found.table)

    def learn_calls(self, reads: Sequence[Sighting], writes: Sequence[Sighting]) -> None:
        changes = [each.change for each in writes if each.change.facts]
        self._learn_traffic([each.change for each in reads], changes)
        self._learn_logs(reads, writes)
        by_operation = {(each.name, table) for each in writes for table in each.change.added}
        self._appenders = Counter(table for _, table in by_operation)
        for change in changes:
            if not self._sessions.isdisjoint(change.added):
                self._stamps |= _stamps_of_login(change)

    def learn_purposes(self, writes: Sequence[Change]) -> None:
        for change in writes:
            self._learn_purpose(change, writes)

    def _learn_traffic(self, reads: Sequence[Change], writes: Sequence[Change]) -> None:
        for read in reads:
            self._changed_by_reads.update(e for e in read.facts if e.aspect is Aspect.CELL)
            self._stamps |= read.stamped
            self._filled_by_reads.update(read.added)
        renewed = {table for each in (*reads, *writes) for table, _ in each.stamped}
        edited = {place.table for each in writes for place in each.facts if place.row}
        self._traffic = renewed.difference(edited, self._keep_input, *self._shown)
        # A record may count its own views, so an updated table must accompany every write.
        for table in {table for read in reads for table, _ in read.rows}:
            if accompanies_all(table, [each.tables for each in writes]):
                self._traffic.add(table)

    def _learn_logs(self, reads: Sequence[Sighting], writes: Sequence[Sighting]) -> None:
        appended = {
            table
            for write in writes
            for table, rows in write.change.added.items()
            if all(map(_may_be_note, rows))
        }
        self.logs = appended - queried_in((e for r in reads for e in r.statements), appended)
        for _, change, statements in writes:
            removed = {each.table for each in change.facts if each.aspect is Aspect.REMOVED}
            # A log may go with the record that it is about.
            if removed <= appended:
                self.logs -= removed
            self.logs -= {each.table for each in change.facts if each.aspect is Aspect.CELL}
            self.logs -= {table for table in change.added if _is_checked(table, statements)}
        for _, change, _ in writes:
            if not all(map(self._is_log, change.added)):
                # Amounts beside a new record are its parts, as with the lines of an order.
                parts = {name for name, rows in change.added.items() if any(map(_has_amount, rows))}
                self.logs -= parts - self._copy_edits

    def _learn_purpose(self, change: Change, writes: Sequence[Change]) -> None:
        """If a write seems to be all bookkeeping, its record is what the fewest writes share."""
        if not all(self.covers(place, change) for place in change.facts):
            return
        places = [
            place
            for place in change.facts
            if place.table not in self.keyed_by_credential
            and (place.table, place.column) not in self._stamps
        ]
        users = {e.table: sum(e.table in write.tables for write in writes) for e in places}
        # Between a log and a session, the log is the more likely record: a comment, for example.
        has_log = any(table in self.logs - self._sessions for table in users)
        for place in places:
            is_session = has_log and place.table in self._sessions and place.aspect > Aspect.CELL
            if users[place.table] == min(users.values()) and not is_session:
                self._purposes.add((place.table, place.aspect is Aspect.CELL))


def accompanies_all(table: str, writes: Sequence[set[str]]) -> bool:
    """Return whether each write changes a table beside its record, as it does a rate limit."""
    return len(writes) > 2 and all({table} < tables for tables in writes)


class NewRows(NamedTuple):
    """What the tables are to which one write adds rows. The others have parts of its record."""

    keep_input: set[str]
    logs: set[str]


def new_rows_of(change: Change, arguments: Iterable[str], likely: Collection[str]) -> NewRows:
    """Apply the rules to a single write, whose reads are not known; see `learn_input`."""
    bookkeeping = Bookkeeping()
    bookkeeping.learn_input(change, arguments, likely)
    bookkeeping.learn_calls([], [Sighting("", change, ())])
    logs = (e for e in change.added if bookkeeping.covers(Place(Aspect.ADDED, e), change))
    return NewRows(set(filter(bookkeeping.keeps_input, change.added)), set(logs))


def _may_be_note(row: Row) -> bool:
    """Return False for a row of numbers and references, such as a vote or a refund."""
    cells = [cell for cell in row.values() if cell not in (None, "", NOW)]
    return not cells or any(isinstance(cell, str) and not is_generated(cell) for cell in cells)


def tables_like_bookkeeping(change: Change, shown: Collection[str]) -> set[str]:
    """Return where a change only sets times, adds 1 or adds texts, none of which is `shown`.

    No verdict rests on this. `planc init` proposes a line for it, which a reviewer sees.
    """

    def is_like_bookkeeping(place: Place) -> bool:
        if place.aspect is Aspect.CELL:
            is_count = change.facts[place] == 1 and str(change.value_at(place)) not in shown
            return is_count or (place.table, place.column) in change.stamped
        if not (rows := change.added.get(place.table)) or place.aspect is Aspect.REMOVED:
            return False
        values = [*change.new_ids.get(place.table, ()), *(e for row in rows for e in row.values())]
        return all(map(_may_be_note, rows)) and not any(str(each) in shown for each in values)

    return change.tables - {each.table for each in change.facts if not is_like_bookkeeping(each)}


def _has_amount(row: Row) -> bool:
    """Any number may be the key of some row, so only its column can tell that it is a reference."""
    numbers = {column: cell for column, cell in row.items() if isinstance(cell, Decimal)}
    return any(cell not in _FLAGS and not is_reference(column) for column, cell in numbers.items())


def _is_checked(table: str, statements: Sequence[SqlStatement]) -> bool:
    """Return whether a write queries a table before it changes any, as to enforce a limit."""
    first_queries = takewhile(lambda each: not each.changes, statements)
    return any(each.sql and mentions(each, [table]) for each in first_queries)


def _stamps_of_login(change: Change) -> set[tuple[str, str]]:
    """Return the columns that change together with a time, such as the address of a login."""
    stamped_tables = {table for table, _ in change.stamped}
    cells = (each for each in change.facts if each.aspect is Aspect.CELL)
    return {(each.table, each.column) for each in cells if each.table in stamped_tables}
