"""The interpreter for a run that explores failure points.

The hunt gives it a scenario whose loop sends some operations, then one operation, and then has the
plan's checks. The first iterations trace that operation, each later one is a trial, and the last
applies the whole bounds of the checks. Any violation ends the run, and the hunt judges it.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.points.point_probe import PointProbe, Subject
from planc_runtime.engine.points.point_selection import Trace, is_part_of_start, select_points
from planc_runtime.engine.points.quick_checks import QuickChecks
from planc_runtime.engine.points.trial_planning import plan_trials
from planc_runtime.engine.state.operation_log import FIRST_ID
from planc_runtime.engine.statements.run_block import Block
from planc_runtime.engine.statements.service_recovery import ServiceRecovery
from planc_runtime.errors import NotSupported
from planc_runtime.faults.capability_checks import require
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.io_steps import StepPattern, TracedSteps, WatchesSteps
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.location import caller_location
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.failure_points import Exploration, PointTrial, TrialOutcome
from planc_vocabulary.io_steps import AT_STEP

_TRACES = 3
_TRIALS_PER_CLUSTER = 60
"""The checks read the whole history, so each trial makes the next one slower."""
_ATTEMPTS = 3
"""A step may be missing once, because the cluster was still recovering from the trial before."""
_MIN_SETTLE, _MIN_PATIENCE, _RETRY_PAUSE = 0.02, 0.5, 1.0


class TrialLoop(QuickChecks):
    def __init__(self, probe: PointProbe, recovery: ServiceRecovery, *parts: Any) -> None:
        super().__init__(*parts)
        self._probe = probe
        self._recovery = recovery
        assert self._config.options.points is not None
        self._path = self._config.options.points
        self._state = Exploration.read(self._path)
        self._started = time.perf_counter()
        self._sequel: Workload | None = None
        self._idle: list[StepPattern] = []
        self._traces: list[Trace] = []
        self._trial: PointTrial | None = None
        self._is_quick = self._has_new_iteration = False
        # A small number would occur in every message, and could not mark the operation's steps.
        probe.oplog.values.following = max(probe.oplog.values.following, FIRST_ID)

    async def launch(self, parameters: Mapping[str, Any]) -> None:
        world = self._probe.topology.world
        if not isinstance(world, WatchesSteps) or AT_STEP not in world.capabilities:
            raise NotSupported(world.name, "trace the steps of nodes")
        if not self._state.assignment.is_first_start:
            return await super().launch(parameters)
        launch = partial(self._launcher.launch, self._config.declaration.clusters)
        trace, traced = await self._probe.trace_first_start(launch)
        self._traces.append(trace)
        self._note_blind_spots(traced, None)
        self._idle = [e for e in await self._probe.idle_steps() if is_part_of_start(e, e.node)]
        return self._plan()

    # --- the loop ---------------------------------------------------------------------------------

    def times(self, n: Any) -> Iterator[int]:
        if self._config.line(caller_location()).number != self._state.assignment.loop_line:
            return iter(range(int(number(n, self._context.scope()))))
        return self._iterations()

    def _iterations(self) -> Iterator[int]:
        state = self._state
        self._is_quick = True
        while not state.is_traced:
            yield 0
            if (undecided := self._undecided()) is None:
                return
            state.undecided_checks = undecided
            if len(self._traces) == _TRACES:
                self._plan()
        for iteration in range(0 if state.assignment.is_first_start else _TRIALS_PER_CLUSTER):
            is_late = time.perf_counter() - self._started > state.assignment.seconds
            trial = min(state.untried, key=lambda each: each.attempts, default=None)
            if trial is None or (is_late and iteration):
                break
            self._trial, self._is_quick = trial, not trial.is_patient
            trial.attempts += 1
            hit = len(state.batch)
            yield 0
            if (undecided := self._undecided()) is None:
                return
            if not self._judge(trial, undecided, is_reached=len(state.batch) > hit):
                break
        self._trial, self._is_quick = None, False
        if state.batch:
            yield 0
        state.is_verified = self._undecided() is not None
        state.write(self._path)

    def _undecided(self) -> dict[str, str] | None:
        """Return the iteration's inconclusive checks with their reasons, or None if one failed."""
        self._probe.check_exits()
        self._has_new_iteration = True
        if self._recorder.end_scenario is None:
            return None
        results = self._recorder.summary.expectations
        undecided = {e.text: e.measured for e in results if e.result is Result.INCONCLUSIVE}
        results.clear()
        return undecided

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
            if trial.attempts >= _ATTEMPTS or (misses >= _ATTEMPTS and not has_come):
                for each in (trial,) if has_come else siblings:
                    if each.outcome is TrialOutcome.NOT_TRIED:
                        each.outcome = TrialOutcome.NOT_REACHED
        state.write(self._path)
        return not doubts

    def _plan(self) -> None:
        state, probe = self._state, self._probe
        faults = self._supported_faults()
        names = {node.machine: name for name in faults if (node := probe.node(name))}
        selection = select_points(self._traces, self._idle, lambda host: names.get(host, host))
        state.points, state.background, state.aftermath = selection
        is_start = bool(state.assignment.recovering) or state.assignment.is_first_start
        state.trials = plan_trials(state.points, faults, is_start=is_start)
        state.is_traced, state.is_all_working = True, self._recovery.is_all_working
        state.write(self._path)

    def _supported_faults(self) -> dict[str, list[str]]:
        faults, lacking = self._state.assignment.faults, set[str]()
        for kind in sorted({kind for kinds in faults.values() for kind in kinds}):
            try:
                require(kind, self._probe.topology.world)
            except NotSupported as error:
                lacking.add(kind)
                self._state.blind_spots.append(error.message)
        return {node: [e for e in kinds if e not in lacking] for node, kinds in faults.items()}

    # --- the operation ----------------------------------------------------------------------------

    def run(
        self, *workloads: Workload, seconds: Any = None, rate: Any = None, until: Any = None
    ) -> AbstractAsyncContextManager[Block]:
        assignment, names = self._state.assignment, [each.name for each in workloads]
        if names == [assignment.sequel]:
            self._sequel = workloads[0]
        if names != [assignment.workload]:
            return self._once_recovered(
                super().run(*workloads, seconds=seconds, rate=rate, until=until)
            )
        assert self._sequel is not None
        recovering = self._probe.node(assignment.recovering) if assignment.recovering else None
        return self._explore(Subject(workloads[0], self._sequel, recovering))

    @asynccontextmanager
    async def _once_recovered(
        self, run: AbstractAsyncContextManager[Block]
    ) -> AsyncIterator[Block]:
        """A trial on its own ends with this check. Here it precedes the next iteration."""
        if self._has_new_iteration:
            self._has_new_iteration = False
            await self._recovery.check(only_proven=True)
        async with run as block:
            yield block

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

    def _note_blind_spots(self, traced: TracedSteps, node: ClusterNode | None) -> None:
        state = self._state
        spots = [str(e) for e in traced.blind_spots if node is None or e.node == node.machine]
        spots += ["the steps that did not fit into a trace"] if traced.truncated else []
        state.blind_spots = list(dict.fromkeys([*state.blind_spots, *spots]))

    @property
    def _settle(self) -> float:
        """The seconds in which the operations before have made their last steps."""
        return _MIN_SETTLE + self._state.settled_after

    # --- checks that end as soon as they hold -----------------------------------------------------

    async def wait(self, seconds: Any) -> None:
        length = number(seconds, self._context.scope())
        await super().wait(min(length, self._settle) if self._is_quick else length)

    def _is_quick_at(self, line: PlanLine) -> bool:
        return self._is_quick

    def _at_bound(self, verdict: Verdict, since: float) -> Verdict:
        """A suspected violation ends the cluster too. The hunt repeats its trial anyway."""
        return replace(verdict, result=Result.FAILED) if verdict.data.get("suspected") else verdict

    def _is_hopeless(self, line: PlanLine, verdict: Verdict) -> bool:
        return verdict.result is Result.INCONCLUSIVE and line.text in self._state.undecided_checks
