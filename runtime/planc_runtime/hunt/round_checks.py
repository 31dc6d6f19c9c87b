"""The interpreter for the tag `in-rounds`, whose faults follow each other in one cluster.

A `heal` ends each round. The run goes on as soon as the checks hold and every request works again.
A check that a late duplicate could still fail stays open, until the same check of a later round
holds after its bound. Asking between the rounds would disturb an idle service, and see faults.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf
from typing import Any

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.recovery.healing import has_exited
from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.errors import Inconclusive
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.hunt.quick_checks import HeldCheck, QuickChecks, may_fail_later
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.statements.actions import Action, Heal
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.result_kinds import ROUND, ResultKind

_ONE_ATTEMPT = 0.3
"""Seconds within which a condition is considered to have held at once."""
_UNDECIDED = (ResultKind.OVERLOAD, ResultKind.SUITE_UNDECIDED, ResultKind.SUITE_UNUSABLE)


@dataclass(frozen=True, slots=True)
class _EndedRound:
    faults_end: float
    end: float
    recovery: float
    faults: Sequence[FaultSummary]
    first_result: int
    """The number of results that the run had when the round began."""


class RoundChecks(QuickChecks):
    def __init__(self, recovery: Recovery, *parts: Any) -> None:
        super().__init__(*parts)
        self._recovery = recovery
        self._ended: list[_EndedRound] = []
        self._earlier_faults = self._earlier_results = self._decided = 0
        self._open: dict[HeldCheck, int] = {}
        """The checks that a late duplicate can still fail, each with the index of its round."""
        self._last_held: dict[str, float] = {}

    async def eventually(self, condition: Any, within: Any, *, xfail: str = "") -> None:
        began = self._context.now()
        await self._steps.eventually(marked(caller_location(), xfail), condition, within)
        if self._context.now() - began > _ONE_ATTEMPT:
            self._waited_until = self._context.now()

    async def do(self, action: Action) -> None:
        if not isinstance(action, Heal) or action.target is not None:
            return await super().do(action)
        await self._judge_recovery()
        if self._recorder.has_deferred_exit and not self._has_exited_node:
            # The exit may be only an advisory, which must not hide a late duplicate.
            await self.end_body()
        self._end_if_exited()
        if self._has_failed:
            return await super().do(action)
        recovery = self._recovery.seconds_taken(self._waited_until)
        await super().do(action)
        await self._recovery.check_round()
        if not self._has_failed:
            self._end_round(recovery)
        return None

    async def expect(
        self, expectation: Any, window: Window | None = None, *, xfail: str = ""
    ) -> None:
        location = marked(caller_location(), xfail)
        if self._has_exited_node:
            self._end_if_exited()
        # What a node that is down has left undone is not lost.
        if not self._recorder.has_ended_early:
            await self._expect(location, expectation, window)

    @property
    def _has_exited_node(self) -> bool:
        return any(map(has_exited, self._recovery.healings.topology.nodes()))

    def _end_if_exited(self) -> None:
        if self._recorder.has_deferred_exit:
            self._recorder.check_failed(self._config.declaration.location)

    async def end_body(self) -> None:
        """Watch each open check for the rest of its time. The latest of a kind stands for all."""
        if self._recorder.has_ended_early:
            return
        await super().end_body()
        latest = {_identity(each.expectation): each for each in self._open}
        run_results = self._recorder.run_results
        earlier = run_results.next_number
        await run_concurrently(map(self._watch_to_end, latest.values()))
        later = run_results.findings_from(earlier)
        if not self._has_failed and all(each.result is Result.PASSED for each in later):
            self._open.clear()
            self._emit_decided()

    async def explain_failed_step(self) -> None:
        """A service that hangs fails the steps that prepare a check, and they are no violation."""
        if not self._has_failed:
            await self._judge_recovery()

    @property
    def _has_failed(self) -> bool:
        return self._recorder.has_failed or self._recorder.has_ended_early

    async def _judge_recovery(self) -> None:
        """Judge under the faults `for good`. Their heal may reset what a service hangs on."""
        faults = self._recovery.healings.faults
        await faults.heal_where(lambda each: not each.is_permanent)
        await self._recovery.check_round()

    def _end_round(self, recovery: float) -> None:
        results, faults = self._recorder.results, self._recovery.healings.faults.all
        if any(each.kind in _UNDECIDED for each in results):
            raise Inconclusive("it is unknown whether the cluster has recovered")
        own = faults[self._earlier_faults :]
        faults_end = max((end_of(each) for each in own if each.is_disturbance), default=-inf)
        records, now = [each.record for each in own], self._context.now()
        self._ended.append(_EndedRound(faults_end, now, recovery, records, self._earlier_results))
        self._earlier_faults, self._earlier_results = len(faults), len(results)
        self._recorder.emit("round", checks=len(results), recovery=recovery)
        self._emit_decided()

    def _emit_decided(self) -> None:
        decided = min([len(self._ended), *self._open.values()])
        self._recorder.emit("decided", rounds=decided)
        for index in range(self._decided, decided):
            self._report_pass(index, self._ended[index])
        self._decided = decided

    def _report_pass(self, index: int, ended: _EndedRound) -> None:
        """Tell the hunt at once, because a run that is killed publishes none of its files."""
        listener, results = self._config.options.progress, self._recorder.results
        if listener is None or any(e.result != "passed" for e in results[ended.first_result :]):
            return
        faults = [*dict.fromkeys((each.kind, each.hold.value, each.met) for each in ended.faults)]
        times = {"recovery": ended.recovery, "end": ended.end}
        listener({"kind": "round-passed", "index": index, "faults": faults, **times})

    # --- late checks ------------------------------------------------------------------------------

    def _is_quick_at(self, line: PlanLine) -> bool:
        return True

    def _leave_to_later_checks(self, check: HeldCheck) -> None:
        if not may_fail_later(check.expectation):
            return self._record(check.location, check.expectation, check.verdict)
        identity, now = _identity(check.expectation), self._context.now()
        self._last_held[identity] = now
        for each in list(self._open):
            if each.until <= now and _identity(each.expectation) == identity:
                del self._open[each]
                self._record(each.location, each.expectation, each.verdict)
        self._open[check] = len(self._ended)
        return self._emit_decided()

    def _record(self, location: SourceLocation, wanted: Appears | Agrees, verdict: Verdict) -> None:
        if verdict.result is Result.FAILED and (index := self._cause(wanted, verdict)) is not None:
            hint = f"the faults of round {index + 1} were the first to meet these operations"
            evidence = [*verdict.evidence, hint] if self._ended[1:] else verdict.evidence
            verdict = replace(verdict, data={**verdict.data, ROUND: index}, evidence=evidence)
        super()._record(location, wanted, verdict)

    def _cause(self, wanted: Appears | Agrees, failure: Verdict) -> int | None:
        """Return the earlier round that a failure is a late effect of, if there is one.

        That is the first whose faults overlapped or followed all the wrong operations, and whose
        bound had not passed when the check last held. What is missing was still there then.
        """
        counts, indices = failure.data.get("violations", {}), failure.data.get("operations", ())
        if not indices or counts.get("missing") or len(indices) < sum(counts.values()):
            return None
        sent = max(self._context.history.operations[each].invoked for each in indices)
        oldest = self._last_held.get(_identity(wanted), inf) - self._bound_of(wanted)
        rounds = enumerate(self._ended)
        return next((at for at, e in rounds if e.faults_end >= sent and e.end > oldest), None)


def _identity(wanted: Appears | Agrees) -> str:
    """Return what the same check has in common in all rounds."""
    calls = (wanted.query,) if isinstance(wanted, Appears) else (wanted.first, wanted.second)
    return " on ".join([describe(wanted), *(describe(each.options.get("on")) for each in calls)])
