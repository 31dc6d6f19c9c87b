"""The moments at which the claims of a scenario are examined, and their evidence is gathered.

A final read can repair a replica, and a drain empties a queue. So a claim on the history waits
until the checks next to it have looked, and is examined just before the plan acts again. It then
stays open: the reads of another claim and the probes of the recovery can still refute it. The order
of adjacent expectations is therefore irrelevant.

A final read can also make a node log a line, so `no log line matches` stays open too.
"""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, nullcontext
from dataclasses import dataclass, field

from planc_runtime.engine.evidence.gatherer import Gatherer
from planc_runtime.engine.judge.dispatch import is_of_final_state, judge, on_violation
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.needs import Need
from planc_runtime.engine.record.claims import Claim, Durability, Observed, Property, leaves
from planc_runtime.engine.record.entries import Uncovered, Withdrawn
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.engine.state.fact_collector import FactCollector
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.statements.late_effects import only_reads_data
from planc_runtime.errors import PlancError
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Step


@dataclass(slots=True)
class _Open:
    number: int
    location: SourceLocation | None
    claim: Property | Durability
    judged: int
    """The length of the history that it has been examined on."""
    faults_at_steps: int
    """Their number at that time. The call of a later `expect` may trigger another."""


@dataclass(slots=True)
class _OpenLogCheck:
    number: int
    location: SourceLocation | None
    repeat: Callable[[], Awaitable[Observed]]
    judged: tuple[int, int]
    """The state of the final reads when it last read the logs."""


