"""Construction of the components that execute steps, faults, blocks and searches."""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from planc_runtime.engine.inputs.workload_values import WorkloadValues
from planc_runtime.engine.recovery.circumstances import Circumstances
from planc_runtime.engine.recovery.commands import CommandRecovery
from planc_runtime.engine.recovery.healing import Healings
from planc_runtime.engine.startup.cluster_launcher import ClusterLauncher
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.failed_systems import earlier_failure
from planc_runtime.engine.statements.abort_monitor import AbortMonitor
from planc_runtime.engine.statements.control_flow import ControlFlow
from planc_runtime.engine.statements.known_symptoms import KnownSymptoms
from planc_runtime.engine.statements.late_effects import LateEffects
from planc_runtime.engine.statements.missed_deadlines import MissedDeadlines
from planc_runtime.engine.statements.run_block import BlockRunner
from planc_runtime.engine.statements.search_loop_factory import Searches
from planc_runtime.engine.statements.starting_nodes import StartingNodes
from planc_runtime.engine.statements.step_runner import StepRunner
from planc_runtime.engine.statements.value_evaluator import ValueEvaluator
from planc_runtime.engine.summary.load_errors import count_turned_away
from planc_runtime.engine.upgrades.upgrader import Upgrader
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.evidence import Evidence
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.startup import build_launcher, build_startup
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.faults.injector import FaultInjector
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.plan.statements.variables import CHOICES
from planc_runtime.plan.values.scope import RECENT_INDEXES
lazy from planc_runtime.engine.recovery.comparison_run import FaultlessInjector
lazy from planc_runtime.engine.statements.backlog_drain import BacklogDrain
lazy from planc_runtime.engine.statements.first_success import withhold_fault
lazy from planc_runtime.engine.statements.running_system_guard import RunningSystemGuard
lazy from planc_runtime.engine.statements.set_up_diagnosis import SetUpDiagnosis
lazy from planc_runtime.interfaces.suites import RunsSuite
lazy from planc_runtime.plan.declarations.entities import Suite
lazy from planc_runtime.suites.factory import open_suite


@dataclass(frozen=True, slots=True)
class Statements:
    missed_deadlines: MissedDeadlines
    steps: StepRunner
    flow: ControlFlow
    injectors: Callable[..., FaultInjector]
    launcher: ClusterLauncher
    waiter: StartWaiter
    upgrader: Upgrader
    blocks: BlockRunner
    searches: Searches
    aborts: AbortMonitor
    commands: CommandRecovery


def build_statements(
    run: RunState, monitoring: Monitoring, requests: Requests, evidence: Evidence, checks: Checks
) -> Statements:
    config, context, recorder = run.config, run.context, run.recorder
    oplog, phases, faults, conditions = run.oplog, run.phases, run.faults, checks.conditions
    symptoms = KnownSymptoms(config, recorder, lambda: count_turned_away(oplog, phases, faults))
    missed_deadlines = MissedDeadlines(config, conditions, faults, symptoms)
    late_effects = LateEffects(conditions, faults, phases, run.time_limit)
    faults.before_disturbance = late_effects.note_fault
    startup = build_startup(run, monitoring, requests)
    starting = StartingNodes(
        startup.waiter, requests.executor.default_cluster, faults, phases, recorder
    )
    steps = StepRunner(
        context,
        recorder,
        oplog,
        phases,
        faults,
        requests.controls,
        requests.fanout,
        requests.executor,
        conditions,
        checks.builder,
        missed_deadlines,
        checks.leaks,
        late_effects,
        evidence.proof,
        partial(_set_up_diagnosis, run),
        checks.claims,
        starting,
    )
    aborts = AbortMonitor(context, recorder, oplog, faults, conditions, checks.measures)
    guard = _guard(run, checks, aborts) if recorder.notes.is_running_system else None
    taker = ValueEvaluator(context, recorder.pending, starting)
    CHOICES.set({})
    RECENT_INDEXES.clear()
    flow = ControlFlow(config, context, recorder, conditions, steps, aborts, taker)
    injectors = _injectors(run, monitoring, requests, evidence, guard, flow, startup.upgrader)
    launcher = build_launcher(run, monitoring, requests, startup, injectors)
    values = WorkloadValues(config, run.world, context, phases, monitoring.user_code)
    circumstances = Circumstances(config, recorder, oplog, phases, Healings(run.topology, faults))
    commands = CommandRecovery(recorder, circumstances, run.retries, startup.waiter.wait_ready)
    blocks = BlockRunner(
        config,
        context,
        recorder,
        oplog,
        phases,
        faults,
        conditions,
        flow,
        injectors,
        evidence.load_runner,
        evidence.proof,
        values,
        startup.upgrader,
        partial(_open_suite, run, requests),
        commands.after_block,
        monitoring.scraper.catch_up,
        monitoring.lookups,
    )
    backlog = partial(_backlog_drain, run, blocks)
    searches = Searches(
        config,
        run.world,
        context,
        recorder,
        phases,
        monitoring.user_code,
        checks.claims,
        backlog,
        steps.thresholds,
    )
    return Statements(
        missed_deadlines,
        steps,
        flow,
        injectors,
        launcher,
        startup.waiter,
        startup.upgrader,
        blocks,
        searches,
        aborts,
        commands,
    )


def _backlog_drain(run: RunState, blocks: BlockRunner) -> BacklogDrain:
    return BacklogDrain(run.topology, run.context, run.oplog, run.phases, blocks, run.config.added)


def _set_up_diagnosis(run: RunState) -> SetUpDiagnosis:
    return SetUpDiagnosis(run.config, run.topology, run.oplog, run.phases, run.faults)


def _guard(run: RunState, checks: Checks, aborts: AbortMonitor) -> RunningSystemGuard:
    wait_for_load = None
    if isinstance(run.world, InjectsThroughHooks):
        # The first fault depends on the responses that a load has received so far.
        run.oplog.is_watched |= bool(run.config.declaration.facts.faults)
        wait_for_load = partial(withhold_fault, run.oplog.history, run.phases, run.faults)
    earlier = partial(earlier_failure, run.config, run.recorder.notes.systems)
    guard = RunningSystemGuard(run.recorder, run.faults, aborts, wait_for_load, earlier)
    run.recorder.on_failure = guard.note_failure
    run.faults.admitting = guard.admitting
    checks.conditions.on_monitor.append(guard.note_invariant)
    return guard


def _injectors(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    evidence: Evidence,
    guard: RunningSystemGuard | None,
    flow: ControlFlow,
    upgrader: Upgrader,
) -> Callable[..., FaultInjector]:
    injector = FaultInjector
    if run.config.comparison_of:
        injector = FaultlessInjector
    return partial(
        injector,
        run.topology,
        run.context,
        run.recorder.pending,
        run.faults,
        Counter[str](),
        flow,
        requests.controls.fault_injected,
        upgrader,
        flow.steps.starting,
        before_fault=[e.before_fault for e in (guard, evidence.proof, monitoring.scraper) if e],
        approach=evidence.load_policy.approach,
    )


async def _open_suite(run: RunState, requests: Requests, suite: Suite) -> RunsSuite:
    return await open_suite(
        suite,
        run.config,
        run.topology,
        run.context,
        run.recorder,
        run.faults,
        run.overload,
        requests.controls,
    )
