"""The polls of one `appears`, which take snapshots of its query until they decide the check."""

import asyncio
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.appearances import (
    Findings,
    IdentifiedRequest,
    Rule,
    Snapshot,
    check_appearances,
    may_be_refuted,
)
from planc_runtime.engine.calls.read_pace import Results, pauses_for, retry_pause
from planc_runtime.engine.calls.source_reader import Unreadable
from planc_runtime.engine.evidence.cross_service_confirmation import Confirmation
from planc_runtime.engine.evidence.cross_service_lookups import Lookups, Read
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.watches.cross_service_values import (
    bind,
    is_lookup,
    joined_rows,
    names_of,
)
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.cross_service import Appears
from planc_runtime.plan.values.evaluation_errors import Missing

_ATTEMPTS = 3
"""The number of attempts of the query after the deadline."""
_AWAITING_PAUSE = 1.0
"""The longest pause of a check that can end early."""
_EARLY_SERIES = 3
"""The number of series of reads that replace the polls which such a check omits."""
_EARLY_CONFIRMATION = 5.0
"""The seconds after which such a series omits the remaining lookups."""


class _State(Enum):
    WATCHING = auto()
    """The deadline is ahead, and something could still violate the check, such as a duplicate."""
    AWAITING = auto()
    """The deadline is ahead, but the check can end as soon as all rows have appeared."""
    DUE = auto()
    """The deadline has come, so the next snapshot without an error is final."""