@dataclass(slots=True)
class OpenClaims:
    recorder: Recorder
    fact_collector: FactCollector
    gatherer: Gatherer
    time_limit: TimeLimit
    _waiting: list[Callable[[], Awaitable[None]]] = field(default_factory=list)
    _open: list[_Open] = field(default_factory=list)
    _log_checks: list[_OpenLogCheck] = field(default_factory=list)
    _progress: tuple[int, ...] = ()

    # --- the first examination ---

    async def examine(self, number: int, location: SourceLocation | None, claim: Claim) -> Finding:
        """Gather what the judge needs for a claim that has been stated, and return its result."""
        await self._prepare(claim)
        if not isinstance(claim, Observed):
            await self._hear(number, location, claim)
        if isinstance(claim, Property | Durability):
            length, at_steps = (
                len(self.fact_collector.oplog.history),
                len(self.fact_collector.faults.at_steps()),
            )
            self._open.append(_Open(number, location, claim, length, at_steps))
        return self.recorder.publish(number, location)

    async def verdict_on(self, claim: Claim) -> Verdict:
        """Return the verdict on a claim that does not count as a result by itself."""
        await self._prepare(claim)
        while isinstance(found := judge(claim, self._record_for(claim)), Need):
            await self.gatherer.gather(found)
        return found

    async def _prepare(self, claim: Claim) -> None:
        if any(isinstance(each, Property | Durability) for each in leaves(claim)):
            await self.gatherer.prepare_for_data()

    def may_postpone(self) -> bool:
        """A timeline goes on meanwhile, and the next check could trigger a fault that is armed."""
        is_armed = not all(each.has_fired for each in self.fact_collector.faults.armed.all)
        return not (self.fact_collector.phases.is_in_block or is_armed)

    def postpone(self, examination: Callable[[], Awaitable[None]]) -> None:
        self._waiting.append(examination)

    async def settle(self) -> None:
        """Examine the claims that have waited, because no further check is adjacent to them."""
        if self._waiting:
            self.close_if_overtaken()
        while self._waiting:
            await self._waiting.pop(0)()
            await self.after_expectation()

    async def settle_before(self, step: Step) -> None:
        """A step that changes data could hide what the final reads have to find."""
        if not only_reads_data(step):
            await self.settle()

    async def settle_before_check(self, condition: object) -> None:
        """A command or a function in a check counts as a question."""
        if isinstance(condition, CallCondition) and condition.step.kind not in ("exec", "python"):
            await self.settle_before(condition.step)

    @asynccontextmanager
    async def requesting(self, sent: object) -> AsyncIterator[None]:
        """Surround a step or a wait. No earlier claim covers the plan's requests in it."""
        if isinstance(sent, Step):
            await self.settle_before(sent)
        elif isinstance(sent, CallCondition):
            await self.settle_before_check(sent)
        else:
            yield
            return
        self.close()
        run_results, history = self.recorder.run_results, self.fact_collector.oplog.history
        before, first = run_results.next_number, len(history)
        try:
            yield
        finally:
            if self._waiting and len(history) > first:
                run_results.append(Uncovered(before, first, len(history)))

    # --- later examinations ---

    def add_log_check(
        self,
        number: int,
        location: SourceLocation | None,
        repeat: Callable[[], Awaitable[Observed]],
    ) -> None:
        """Keep open a check of the logs that has just passed."""
        self._log_checks.append(_OpenLogCheck(number, location, repeat, self._reads()))

    def close_log_checks(self) -> None:
        """Make their results final, because the plan's own call may provoke a line on purpose."""
        self._log_checks = []

    def close(self) -> None:
        """Make the results so far final, because the plan sends a request of its own."""
        self._open = []
        self.close_log_checks()
        self.gatherer.begin_afresh()

    def close_if_overtaken(self) -> None:
        """Make the results final if a load or a fault has followed the last expectation."""
        if self._progress != self._current_progress():
            self.close()

    async def after_expectation(self) -> None:
        """Examine the open claims again, if an expectation has added requests."""
        for each in self._in_order():
            await self._examine_again(each)
        for check in list(self._log_checks):
            if check.judged != self._reads() and self.recorder.has_passed(check.number):
                check.judged = self._reads()
                self.recorder.see_again(check.number, check.location, await check.repeat())
        self._progress = self._current_progress()

    async def after_probes(self) -> None:
        """Examine the last claims of a scenario again, if the check of the recovery has asked."""
        phases = self.fact_collector.phases
        # Nothing reads back what the extension of a load has written.
        is_extended = any(each.start >= phases.body_end for each in phases.blocks)
        for each in self._in_order():
            # A line that has failed for lack of a violation has cut that check short.
            has_failed = self._result_of(each) is Result.FAILED
            if not has_failed and not (is_extended and is_of_final_state(each.claim)):
                await self._examine_again(each)
        self.close()

    def _in_order(self) -> list[_Open]:
        """A check of the final state may repeat reads, which the others must then cover."""
        return sorted(self._open, key=lambda each: not is_of_final_state(each.claim))

    def _result_of(self, each: _Open) -> Result | None:
        finding = self.recorder.run_results.finding(each.number)
        return None if finding is None else finding.verdict.result

    async def _examine_again(self, each: _Open) -> None:
        earlier, history = self._result_of(each), self.fact_collector.oplog.history
        is_settled = earlier in (None, on_violation(each.claim)) or each.judged == len(history)
        if is_settled or len(self.fact_collector.faults.at_steps()) > each.faults_at_steps:
            return
        await self._hear(each.number, each.location, each.claim)
        each.judged = len(history)
        if self._result_of(each) is not earlier:
            self.recorder.publish(each.number, each.location)

    async def _hear(self, number: int, location: SourceLocation | None, claim: Claim) -> None:
        """Ask the judge, and gather what it lacks, until it has a verdict."""
        # Final reads and planc's own checkers have their own bounds.
        is_bounded = any(
            isinstance(each, Durability) or (isinstance(each, Property) and not each.has_own_model)
            for each in leaves(claim)
        )
        try:
            with self.time_limit.suspended() if is_bounded else nullcontext():
                self._record_for(claim)
                while need := self.recorder.run_results.examine(number):
                    await self.gatherer.gather(need)
                    self._record_for(claim)
        except PlancError as error:
            # The error becomes the result of this line, although the body may have left it.
            self.recorder.run_results.append(Withdrawn((number,)))
            error.location = error.location or location
            raise

    def _record_for(self, claim: Claim) -> RunRecord:
        if not isinstance(claim, Observed):
            self.fact_collector.note_nodes()
            self.fact_collector.current()
        return self.recorder.run_results.record

    def _reads(self) -> tuple[int, int]:
        """Return a value that changes whenever an expectation may have sent final reads."""
        # The final reads of what calls wrote are not in the history, so each property counts too.
        return len(self.fact_collector.oplog.history), len(self._open)

    def _current_progress(self) -> tuple[int, ...]:
        faults, phases = self.fact_collector.faults.all, self.fact_collector.phases
        active = sum(each.record.end is None for each in faults)
        return len(faults), active, len(phases.blocks), phases.is_in_block, self._reads()[0]
