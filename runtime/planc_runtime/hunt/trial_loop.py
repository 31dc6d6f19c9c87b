"""The interpreter for a run that explores failure points.

The hunt gives it a scenario whose loop sends some operations, then one operation, and then has the
plan's checks. The first iterations trace that operation, each later one is a trial, and the last
applies the whole bounds of the checks. Any violation ends the run, and the hunt judges it.
"""

import asyncio
import time
from collections.abc import AsyncIterator, Generator, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, contextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.engine.judge.exits import LOOP
from planc_runtime.engine.loads.flow_expectations import flow_checks
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.state.operation_log import FIRST_ID
from planc_runtime.engine.statements.interpreter import NODES_START
from planc_runtime.engine.statements.run_block import Block
from planc_runtime.errors import StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.hunt.explorer import Explorer
from planc_runtime.hunt.point_probe import Activity, PointProbe
from planc_runtime.hunt.point_selection import (
    Trace,
    has_late_messages,
    is_part_of_start,
    select_points,
)
from planc_runtime.hunt.quick_checks import HeldCheck, may_fail_later
from planc_runtime.interfaces.io_steps import StepPattern
from planc_runtime.plan.declarations.entities import Suite, Workload
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.failure_points import (
    TRIALS_PER_CLUSTER,
    PointTrial,
    TrialOutcome,
    Undecided,
    doubt_about,
    restart_kind,
)
from planc_runtime.results.partial_cuts import add_partial_cuts
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.trial_steps import needs_second_restart, steps_of
from planc_vocabulary.result_kinds import ResultKind

_TRACES = 3
_MIN_SETTLE, _MIN_STEP_TIMEOUT, _RETRY_PAUSE = 0.02, 0.5, 1.0


