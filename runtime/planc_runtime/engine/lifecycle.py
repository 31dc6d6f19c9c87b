"""Driver of a scenario's phases: set up, run, heal faults, check, store results and tear down.

However a scenario ends, its faults are healed, its resources are closed and its results are stored.
"""

import asyncio
import traceback
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_host.held_stops import holding_stops
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.explain.idle_clusters import describe_idle_clusters
from planc_runtime.engine.explain.reach import Reach
from planc_runtime.engine.monitor.monitors import Monitors
from planc_runtime.engine.monitor.restart_supervisor import RestartSupervisor
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.state.client_sessions import session_links
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.time_limit import TIMEOUT, TimeLimit
from planc_runtime.engine.statements.abort_monitor import AbortMonitor
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.statements.missed_deadlines import MissedDeadlines
from planc_runtime.engine.summary.outcome import ScenarioOutcome
from planc_runtime.engine.summary.recorded_tokens import recorded_tokens
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import (
    Aborted,
    Inconclusive,
    KnownSymptom,
    OutOfTime,
    Overloaded,
    PlancError,
    StepFailed,
    UnusableSuite,
    UserCodeFailed,
)
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.faults.capability_checks import fault_kinds_in, needed_by, require, require_hook
from planc_runtime.faults.uninterruptible import GRACE, POD_GRACE, PROTECTION, Protection
from planc_runtime.history.session_links import write_links
from planc_runtime.interfaces.external_nodes import HandsBack
from planc_runtime.interfaces.targets import ManagesPods
from planc_runtime.plan.scenario import bound
from planc_runtime.plan.statements.variables import begin_case
from planc_runtime.plan.values import evaluation_meter, patterns
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.summary import ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, is_judged
lazy from planc_runtime.backend_support import interruptible_loop
lazy from planc_runtime.engine.explain.hang_traces import describe_hangs
lazy from planc_runtime.engine.explain.hanging_nodes import hanging_nodes
lazy from planc_runtime.engine.startup.environment_advice import environment_advice
lazy from planc_runtime.engine.startup.project_remarks import add_remarks
lazy from planc_runtime.engine.summary.early_endings import is_scenario_error, record_error
lazy from planc_runtime.engine.watches.hand_back_check import check_hand_back

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.evidence.replica_survey import ReplicaSurvey
    from planc_runtime.engine.mocks.server import MockServers
    from planc_runtime.engine.watches.crash_loops import CrashLoops


