"""The check of a block's `expect` lines, and of those in its flows, at the end of a run."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.errors import StepFailed
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.expr import Expr, NamedValue
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.overlaps import ExploredStep, Invariant
from planc_runtime.races.record.answers import is_broken, is_served
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import InvariantTally
from planc_runtime.races.record.runs import Violation, violation_in
from planc_runtime.races.stack.earlier_steps import substituted
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.sender import Sender, call_result
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.session import RaceSession

_PAUSES = (0.0, 0.02, 0.1, 0.4)
"""After a lost answer, a service's pool may hand out the broken connection first."""

Answers = Sequence[tuple[StudiedCall, Reply]]
"""The writes of a run that were acknowledged."""


class _NotApplicable(Exception):
    """An invariant is about a record that this run has not created."""


class _Undecided(Exception):
    """A read that an invariant needs has failed."""


@dataclass(slots=True)
class Invariants:
    declared: Sequence[Invariant]
    session: RaceSession
    sender: Sender
    observer: Observer
    evaluate: Callable[[Any], Awaitable[Verdict]]
    tally: InvariantTally = field(default_factory=InvariantTally)

    @property
    def checks(self) -> list[Invariant]:
        """The `expect` lines, and the reads that are flows with an `expect`."""
        flows = (each for each in self.session.reads if each.call.expectations)
        steps = self.session.steps
        return [*self.declared, *(Invariant(steps[e.position], e.position) for e in flows)]

    async def violations(self, stage: Stage, answers: Answers) -> list[Violation]:
        """Return the invariants that stay false for as long as a worker may repair them."""
        found = []
        for each in self.checks:
            location = each.step.location
            if location in self.tally.broken:
                continue
            try:
                violation = await self._violation(each, stage, answers)
                if violation is None:
                    self.tally.held[location] += 1
                elif violation.location not in self.tally.broken:
                    found += await self._if_lasting(violation, each, stage, answers)
            except _Undecided:
                self.tally.undecided[location] += 1
            except _NotApplicable:
                continue
        return found

    def note_in_series(self, violations: Sequence[Violation], calls: str) -> None:
        for location, measured in violations:
            self.tally.broken.add(location)
            text = f"it is false even without an overlap, after {calls}: {measured}"
            self.tally.in_series.append(Violation(location, text))

    async def _if_lasting(
        self, violation: Violation, invariant: Invariant, stage: Stage, answers: Answers
    ) -> list[Violation]:
        async for _ in self.observer.while_repairable(stage.contents):
            if await self._violation(invariant, stage, answers) is None:
                return []
        return [violation]

    async def _violation(
        self, invariant: Invariant, stage: Stage, answers: Answers
    ) -> Violation | None:
        needed = self._needed_by(invariant.step)
        used = [(entry, reply) for entry, reply in answers if entry.position in needed]
        # If a call has overlapped itself, the invariant applies to both of its results.
        views = [used, used[::-1]] if len(dict(used)) < len(used) else [used]
        for view in views:
            try:
                results = await self._results(invariant, stage, dict(view))
                condition = substituted(invariant.step.bound(results), stage.renewed)
                if violation := await self._judge(invariant, condition):
                    return violation
            except StepFailed as failure:
                return Violation(invariant.step.location, failure.message)
        return None

    def _needed_by(self, step: ExploredStep) -> set[int]:
        """Return the positions of the steps whose results a step uses, also through reads."""
        positions = set()
        for position, other in enumerate(self.session.steps):
            if other.name in step.uses:
                positions.add(position)
                if self.session.entries.get(position) not in self.session.writes:
                    positions |= self._needed_by(other)
        return positions

    def _repeated_reads(self, invariant: Invariant) -> set[int]:
        """A read before the last write keeps its value, as in `expect after <= before`."""
        needed, session = self._needed_by(invariant.step), self.session
        reads = needed.intersection(each.position for each in session.reads)
        writes = [each.position for each in session.writes if each.position < invariant.position]
        last_write = max(writes, default=-1)
        later = {position for position in reads if position > last_write}
        sees_run = later or invariant.has_call or not needed.isdisjoint(writes)
        return later if sees_run else reads

    async def _results(
        self, invariant: Invariant, stage: Stage, replies: Mapping[StudiedCall, Reply]
    ) -> Mapping[str, Expr]:
        """Return the names of the block with their values at the end of this run."""
        results, repeated = dict(stage.results), self._repeated_reads(invariant)
        for position in sorted(self._needed_by(invariant.step)):
            step, entry = self.session.steps[position], self.session.entries.get(position)
            assert step.name is not None
            source = substituted(step.bound(results), stage.renewed)
            if entry is None:
                if any(results[name] is not stage.results[name] for name in step.uses):
                    results[step.name] = NamedValue(await self.sender.value_of(source), step.name)
            elif entry in replies:
                results[step.name] = call_result(replies[entry], step.name)
            elif position in repeated:
                if not is_served(reply := await self._send(source)):
                    raise _Undecided
                results[step.name] = call_result(reply, step.name)
            elif entry in self.session.writes and position >= stage.start.position:
                raise _NotApplicable
        return results

    async def _judge(self, invariant: Invariant, condition: Any) -> Violation | None:
        location = invariant.step.location
        if isinstance(condition, Step):
            reply = await self._send(condition)
            violation = violation_in(self.session.entries[invariant.position], reply)
            if violation is None and not is_served(reply):
                raise _Undecided
            return violation
        if isinstance(condition, CallCondition) and condition.step.kind == "call":
            # The usual evaluation would add the call to the history.
            reply = await self._send(condition.step)
            holds = self.sender.satisfies(reply, condition)
            if holds is None and not (is_served(reply) or is_broken(reply)):
                raise _Undecided
            exchange = exchange_of(reply)
            measured = f"{exchange.request} gets {exchange.response}"
            return None if holds else Violation(location, measured)
        verdict = await self.evaluate(condition)
        if verdict.result is Result.INCONCLUSIVE:
            raise _Undecided
        return Violation(location, verdict.measured) if verdict.result is Result.FAILED else None

    async def _send(self, step: Step) -> Reply:
        call = await self.sender.bind(step)
        for pause in _PAUSES:
            await asyncio.sleep(pause)
            if not is_broken(reply := await self.sender.send(call)):
                break
        return reply