class TrialLoop(Explorer):
    def __init__(self, probe: PointProbe, *parts: Any) -> None:
        super().__init__(probe, *parts)
        self._started = time.perf_counter()
        self._follow_up: Workload | None = None
        self._idle: list[StepPattern] = []
        self._knows_slow_heartbeats = False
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
            state.undecided_checks = {each.text: each.measured for each in undecided}
            if len(self._traces) == _TRACES:
                self._plan()
        for trial in self._trials():
            self._trial, self._is_quick = trial, not trial.has_full_waits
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

    def _iteration(self) -> Generator[int, None, list[ExpectationSummary] | None]:
        undecided = yield from super()._iteration()
        self._has_new_iteration = True
        return undecided

    def _trials(self) -> Iterator[PointTrial]:
        state = self._state
        # A cluster that is slow to start and to age would otherwise get one trial in each turn.
        seconds = max(state.assignment.seconds, 2 * (time.perf_counter() - self._started))
        queue = [state.trials[index] for index in state.queue]
        for count in range(TRIALS_PER_CLUSTER):
            is_late = time.perf_counter() - self._started > seconds
            due = [each for each in queue if each.outcome is TrialOutcome.NOT_TRIED]
            if not due or (is_late and count):
                return
            yield min(due, key=lambda each: each.misses)

    def _examine_faults(self, passed: PointTrial, faults: Sequence[ActiveFault]) -> None:
        if doubt := doubt_about(each.record for each in faults):
            passed.record_undecided(Undecided.UNPROVEN_FAULT, doubt)
        else:
            changes = [*each.record.rolled_back for each in faults if each.is_at_step]
            add_partial_cuts(self._state, passed, changes, self._config.seed)

    def _judge(
        self, trial: PointTrial, undecided: Sequence[ExpectationSummary], *, is_reached: bool
    ) -> bool:
        """Record the outcome of a trial, and return whether the cluster is fit for another.

        The checks read the whole history, so one that is undecided would stay so.
        """
        state = self._state
        doubts = [each for each in undecided if each.text not in state.undecided_checks]
        if not is_reached:
            state.record_miss(trial)
        elif not doubts:
            trial.outcome = TrialOutcome.PASSED
        elif len(state.batch) > 1:
            # An earlier trial may be the cause, so the next cluster begins with this one.
            trial.needs_new_cluster = True
        else:
            is_busy = any(each.kind is ResultKind.OVERLOAD for each in doubts)
            why = Undecided.BUSY_HOST if is_busy else Undecided.UNDECIDED_CHECK
            trial.record_undecided(why, f"`{doubts[0].text}`: {doubts[0].measured}")
        return not doubts

    def _plan(self) -> None:
        state = self._state
        selection = select_points(self._traces, self._idle, self._name_of)
        state.points, state.background, state.last_step_delay = selection
        self._plan_trials()
        if not state.assignment.only_traces:
            state.queue = [state.index_of(each) for each in state.untried if _follows_trace(each)]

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
        if names == [assignment.follow_up] and clients:
            self._follow_up = clients[0]
        if names != [assignment.workload]:
            return self._once_recovered(
                super().run(*workloads, seconds=seconds, rate=rate, until=until), clients
            )
        assert self._follow_up is not None
        recovering = self._probe.node(assignment.recovering) if assignment.recovering else None
        outage = restart_kind(assignment.faults.get(assignment.recovering, ()))
        return self._explore(Activity(clients[0], self._follow_up, recovering, outage))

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
            await self._recovery.check_flows()

    @asynccontextmanager
    async def _explore(self, activity: Activity) -> AsyncIterator[Block]:
        yield Block(self._context)
        state, trial = self._state, self._trial
        if not state.is_traced and not self._traces:
            await self._learn_idle_steps(activity)
        elif activity.recovering:
            await self._probe.send(activity.operation)
        if not state.is_traced:
            await self._trace(activity)
        elif trial is not None:
            await self._try(trial, activity)
        elif self._is_closing and state.assignment.restarts:
            await self._restart_again()

    async def _try(self, trial: PointTrial, activity: Activity) -> None:
        state = self._state

        def on_reached() -> None:
            state.batch.append(state.index_of(trial))
            state.write(self._path)

        await asyncio.sleep(self._settle + _RETRY_PAUSE * trial.misses)
        point, timeout = state.points[trial.point], _MIN_STEP_TIMEOUT + 3 * state.last_step_delay
        steps = steps_of(trial, point, state.assignment)
        with self._reporting_crash_loop(trial.target):
            await self._probe.perform(steps, activity, point, trial, timeout, on_reached)

    @contextmanager
    def _reporting_crash_loop(self, target: str) -> Iterator[None]:
        """A node that is slow to get ready is only a suspicion. One that keeps exiting is proof.

        Only the target counts, because other nodes may exit for as long as it is slow.
        """
        try:
            yield
        except StepFailed as error:
            node = self._probe.node(target)
            exits = node.restarts.attempts + 1 if node and node.restarting else 0
            if self._state.batch and exits >= LOOP:
                # The node has had its whole deadline, whichever waits were shortened before.
                self._state.has_shortened_wait = False
                self._state.write(self._path)
                verdict = Verdict(Result.FAILED, error.message)
                self._recorder.record_expectation(None, NODES_START, verdict, Concern.LIVENESS)
            raise

    async def _restart_again(self) -> None:
        """Give each node's last trial the second restart, which the next gave to the others."""
        state = self._state
        await asyncio.sleep(self._settle)
        hit = {state.trials[e].target for e in state.batch if needs_second_restart(state.trials[e])}
        for name in sorted(hit & {e.node for e in state.points if not e.verb.is_message}):
            if node := self._probe.node(name):
                with self._reporting_crash_loop(name):
                    await self._probe.restart(restart_kind(state.assignment.faults[name]), node)

    async def _learn_idle_steps(self, activity: Activity) -> None:
        self._idle = await self._probe.idle_steps()
        if node := activity.recovering:
            trace, _ = await self._probe.trace(replace(activity, recovering=None), self._idle, None)
            await self._exclude_slow_heartbeats(trace)
            self._state.settling = select_points([trace], self._idle, str).last_step_delay
            self._idle = [each for each in self._idle if is_part_of_start(each, node.machine)]

    async def _trace(self, activity: Activity) -> None:
        state, traces, node = self._state, self._traces, activity.recovering
        await asyncio.sleep(self._settle)
        trace, traced = await self._probe.trace(activity, self._idle, traces[0] if traces else None)
        traces.append(trace)
        if node is None:
            await self._exclude_slow_heartbeats(trace)
            state.settling = select_points(traces, self._idle, str).last_step_delay
        self._note_blind_spots(traced, node)

    async def _exclude_slow_heartbeats(self, trace: Trace) -> None:
        """Watch the idle cluster for longer, once, if late messages may be those of a timer.

        Every trial would otherwise wait for them. In a simulation, such waits cost nothing.
        """
        is_due = self._probe.topology.world.real_time and not self._knows_slow_heartbeats
        if is_due and has_late_messages(trace, self._idle):
            self._knows_slow_heartbeats = True
            self._idle = [*dict.fromkeys([*self._idle, *await self._probe.slow_heartbeats()])]

    @property
    def _settle(self) -> float:
        """The seconds in which the operations before have made their last steps."""
        return _MIN_SETTLE + self._state.settled_after

    # --- checks that end as soon as they hold -----------------------------------------------------

    async def wait(self, seconds: Any) -> None:
        length = number(seconds, self._context.scope())
        if self._is_quick and length > self._settle:
            length = self._settle
            self._note_shortened_wait()
        await super().wait(length)

    def _note_shortened_wait(self) -> None:
        self._state.has_shortened_wait = True
        self._state.write(self._path)

    def _leave_to_later_checks(self, check: HeldCheck) -> None:
        if may_fail_later(check.expectation) and not self._state.has_open_checks:
            self._state.has_open_checks = True
            self._state.write(self._path)

    def _is_over(self, since: float, deadline: float) -> bool:
        """A suspected violation ends the cluster too. The hunt repeats its trial anyway."""
        return self._context.now() >= deadline

    def _on_last_verdict(self, verdict: Verdict, since: float) -> None:
        overload = self._cross_service_checks.extender.overload
        if verdict.result is Result.FAILED and overload.explain_delay(since):
            self._note_shortened_wait()

    def _is_hopeless(self, line: PlanLine, verdict: Verdict) -> bool:
        return verdict.result is Result.INCONCLUSIVE and line.text in self._state.undecided_checks


def _follows_trace(trial: PointTrial) -> bool:
    """The cluster of a trace is aged already, so it gets the first tolerated faults of each point.

    Unclaimed faults never share a cluster with those, and stock servers wait for other subjects.
    """
    return trial.is_claimed and trial.rank.turn < 2 and not (trial.is_alone or trial.rank.is_stock)
