"""Observation of what one replay does to the databases.

A response proves little: a refused form may redirect like a saved one, a wrong id may name another
record, and the removal of a like succeeds without a like.
"""

from __future__ import annotations

import time
from collections import Counter

from planc.commands.init.binding.replay import Replayer
from planc.commands.init.binding.steps import Step
from planc.commands.init.learning.stores import passing_rows, row_states
from planc.commands.init.learning.stores.system_stores import Snapshot, SystemStores
from planc.commands.init.learning.stores.tables import Row


class Effects:
    def __init__(self, replayer: Replayer, stores: SystemStores) -> None:
        self._replayer, self._script, self._stores = replayer, replayer.script, stores

    def is_stored(self, step: Step) -> bool | None:
        """Return whether a database has the last text of a step, or None without a database."""
        number = self._replayer.sent[step.index][-1]
        rows = self._stores.snapshot([number]).rows_with(number)
        return bool(rows) if self._stores.databases else None

    def changed_records(self, step: Step, patience: float = 0.0) -> list[int] | None:
        """Return the writes whose records a replay changes, or None if nothing can be compared.

        A record must also differ from an older one that was left alone, which a job changes too.
        """
        script, replayer = self._script, self._replayer
        if not (records := script.records(step)) or not self._stores.databases:
            return None
        visits = older, visit = replayer.session.copy(), replayer.session.copy()
        if any(replayer.run(each, script.prerequisites(step)) for each in visits):
            return None
        numbers = [*older.numbers.values(), *visit.numbers.values()]
        before = self._stores.snapshot(numbers)
        records = [each for each in records if _rows(before, visit.numbers[each], step)]
        if not records or replayer.run(visit, [step.index]):
            return None
        own = [visit.numbers[step.index]] if step.has_number else []

        def is_changed(record: int, after: Snapshot) -> bool:
            rows, past = (_rows(each, visit.numbers[record], step) for each in (after, before))
            has_text = any(str(number) in row.text for row in rows for number in own)
            return has_text or _differs(step, rows, past, _rows(after, older.numbers[record], step))

        for pause in sorted({0.0, patience}):
            time.sleep(pause)
            after = self._stores.snapshot([*numbers, *own])
            if found := [each for each in records if is_changed(each, after)]:
                return found
        return []


def _rows(snapshot: Snapshot, number: int, step: Step) -> list[Row]:
    """Return the lasting rows with a number and those that belong to them. A read may be logged."""
    own = [each for each in snapshot.rows_with(number) if not each.table.is_pattern]
    links = (
        (link, row)
        for row in own
        for link in snapshot.links_of(row, with_tags=not step.is_read)
        if not link.is_to_parent
    )
    children = (each for link, row in links for each in snapshot.follow(link, row))
    return [
        row
        for row in dict.fromkeys([*own, *children])
        if not passing_rows.reason_against(
            row.table, [row], is_only_effect=row in own or not step.is_read
        )
    ]


def _differs(step: Step, rows: list[Row], *others: list[Row]) -> bool:
    counts = Counter(each.table for each in rows)
    for table in {each.table for some in (rows, *others) for each in some}:
        rivals = [[each for each in some if each.table == table] for some in others]
        if all(len(each) != counts[table] for each in rivals):
            return True
        own = [each for each in rows if each.table == table]
        is_single = all(len(each) == 1 for each in (own, *rivals))
        if is_single and row_states.changes([each for (each,) in rivals], own, step.constants):
            return True
    return False
