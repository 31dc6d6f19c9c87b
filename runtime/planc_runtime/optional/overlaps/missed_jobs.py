"""The search for jobs that the run in order has missed, because their worker was still starting.

Neither a probe nor a connection proves that a worker takes jobs. Each write is therefore sent
once more after the trials, and must not cause more late work than at first.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Place,
    change_between,
    parts_of,
    tables_at,
)
from planc_runtime.optional.overlaps.job_repetitions import WINDOW, Repeat, send_from_home
from planc_runtime.optional.overlaps.slow_work import SlowWork
from planc_runtime.optional.overlaps.sql_traces import mentions, without_literals
from planc_runtime.optional.overlaps.stages import Entry
from planc_runtime.optional.overlaps.timers import LONGEST_PERIOD, Pause, watch_pause, watch_ticks


@dataclass(slots=True)
class MissedJobs:
    slow_work: SlowWork
    repeat: Repeat
    cluster_of: Callable[[str], str]
    tables: dict[Entry, frozenset[str]] = field(default_factory=dict)
    """The tables and mocks that the missed job of each write changes."""
    refused: list[Entry] = field(default_factory=list)
    """The writes that no longer work, and so show nothing."""

    async def find(self, writes: Iterable[Entry]) -> None:
        suspects: dict[Entry, tuple[set[Place], Pause]] = {}
        for write in writes:
            once, _ = await self._further_work(write)
            if once:
                # That may have been a rare timer, or the job of an earlier run.
                again, pause = await self._further_work(write)
                parts = parts_of(once)
                suspects[write] = {place for place in again if place.part in parts}, pause
        all_places = {place for places, _ in suspects.values() for place in places}
        ticks = await watch_ticks(self.slow_work.observer, all_places, LONGEST_PERIOD)
        for write, (places, pause) in suspects.items():
            shared = ticks.shared_with_job(pause) & parts_of(places)
            if tables := tables_at(ticks.unexplained(places, pause) | shared):
                self.tables[write] = tables

    async def _further_work(self, write: Entry) -> tuple[set[Place], Pause]:
        """Send a write, and return what follows its response only now, with all that follows."""
        observer = self.slow_work.observer
        if (stage := await send_from_home(self.repeat, write)) is None:
            self.refused.append(write)
            return set(), Pause({})
        answered = observer.now()
        pause = await watch_pause(observer, await observer.read(), WINDOW)
        whole = observer.changed(change_between(stage.contents, pause.contents), stage.sent)

        known = parts_of([*write.change.facts, *write.sent])
        first = list(write.statements)
        for first_pause in self.slow_work.pauses_after(write):
            known |= parts_of(first_pause.places)
            first += first_pause.statements
        new_parts = parts_of(whole) - known

        # A quick job ends before the pause, or even before the response arrives.
        active = {self.cluster_of(each.sender) for each in first}
        pause.statements = [
            each
            for each in observer.statements
            if each.time > answered or self.cluster_of(each.sender) not in active
        ]
        handed_over = {sql for _, sql in self._work(first) - self._work(observer.statements)}

        def is_further(place: Place) -> bool:
            is_new, is_late = place.part in new_parts, place in pause.places
            if place.aspect is Aspect.SENT:
                return is_new
            writes = self._of_new_writers(place.table, pause.statements, first)
            if not is_new:
                # Workers of several clusters may share a queue.
                writes = [each for each in writes if without_literals(each.sql) not in handed_over]
            if writes:
                # A statement without a text, as of SQLite, may be about another table.
                return is_new or is_late or any(each.sql for each in writes)
            # A known job may take another path after a restore, as when its file is gone.
            return is_new and is_late and not write.late.places

        return set(filter(is_further, pause.places | whole)), pause

    def _work(self, statements: Iterable[SqlStatement]) -> set[tuple[str, str]]:
        """Return the SQL that changes data, each with the cluster that has sent it."""
        writes = (each for each in statements if each.changes)
        return {(self.cluster_of(each.sender), without_literals(each.sql)) for each in writes}

    def _of_new_writers(
        self, table: str, statements: Iterable[SqlStatement], first: Iterable[SqlStatement]
    ) -> list[SqlStatement]:
        """Clusters are compared, because any replica of a worker may take a job."""

        def is_write(statement: SqlStatement) -> bool:
            return statement.changes and mentions(statement, [table])

        writers = {self.cluster_of(each.sender) for each in filter(is_write, first)}
        writes = filter(is_write, statements)
        return [each for each in writes if self.cluster_of(each.sender) not in writers]