@dataclass(slots=True)
class AppearancePolls:
    wanted: Appears
    rule: Rule
    context: EvalContext
    lookups: Lookups
    requests: Callable[[], list[IdentifiedRequest]]
    """Returns the operations that have been sent so far."""
    ids_in: Callable[[Any], list[Any] | Unreadable]
    is_disturbed: Callable[[], bool]
    """Says whether a load or a fault has been active since the check began."""
    confirmation: Callable[[float], Confirmation]
    """Takes a bound."""
    dead_source: Callable[[], str]
    """Says why the query can never be answered again, if that is so."""
    is_hurried: bool
    """Whether the first certain violation ends the check."""
    snapshots: list[Snapshot] = field(default_factory=list)
    error: str = ""
    """The reason why no snapshot is final, if none is."""
    _latest: dict[str, list[Any]] = field(default_factory=dict)
    _unseen: set[int] = field(default_factory=set)
    """The `id` of each ended operation that has no lookup, because that needs its result."""

    async def run(self) -> None:
        """Add snapshots until one poll at the deadline succeeds, or the check can end early."""
        within = self.rule.within
        pauses, due_polls, is_due = pauses_for(within), 0, False
        while True:
            state = self._state(is_due)
            reads = await self._read(state)
            began = min((each.began for each in reads), default=self.context.now())
            results = [each.results for each in reads]
            errors = self._record(began, results, is_due=state is _State.DUE)
            if state is _State.DUE:
                due_polls += 1
                if not errors or self._attempts(due_polls) >= _ATTEMPTS:
                    break
            if errors and self.dead_source():
                break
            if self.is_hurried and self._findings().violations:
                return
            if state is _State.AWAITING and not errors and await self._is_complete(reads):
                self._record(began, results, is_due=True)
                return
            is_due = await self._pause(state, next(pauses))
        self.error = "; ".join(errors)
        if within and not errors and not (found := self._findings()).violations:
            await self._confirm(reads, within, has_relapsed=found.has_relapsed, is_due=True)

    @property
    def _deadline(self) -> float:
        return self.rule.since + self.rule.within

    def _state(self, is_due: bool) -> _State:
        if is_due or self.context.now() >= self._deadline:
            return _State.DUE
        return _State.AWAITING if self._may_end() else _State.WATCHING

    def _attempts(self, due_polls: int) -> int:
        """Among many lookups, a few may each fail once, so each lookup has its own attempts."""
        lookups = self.lookups
        return lookups.attempts if lookups.has_failed else due_polls

    async def _pause(self, state: _State, pause: float) -> bool:
        """Sleep until the next poll, and return whether that poll is at the deadline."""
        if state is _State.DUE:
            await asyncio.sleep(retry_pause(self.rule.within))
            return True
        if state is _State.AWAITING:
            pause = min(pause, _AWAITING_PAUSE)
        left = self._deadline - self.context.now()
        await asyncio.sleep(max(0.0, min(pause, left)))
        return left <= pause

    def _may_end(self) -> bool:
        """Return whether nothing is under way that could fail a check whose rows have appeared."""
        if not self.wanted.only_awaits or self.is_disturbed():
            return False
        return self.is_hurried or not may_be_refuted(self._visible_requests(), self.rule)

    def _visible_requests(self) -> list[IdentifiedRequest]:
        """Omit the operations that no lookup can show, unless some lookup returns other rows."""
        requests = self.requests()
        visible = [each for each in requests if id(each.operation) not in self._unseen]
        has_others = any(len(ids) > len(visible) for ids in self._latest.values())
        return requests if has_others else visible

    async def _is_complete(self, reads: Sequence[Read]) -> bool:
        """Return whether everything has appeared, also in further reads of a balancer."""
        if not self.lookups.is_covered:
            return False
        seconds = min(self.rule.within, _EARLY_CONFIRMATION)
        for _ in range(1 if is_lookup(self.wanted) else _EARLY_SERIES):
            if (found := self._findings()).awaited or found.has_relapsed:
                return False
            await self._confirm(reads, seconds, has_relapsed=False, is_due=False)
        return not self._findings().has_relapsed and self._may_end()

    async def _confirm(
        self, reads: Sequence[Read], seconds: float, *, has_relapsed: bool, is_due: bool
    ) -> None:
        calls = [(each.step, each.results) for each in reads]
        polls = self.confirmation(seconds).polls(calls, has_relapsed=has_relapsed)
        async for began, results in polls:
            self._record(began, results, is_due)

    def _findings(self) -> Findings:
        return check_appearances(self.requests(), self.snapshots, self.rule)

    def _record(self, began: float, results: list[Results], is_due: bool) -> list[str]:
        """Add a snapshot for each node that has answered, and return the errors of the others."""
        rows = joined_rows(results) if is_lookup(self.wanted) else results[0]
        found = {node: self.ids_in(value) for node, value in rows.items()}
        errors = [each.reason for each in found.values() if isinstance(each, Unreadable)]
        ended, final = self.context.now(), is_due and not errors
        for node, ids in found.items():
            if not isinstance(ids, Unreadable):
                if ids != self._latest.get(node):
                    self._latest[node] = ids
                self.snapshots.append(Snapshot(began, ended, self._latest[node], node, final))
        return errors

    async def _read(self, state: _State) -> list[Read]:
        """Return the read of the query, or the latest read of each operation's lookup."""
        query, lookups = self.wanted.query, self.lookups
        if not is_lookup(self.wanted):
            began, (results,) = await lookups.pace.read(lookups.reader, query)
            return [Read(query, results, began)]
        awaited = self._findings().awaited if self.snapshots else []
        open_operations, open_keys = {id(each.operation) for each in awaited}, set[Hashable]()
        steps: dict[Hashable, Step] = {}
        for each in self.requests():
            names, used = names_of(each.operation, self.wanted.operations), list[Any]()
            try:
                step = bind(query, names, self.context.scope(names=names), used)
            except Missing as missing:
                if each.acknowledged:
                    reason = f"its arguments are not known: {missing.message}"
                    lookups.has_failed = False
                    return [Read(query, {"": Unreadable(reason)}, self.context.now())]
                if each.operation.completed is not None:
                    self._unseen.add(id(each.operation))
            else:
                steps[key := canonical(used)] = step
                if id(each.operation) in open_operations:
                    open_keys.add(key)
        is_due, watches = state is _State.DUE, state is not _State.AWAITING
        return await lookups.read(steps, open_keys, is_due=is_due, watches=watches)
