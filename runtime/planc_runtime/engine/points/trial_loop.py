"""The interpreter for a run that explores failure points.

The hunt gives it a scenario whose loop sends some operations, then one operation, and then has the
plan's checks. The first iterations trace that operation, each later one is a trial, and the last
applies the whole bounds of the checks. Any violation ends the run, and the hunt judges it.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Generator, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.engine.loads.flow_expectations import flow_checks
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.points.explorer import Explorer
from planc_runtime.engine.points.point_probe import PointProbe, Subject
from planc_runtime.engine.points.point_selection import Trace, is_part_of_start, select_points
from planc_runtime.engine.state.operation_log import FIRST_ID
from planc_runtime.engine.statements.run_block import Block
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.io_steps import StepPattern
from planc_runtime.plan.entities import Suite, Workload
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.failure_points import (
    PointTrial,
    TrialOutcome,
    doubt_about,
    restart_kind,
)
from planc_runtime.results.partial_cuts import add_partial_cuts

_TRACES = 3
_TRIALS_PER_CLUSTER = 60
"""The checks read the whole history, so each trial makes the next one slower."""
_ATTEMPTS = 3
"""A step may be missing once, because the cluster was still recovering from the trial before."""
_MIN_SETTLE, _MIN_PATIENCE, _RETRY_PAUSE = 0.02, 0.5, 1.0


class TrialLoop(Explorer):
    def __init__(self, probe: PointProbe, *parts: Any) -> None:
        super().__init__(probe, *parts)
        self._started = time.perf_counter()
        self._sequel: Workload | None = None
        self._idle: list[StepPattern] = []
        self._traces: list[Trace] = []
        self._trial: PointTrial | None = None
        self._has_new_iteration = self._is_closing = False
        # A small number would occur in every message, and could not mark the operation's steps.
        probe.oplog.values.following = max(probe.oplog.values.following, FIRST_ID)

    async def launch(self, parameters: Mapping[str, Any]) -> None:
        if not self._state.assignment.is_first_start:
            return await super().launch(parameters)
        self._require_steps()
        launch = partial(self._launcher.launch, self._config.declaration.clusters)
        trace, traced = await self._probe.trace_first_start(launch)
        self._traces.append(trace)
        self._note_blind_spots(traced, None)
        self._idle = [e for e in await self._probe.idle_steps() if is_part_of_start(e, e.node)]
        return self._plan()

    # --- the loop ---------------------------------------------------------------------------------

    def _iterations(self) -> Iterator[int]:
        state = self._state
        self._is_quick = True
        # The first iteration has no fault, so that no trial is blamed for what came before it.
        while not (state.is_traced and state.rounds):
            if (undecided := (yield from self._iteration())) is None:
                return
            state.undecided_checks = undecided
            if len(self._traces) == _TRACES:
                self._plan()
        for trial in self._trials():
            self._trial, self._is_quick = trial, not trial.is_patient
            trial.attempts += 1
            hit, earlier = len(state.batch), len(self._probe.faults.all)
            if (undecided := (yield from self._iteration())) is None:
                return
            is_fit = self._judge(trial, undecided, is_reached=len(state.batch) > hit)
            if trial.outcome is TrialOutcome.PASSED:
                self._examine_faults(trial, self._probe.faults.all[earlier:])
            state.write(self._path)
            if not is_fit:
                break
        self._trial, self._is_quick, self._is_closing = None, False, True
        state.is_verified = not state.batch or (yield from self._iteration()) is not None
        state.write(self._path)

    def _iteration(self) -> Generator[int, None, dict[str, str] | None]:
        undecided = yield from super()._iteration()
        self._has_new_iteration = True
        return undecided

    def _trials(self) -> Iterator[PointTrial]:
        """Stop before the first trial of a stock server, so that other subjects can go first."""
        state = self._state
        has_own = bool(self._traces) or any(not e.rank.is_stock for e in state.untried_in_loop)
        # A cluster that is slow to start and to age would otherwise get one trial in each turn.
        seconds = max(state.assignment.seconds, 2 * (time.perf_counter() - self._started))
        for count in range(_TRIALS_PER_CLUSTER):
            is_late = time.perf_counter() - self._started > seconds
            due = [each for each in state.untried_in_loop if not (has_own and each.rank.is_stock)]
            if not due or (is_late and count):
                return
            yield min(due, key=lambda each: each.attempts)

    def _examine_faults(self, passed: PointTrial, faults: Sequence[ActiveFault]) -> None:
        if doubt := doubt_about(each.record for each in faults):
            passed.outcome, passed.reason = TrialOutcome.INCONCLUSIVE, doubt
        else:
            changes = [e for each in faults if each.is_at_step for e in each.record.rolled_back]
            add_partial_cuts(self._state, passed, changes, self._config.seed)

    def _judge(self, trial: PointTrial, undecided: dict[str, str], *, is_reached: bool) -> bool:
        """Record the outcome of a trial, and return whether the cluster is fit for another.

        The checks read the whole history, so one that is undecided would stay so.
        """
        state = self._state
        doubts = [f"`{k}`: {v}" for k, v in undecided.items() if k not in state.undecided_checks]
        if is_reached and doubts and len(state.batch) > 1:
            # An earlier trial may be the cause, so the next cluster begins with this one.
            trial.attempts = -1
        elif is_reached:
            trial.outcome = TrialOutcome.INCONCLUSIVE if doubts else TrialOutcome.PASSED
            trial.reason = doubts[0] if doubts else ""
        else:
            siblings = [each for each in state.trials if each.point == trial.point]
            misses = sum(e.attempts for e in siblings if e.outcome is TrialOutcome.NOT_TRIED)
            has_come = any(each.outcome is TrialOutcome.PASSED for each in siblings)
            point = state.points[trial.point]
            # A compaction has fallen into one trace. The trials of the whole load can reach it.
            enough = 1 if point.is_rare and not point.verb.is_message else _ATTEMPTS
            if trial.attempts >= _ATTEMPTS or (misses >= enough and not has_come):
                for each in (trial,) if has_come else siblings:
                    if each.outcome is TrialOutcome.NOT_TRIED:
                        each.outcome = TrialOutcome.NOT_REACHED
        return not doubts

    def _plan(self) -> None:
        state = self._state
        selection = select_points(self._traces, self._idle, self._name_of)
        state.points, state.background, state.aftermath = selection
        self._plan_trials()

    # --- the operation ----------------------------------------------------------------------------

    def run(
        self,
        *workloads: Workload | Suite,
        seconds: Any = None,
        rate: Any = None,
        until: Any = None,
        xfail: str = "",
    ) -> AbstractAsyncContextManager[Block]:
        assignment, names = self._state.assignment, [each.name for each in workloads]
        clients = [each for each in workloads if isinstance(each, Workload)]
        if names == [assignment.sequel] and clients:
            self._sequel = clients[0]
        if names != [assignment.workload]:
            return self._once_recovered(
                super().run(*workloads, seconds=seconds, rate=rate, until=until), clients
            )
        assert self._sequel is not None
        recovering = self._probe.node(assignment.recovering) if assignment.recovering else None
        outage = restart_kind(assignment.faults.get(assignment.recovering, ()))
        return self._explore(Subject(clients[0], self._sequel, recovering, outage))

    @asynccontextmanager
    async def _once_recovered(
        self, run: AbstractAsyncContextManager[Block], workloads: Sequence[Workload]
    ) -> AsyncIterator[Block]:
        """A trial on its own ends with this check. Here it precedes the next iteration."""
        if self._has_new_iteration:
            self._has_new_iteration = False
            # The plan's load would overwrite the old data, and its compactions undo a bad repair.
            ignored = frozenset(self._state.assignment.load)
            await self._recovery.check_now(only_proven=True, ignored=ignored)
        async with run as block:
            yield block
        if any(any(flow_checks(each)) for each in workloads):
            await self._recovery.flows.check()

    @asynccontextmanager
    async def _explore(self, subject: Subject) -> AsyncIterator[Block]:
        yield Block(self._context)
        state, trial = self._state, self._trial
        if not state.is_traced and not self._traces:
            await self._learn_idle_steps(subject)
        elif subject.recovering:
            await self._probe.send(subject.operation)
        if not state.is_traced:
            await self._trace(subject)
        elif trial is not None:
            await asyncio.sleep(self._settle + _RETRY_PAUSE * max(0, trial.attempts - 1))
            point, patience = state.points[trial.point], _MIN_PATIENCE + 3 * state.aftermath
            async with self._probe.reaching(subject, point, trial, patience) as is_reached:
                if is_reached:
                    state.batch.append(next(i for i, e in enumerate(state.trials) if e is trial))
                    state.write(self._path)
        elif self._is_closing and state.assignment.restarts:
            await self._restart_again()

    async def _restart_again(self) -> None:
        """Do for each node's last trial what the next trial has done for the others.

        A bad repair often shows only after more writes and another restart.
        """
        state = self._state
        await asyncio.sleep(self._settle)
        hit = {state.trials[e].target for e in state.batch if state.trials[e].kind != "cut"}
        for name in sorted(hit & {e.node for e in state.points if not e.verb.is_message}):
            if node := self._probe.node(name):
                await self._probe.restart(restart_kind(state.assignment.faults[name]), node)

    async def _learn_idle_steps(self, subject: Subject) -> None:
        self._idle = await self._probe.idle_steps()
        if node := subject.recovering:
            trace, _ = await self._probe.trace(replace(subject, recovering=None), self._idle, None)
            self._state.settling = select_points([trace], self._idle, str).aftermath
            self._idle = [each for each in self._idle if is_part_of_start(each, node.machine)]

    async def _trace(self, subject: Subject) -> None:
        state, traces, node = self._state, self._traces, subject.recovering
        await asyncio.sleep(self._settle)
        trace, traced = await self._probe.trace(subject, self._idle, traces[0] if traces else None)
        traces.append(trace)
        if node is None:
            state.settling = select_points(traces, self._idle, str).aftermath
        self._note_blind_spots(traced, node)

    @property
    def _settle(self) -> float:
        """The seconds in which the operations before have made their last steps."""
        return _MIN_SETTLE + self._state.settled_after

    # --- checks that end as soon as they hold -----------------------------------------------------

    async def wait(self, seconds: Any) -> None:
        length = number(seconds, self._context.scope())
        if self._is_quick and length > self._settle:
            length = self._settle
            self._note_haste()
        await super().wait(length)

    def _note_haste(self) -> None:
        self._state.was_hasty = True
        self._state.write(self._path)

    def _is_over(self, since: float, deadline: float) -> bool:
        """A suspected violation ends the cluster too. The hunt repeats its trial anyway."""
        return self._context.now() >= deadline

    def _on_last_verdict(self, verdict: Verdict, since: float) -> None:
        overload = self._cross_service_checks.extender.overload
        if verdict.result is Result.FAILED and overload.explain_delay(since):
            self._note_haste()

    def _is_hopeless(self, line: PlanLine, verdict: Verdict) -> bool:
        return verdict.result is Result.INCONCLUSIVE and line.text in self._state.undecided_checks
