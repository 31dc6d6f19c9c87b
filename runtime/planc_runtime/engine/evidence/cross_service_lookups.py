"""The lookups of an `appears` whose query is made once for each operation.

Reading them all can outlast the bound. A pass before the deadline therefore reads only what is
open and stops there, and the pass at the deadline always finishes.
"""

from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.calls.read_pace import CONCURRENCY, Backlog, ReadPace, Results
from planc_runtime.engine.calls.source_reader import SourceReader, errors_in
from planc_runtime.plan.statements.actions import Step

_LOOKUPS_PER_LOGIN = 200
"""Each concurrent lookup logs in, and a password hash takes as long as many reads."""


class Read(NamedTuple):
    step: Step
    results: Results
    began: float
    is_final: bool = False


@dataclass(slots=True)
class Lookups:
    reader: SourceReader
    pace: ReadPace
    deadline: float
    is_covered: bool = True
    """False while a lookup has not been answered."""
    has_failed: bool = False
    """True if a read of the latest pass failed."""
    _latest: dict[Hashable, Read] = field(default_factory=dict)
    _answered: set[Hashable] = field(default_factory=set)
    _failures: Counter[Hashable] = field(default_factory=Counter)

    @property
    def attempts(self) -> int:
        """The largest number of failures of one lookup since the deadline."""
        return max(self._failures.values(), default=0)

    async def read(
        self,
        steps: Mapping[Hashable, Step],
        awaited: Collection[Hashable],
        *,
        is_due: bool,
        watches: bool,
    ) -> list[Read]:
        """Make a pass, and return the latest read of each lookup.

        An error ends it, but before the deadline only several in a row do.
        `awaited` has the lookups whose answer must still change. With `watches`, a few others are
        read again too.
        """
        self.has_failed, streak = False, 0

        def turns() -> Iterator[Hashable]:
            for key in self._order(steps, awaited, is_due=is_due, watches=watches):
                if not is_due and self.pace.now() >= self.deadline:
                    return
                is_last = self.has_failed if is_due else streak >= CONCURRENCY
                yield key
                if is_last:
                    return

        async def look_up(key: Hashable) -> None:
            nonlocal streak
            began, (results,) = await self.pace.read(self.reader, steps[key])
            is_answered = not errors_in(results)
            self._latest[key] = Read(steps[key], results, began, is_due and is_answered)
            streak = 0 if is_answered else streak + 1
            if not is_answered:
                self.has_failed = True
                self._failures[key] += is_due
                return
            self._answered.add(key)

        backlog = None if self._answered or is_due else Backlog(len(steps), self.deadline)
        await self.pace.for_each(turns(), look_up, self._concurrency(steps), backlog)
        self.is_covered = self._answered.issuperset(steps)
        return list(self._latest.values())

    def _order(
        self,
        steps: Mapping[Hashable, Step],
        awaited: Collection[Hashable],
        *,
        is_due: bool,
        watches: bool,
    ) -> list[Hashable]:
        wrong, unread, right = list[Hashable](), list[Hashable](), list[Hashable]()
        for key in steps:
            if (last := self._latest.get(key)) is None:
                unread.append(key)
            elif not last.is_final:
                (wrong if key in awaited or errors_in(last.results) else right).append(key)
        reads_all = is_due or (watches and self.pace.polls_all(len(steps)))
        return [*wrong, *unread, *(right if reads_all else ())]

    def _concurrency(self, steps: Mapping[Hashable, Step]) -> int:
        tokens = (each.arguments[0].token for each in steps.values() if each.kind == "call")
        if any(each is not None and not each.once for each in tokens):
            return min(CONCURRENCY, 1 + len(steps) // _LOOKUPS_PER_LOGIN)
        return CONCURRENCY