@dataclass(frozen=True, slots=True)
class Lifecycle:
    """The phases of one scenario run, in order."""

    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    recorder: Recorder
    oplog: OperationLog
    faults: ActiveFaults
    time_limit: TimeLimit
    overload: OverloadMonitor
    user_code: UserCode
    monitors: Monitors
    controls: ControlHooks
    outcome: ScenarioOutcome
    mocks: MockServers | None
    interpreter: Interpreter
    supervisor: RestartSupervisor
    crash_loops: Callable[[], CrashLoops]
    aborts: AbortMonitor
    missed_deadlines: MissedDeadlines
    recovery: Recovery
    reach: Reach
    replica_survey: Callable[[], ReplicaSurvey]
    hold: Callable[[Mapping[str, Any]], Awaitable[None]] | None = None
    """Keeps the cluster up after the verdict."""

    async def run(self, parameters: Mapping[str, Any]) -> None:
        now = asyncio.get_running_loop().time
        remaining = partial(self.time_limit.left_for_patterns, now)
        meter = evaluation_meter.limited(remaining, lambda: interruptible_loop.is_interrupted())
        with patterns.limited(remaining), meter:
            await self._run(parameters)

    async def _run(self, parameters: Mapping[str, Any]) -> None:
        completed = False
        PROTECTION.set(Protection(self._protected_seconds, self._record_abandoned))
        try:
            await self._set_up(parameters)
            with self.overload.reporting_cpu_wait(self.config.options.on_cpu_wait):
                await self._drive(parameters)
            completed = True
        except BaseException as error:
            record_error(self.recorder.summary, self.recorder.notes, error, self.config.declaration)
            if self.recorder.summary.verdict is ScenarioVerdict.FAILED:
                self.recorder.announce_failures()
                self.recorder.debug_error(error)
            if not is_scenario_error(error):
                raise
        finally:
            try:
                try:
                    self.outcome.phases.body_end = self.context.now()
                    has_loads = bool(self.outcome.phases.workloads)
                    self.recorder.notes.ended_before_load = not (completed or has_loads)
                    await self._heal(completed=completed)
                    await self._check(completed=completed)
                    self._mention_project_files()
                finally:
                    with holding_stops():
                        self._store()
                has_failed = self.recorder.summary.verdict is ScenarioVerdict.FAILED
                if completed and has_failed and await self.missed_deadlines.finish():
                    self.outcome.summarize()
                if self.hold is not None:
                    await self.hold(parameters)
            finally:
                self.missed_deadlines.close()
                try:
                    await self._clean_up()
                finally:
                    self.config.show_phase(Phase.STOP)
                    await self._tear_down()
                    self.outcome.summarize()
                    self.recorder.close()

    def _protected_seconds(self) -> float:
        grace = POD_GRACE if isinstance(self.topology.world, ManagesPods) else GRACE
        return self.time_limit.remaining() + grace

    def _record_abandoned(self, error: PlancError) -> None:
        summary = self.recorder.summary
        if is_judged(summary) and summary.verdict not in AS_EXPECTED:
            self.recorder.remark(error.message)
        record_error(summary, self.recorder.notes, error, self.config.declaration)

    async def _set_up(self, parameters: Mapping[str, Any]) -> None:
        begin_case(parameters.get(name) for name in self.config.declaration.columns)
        """Start the mocks and then all clusters, unless the backend lacks a required fault."""
        self.recorder.emit(
            "scenario", phase="setup", title=self.recorder.summary.title, seed=self.config.seed
        )
        for kind in fault_kinds_in(self.config.declaration):
            with needed_by(kind):
                require(kind, self.topology.world)
                require_hook(kind, self.topology.world, self.config.declaration)
        limit = self.config.declaration.timeout
        seconds = TIMEOUT if limit is None else number(limit, self.context.scope())
        self.time_limit.seconds = seconds * self.config.options.stretch
        self.time_limit.is_default = limit is None
        if self.mocks is not None:
            await self.mocks.open()
        self.monitors.watch_host()
        await self.interpreter.launch(parameters)
        self.monitors.start(self.topology.nodes())

    async def _drive(self, parameters: Mapping[str, Any]) -> None:
        """Execute the scenario body, and cancel it when its timeout expires."""
        self.recorder.emit("scenario", phase="drive")
        self.config.show_phase(Phase.STEP)
        # Without nodes there is no default timeout, because a simulation detects deadlocks.
        is_limited = not self.time_limit.is_default or self.topology.nodes()
        seconds = self.time_limit.seconds if is_limited else None
        began = self.outcome.phases.ready_at = self.context.now()
        try:
            async with asyncio.timeout(seconds) as time_limit, self.aborts.guarding():
                self.time_limit.timeout = time_limit
                await self._run_body(parameters)
                patterns.require_none_stopped()
                if self.time_limit.is_overrun():
                    raise TimeoutError
        except TimeoutError as expired:
            patterns.require_none_stopped()
            if not self.time_limit.is_overrun():
                raise
            overdue = await self.user_code.describe_overdue_call()
            allowed = self.time_limit.seconds + self.time_limit.declared
            timeout_error: PlancError = OutOfTime(allowed, overdue)
            if delay := self.overload.explain_delay(began):
                timeout_error = Overloaded(f"inconclusive: {timeout_error.message}, but {delay}")
            raise timeout_error.with_traceback(expired.__traceback__) from expired
        finally:
            self.time_limit.end_body()

    async def _run_body(self, parameters: Mapping[str, Any]) -> None:
        """Execute the body until it returns, or until `Recorder.check_failed` ends it."""
        declaration, early_end = self.config.declaration, asyncio.timeout(None)
        try:
            async with early_end:
                self.recorder.end_scenario = lambda: early_end.reschedule(0)
                await self._run_statements(parameters)
                self.interpreter.finish_body(completed=True)
        except TimeoutError:
            if not early_end.expired():
                raise
        except AssertionError as error:
            *_, (frame, _line) = traceback.walk_tb(error.__traceback__)
            if frame.f_globals is not declaration.body.__globals__:
                raise
            # An `assert` in an ejected test is a check of its author, and no bug in planc.
            failed = StepFailed(str(error) or "an assertion failed")
            failed.is_check = True
            raise failed.with_traceback(error.__traceback__) from None
        finally:
            self.recorder.end_scenario = None

    async def _run_statements(self, parameters: Mapping[str, Any]) -> None:
        try:
            await self._run_and_settle(parameters)
        except (StepFailed, Inconclusive) as error:
            explained = Aborted | KnownSymptom | Overloaded | UnusableSuite | UserCodeFailed
            if not isinstance(error, explained):
                await self.interpreter.explain_failed_step()
            raise
        await self.interpreter.end_body()

    async def _run_and_settle(self, parameters: Mapping[str, Any]) -> None:
        """A step that fails must not keep the lines above it from their results."""
        declaration = self.config.declaration
        try:
            await declaration.body(self.interpreter, **bound(declaration, parameters))
        except PlancError, AssertionError:
            await self.interpreter.settle()
            raise

    async def _heal(self, *, completed: bool) -> None:
        """Heal all faults that are still active."""
        self.recorder.emit("scenario", phase="heal")
        self.config.show_phase(Phase.CHECK, "the checks after the last statement")
        try:
            await self.recovery.check_before_heal(completed=completed)
        finally:
            await self.faults.heal_all()

    async def _check(self, *, completed: bool) -> None:
        """Check what remains and determine the verdict. `completed` is False after an error."""
        self.recorder.emit("scenario", phase="check")
        if not completed:
            self.interpreter.finish_body(completed=False)
        await self.interpreter.check_invariants()
        restarted = []
        if completed and not self.recorder.has_ended_early:
            restarted = await self.recovery.check_at_end()
            self.reach.record(self.recovery.restarted_nodes.counts())
        if any(each.service.restart.when != "no" for each in self.topology.nodes()):
            await self.crash_loops().check()
        if isinstance(world := self.topology.world, HandsBack):
            await check_hand_back(world, self.config.declaration, self.recorder, self.faults)
        if completed:
            await self.recovery.commands.verify_passes()
            if self.recorder.has_failed:
                await self.replica_survey().ask_replicas()
        self.outcome.conclude(restarted)
        if self.recorder.summary.verdict is ScenarioVerdict.FAILED:
            self.recorder.announce_failures()
        with writing(self.config.folder):
            await self.controls.finish()
        because = self.recorder.summary.because
        self.recorder.emit(
            "scenario", phase="done", verdict=self.recorder.summary.verdict.value, because=because
        )

    def _mention_project_files(self) -> None:
        if traits_of(self.topology.world.name).local_programs:
            add_remarks(self.recorder, self.topology, self.config)
        summary, names = self.recorder.summary, self.config.declaration.body.__globals__
        if is_judged(summary):
            has_passed = summary.verdict in AS_EXPECTED
            clusters = self.topology.clusters
            self.recorder.remark(*describe_idle_clusters(names, clusters, has_passed=has_passed))
        if not summary.is_unavailable and summary.verdict in (
            ScenarioVerdict.ERROR,
            ScenarioVerdict.FAILED,
            ScenarioVerdict.INCONCLUSIVE,
        ):
            advice = environment_advice(self.topology.nodes(), self.config.root)
            self.recorder.accounts.context.extend(advice)

    def _store(self) -> None:
        """Write the history and the monitors' data. The event log is written continuously."""
        operations = self.oplog.with_clients(self.outcome.phases.workloads)
        SECRETS.add_issued(recorded_tokens(operations, self.outcome.clients))
        self.outcome.fill_in()
        summary, verdict_only = self.recorder.summary, self.config.options.verdict_only
        if verdict_only and summary.verdict is ScenarioVerdict.PASSED:
            return
        path = self.config.folder / "history.jsonl"
        with writing(path):
            self.oplog.history.write_jsonl(path)
            links = session_links(self.oplog.history, self.outcome.phases.workloads)
            write_links(links, self.config.folder)
        if self.recorder.has_failed:
            self.replica_survey().store(self.config.folder)
        if not verdict_only:
            self.monitors.store(self.topology.nodes(), summary)

    async def _clean_up(self) -> None:
        """Run `after scenario`. It follows the checks, which need the data that it removes."""
        is_stated = self.config.declaration.timeout is not None
        await self.interpreter.clean_up.run(self.time_limit.seconds if is_stated else 0.0)

    async def _tear_down(self) -> None:
        """Close what the engine opened. The backend stops the nodes and closes the world."""
        await self.supervisor.close(self.topology.nodes())
        await self.interpreter.close()
        await self.monitors.close()
        try:
            # Nothing watches for exits any more, and a node that waits for a mock still does.
            await self._take_stack_traces()
        finally:
            if self.mocks is not None:
                await self.mocks.close()
            await self.user_code.close()

    async def _take_stack_traces(self) -> None:
        """Show where the nodes hang that were silent, or that did not get ready after a restart."""
        summary = self.recorder.summary
        is_unread = (
            self.config.options.verdict_only or self.recorder.notes.ending is Ending.INTERRUPTED
        )
        if is_unread or summary.verdict in AS_EXPECTED or not self.topology.world.real_time:
            return
        if hung := hanging_nodes(self.topology.nodes(), summary, self.oplog.history.operations):
            self.recorder.description.stacks = await describe_hangs(hung, self.config)
