"""The composition root, which constructs the components of one scenario run in dependency order.

Each component receives the components that it uses, and none receives a container of all of them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from functools import partial
from random import SystemRandom
from typing import TYPE_CHECKING

from planc_runtime.controls.controller import Controller
from planc_runtime.engine.calls.caller_hosts import CallerHosts
from planc_runtime.engine.calls.default_cluster import DefaultCluster
from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.calls.fanout import Fanout
from planc_runtime.engine.calls.outcome_capture import ending_of
from planc_runtime.engine.calls.replica_finder import ReplicaFinder
from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.clients.follow_up import FollowUp
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys
from planc_runtime.engine.clients.second_logins import SecondLogins
from planc_runtime.engine.controls_adapter import ControlledRun
from planc_runtime.engine.evidence.convergence_retries import Convergence
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.evidence.queue_drain import QueueDrain
from planc_runtime.engine.inputs.workload_values import WorkloadValues
from planc_runtime.engine.lifecycle import Lifecycle
from planc_runtime.engine.loads.key_reservation_policy import ReservedKeys
from planc_runtime.engine.loads.policy import LoadPolicy
from planc_runtime.engine.loads.recoveries import RecoveryWatcher
from planc_runtime.engine.loads.runner import LoadRunner
from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.monitors import Monitors
from planc_runtime.engine.monitor.node_value_readers import ValueReaders
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.monitor.restart_supervisor import RestartSupervisor
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.node import ClusterNode, NodeListener
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.probes.hook_runner import HookRunner
from planc_runtime.engine.probes.node_commands import NodeCommands
from planc_runtime.engine.probes.readiness import Readiness
from planc_runtime.engine.probes.status import StatusProbe
from planc_runtime.engine.replay_command import simulator_version
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.cluster_initializer import ClusterStarter
from planc_runtime.engine.startup.cluster_launcher import ClusterLauncher
from planc_runtime.engine.startup.earlier_data_reader import EarlierDataReader
from planc_runtime.engine.startup.group_names import GroupNames
from planc_runtime.engine.startup.image_preparation import progress_reporter
from planc_runtime.engine.startup.launch_settings import LaunchBuilder
from planc_runtime.engine.startup.mock_server import MockServers
from planc_runtime.engine.startup.node_placement import NodePlacer
from planc_runtime.engine.startup.node_starter import NodeStarter
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.cluster_view import ClusterView
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.engine.state.operation_log import FIRST_ID, SHARED_VALUES, OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.state.version_switches import is_at_least
from planc_runtime.engine.state_machine_explorer import StateMachineExplorer
from planc_runtime.engine.statements.abort_monitor import AbortMonitor
from planc_runtime.engine.statements.backlog_drain import BacklogDrain
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.statements.missed_deadlines import MissedDeadlines
from planc_runtime.engine.statements.run_block import BlockRunner
from planc_runtime.engine.statements.search_loop_factory import Searches
from planc_runtime.engine.statements.service_recovery import ServiceRecovery
from planc_runtime.engine.statements.step_runner import StepRunner
from planc_runtime.engine.summary.run_summary import ScenarioOutcome
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.engine.upgrades.rollouts import Rollouts
from planc_runtime.engine.upgrades.upgrader import Upgrader
from planc_runtime.engine.upgrades.version_builder import VersionBuilder
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.engine.verdicts.baseline_comparison import Baselines
from planc_runtime.engine.verdicts.crash_loops import CrashLoops
from planc_runtime.engine.verdicts.evaluator import ExpectationEvaluator
from planc_runtime.engine.verdicts.history_checks import HistoryChecks
from planc_runtime.engine.verdicts.inconclusive_reasons import InconclusiveReasons
from planc_runtime.engine.verdicts.interrupted_flows import InterruptedFlows
from planc_runtime.engine.verdicts.lasting_errors import LastingErrors
from planc_runtime.engine.verdicts.log_checks import LogChecks
from planc_runtime.engine.verdicts.measure_checks import MeasureChecks
from planc_runtime.engine.verdicts.meetings import Meetings
from planc_runtime.engine.verdicts.overload_correction import OverloadCheck
from planc_runtime.engine.verdicts.reach import OverlapCheck, Reach
from planc_runtime.engine.verdicts.restarted_nodes import RestartedNodes
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.faults.injector import FaultInjector
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.workloads.unique_counter import UniqueCounter
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.simulator_versions import STRESS_RUNS, heals_by_node

if TYPE_CHECKING:
    from planc_runtime.engine.suites.runner import SuiteRunner
    from planc_runtime.engine.verdicts.cross_service_checks import CrossServiceChecks
    from planc_runtime.engine.verdicts.leak_checks import LeakChecks
    from planc_runtime.plan.entities import Suite


def assemble(
    config: ScenarioConfig, summary: ScenarioSummary, world: World, notes: RunNotes | None = None
) -> Lifecycle:
    # The state of the run.
    events = EventLog(config.folder / "events.jsonl", world.now, config.options.progress)
    summary.added = config.added
    recorder = Recorder(config, summary, events, notes)
    topology = Topology(world, has_earlier_data=config.fresh_keys)
    version = simulator_version(config.declaration, config.options)
    faults = ActiveFaults(topology, config.line, recorder.emit, heals_by_node(version))
    first_value = FIRST_ID if Feature.APPEARS in config.declaration.facts.features else 1
    if topology.key_suffix:
        first_value = SystemRandom().choice(SHARED_VALUES)
    oplog = OperationLog(values=UniqueCounter(first_value))
    phases = RunPhases(world.now, oplog, faults)
    observations = Observations(world.now)
    view = ClusterView(topology, observations, oplog.values)
    context = EvalContext(view, oplog.history, world.now, config.rng, observations.polled.wait)
    time_limit = TimeLimit()

    # Probes and monitors.
    overload = OverloadMonitor(world.now)
    user_code = UserCode(config, topology, recorder, oplog, overload, time_limit)
    commands = NodeCommands(config, world, context)
    readiness = Readiness(config, world, context, user_code, commands)
    status_probe = StatusProbe(context, user_code, commands, config.added)
    log_timestamps = LogTimestamps(config.folder / "arrivals.jsonl", world.now)
    exits = UnexpectedExits(config, world, faults)
    faults.before_healing = exits.check_child_crashes
    exits.on_violation = lambda: recorder.node_exited(is_after_step=bool(faults.at_steps()))
    supervisor = RestartSupervisor(world.now, exits)
    observer = Observer(world, recorder, observations, status_probe, log_timestamps, exits)
    gauges = ResourceGauges(config, topology, context)
    scraper = MetricsScraper(config, context, user_code, commands, recorder.window_boundary)
    monitors = Monitors(config, world, overload, log_timestamps, observer, gauges, scraper)
    context = context.with_readers(ValueReaders(topology, user_code, readiness, scraper).by_name())

    # Clients and calls.
    run = ControlledRun(
        config.declaration,
        config.folder,
        world,
        summary,
        oplog.history,
        faults,
        phases.marks,
        phases.workloads,
        topology.nodes,
        phases.timeline,
        context.scope,
        config.rng,
        config.line,
        recorder.note,
    )
    controls = Controller(run, config.options.control, survey=config.options.survey)
    certificates = Certificates(config, topology)
    logins = SecondLogins(oplog, phases, faults)
    client_factory = ClientFactory(
        topology, context, user_code, controls, certificates, config, logins
    )
    absent_keys = AbsentKeys(oplog, phases)
    callers = CallerHosts(topology, context, faults)
    fanout = Fanout(topology, context, recorder, callers)
    default_cluster = DefaultCluster(config, topology, summary.remarks)
    executor = CallExecutor(
        config,
        topology,
        context,
        oplog,
        user_code,
        commands,
        controls,
        certificates,
        client_factory,
        absent_keys,
        callers,
        default_cluster,
    )
    # A condition can make a call, but the arguments of a call cannot.
    ending = partial(
        ending_of,
        executor,
        topology=topology,
        faults=faults,
        mocks=config.declaration.mocks,
        mortal=config.declaration.mortal,
    )
    context = context.with_readers({"ending": ending})

    # Expectations.
    conditions = Conditions(
        topology, context, recorder, observations, overload, observer, fanout, controls
    )
    explorer = StateMachineExplorer(topology, context, observer, executor, conditions)
    load_policy = _load_policy(config)(config, phases, faults)
    reserved_keys = ReservedKeys(config, context, oplog, phases, load_policy.rules)
    final_reads = FinalReads(
        config, world, oplog, phases, client_factory, absent_keys, reserved_keys
    )
    queue_drain = QueueDrain(config, topology, oplog, phases, client_factory, faults)
    convergence = Convergence(topology, oplog, final_reads)
    history_checks = HistoryChecks(
        config,
        topology,
        oplog,
        phases,
        faults,
        time_limit,
        user_code,
        final_reads,
        queue_drain,
        convergence,
    )
    log_checks = LogChecks(config, topology, context, phases, log_timestamps)
    overload_check = OverloadCheck(phases, overload)
    measure_checks = MeasureChecks(
        topology, context, oplog, phases, gauges, scraper, overload_check, config.errors
    )
    baselines = Baselines(config, world, context, recorder, phases)
    sources = SourceReader(fanout, executor, config.added)
    replicas = ReplicaFinder(topology, context, faults, client_factory, default_cluster)
    simulator = simulator_version(config.declaration, config.options)

    def cross_service_checks() -> CrossServiceChecks:
        from planc_runtime.engine.verdicts.cross_service_checks import CrossServiceChecks

        return CrossServiceChecks(
            context, oplog, phases, faults, overload, sources, replicas, simulator
        )

    overlap_check = OverlapCheck(oplog, phases)
    evaluator = ExpectationEvaluator(
        context,
        oplog,
        phases,
        observations,
        conditions,
        explorer,
        history_checks,
        log_checks,
        overload_check,
        measure_checks,
        baselines,
        cross_service_checks,
        overlap_check,
    )
    inconclusive = InconclusiveReasons(
        config, recorder, oplog, phases, faults, absent_keys, overload_check
    )
    outcome = ScenarioOutcome(
        config,
        topology,
        recorder,
        oplog,
        phases,
        faults,
        exits,
        observer,
        inconclusive,
        logins,
    )

    def leak_checks() -> LeakChecks:
        # Imported late, because few scenarios need them.
        from planc_runtime.engine.monitor.level_sampler import LevelSampler
        from planc_runtime.engine.verdicts.leak_checks import LeakChecks

        return LeakChecks(LevelSampler(context, topology, observer), recorder, controls, time_limit)

    # Steps and faults.
    missed_deadlines = MissedDeadlines(config, conditions, faults)
    steps = StepRunner(
        context,
        recorder,
        oplog,
        phases,
        faults,
        controls,
        fanout,
        executor,
        conditions,
        evaluator,
        missed_deadlines,
        leak_checks,
    )
    launch_builder = LaunchBuilder(config, world, context, certificates, time_limit)
    waiter = StartWaiter(topology, context, readiness, supervisor, progress_reporter(config))
    versions = VersionBuilder(config, world, context, user_code, launch_builder)
    on_injected = controls.fault_injected
    rollouts = Rollouts(config, topology, context, faults, waiter, on_injected)
    upgrader = Upgrader(topology, context, faults, versions, waiter, on_injected, rollouts)
    is_running_system = isinstance(world, InjectsThroughHooks)
    # The first fault depends on the responses that a load has received so far.
    oplog.is_watched |= is_running_system and bool(config.declaration.facts.faults)
    injectors = partial(
        FaultInjector,
        topology,
        context,
        recorder.pending,
        faults,
        Counter[str](),
        steps.take,
        controls.fault_injected,
        upgrader,
        before_fault=inconclusive.rejected_load.withhold_fault if is_running_system else None,
        approach=load_policy.approach,
    )

    # Start-up.
    def watch(node: ClusterNode) -> None:
        observer.watch(node)
        supervisor.watch(node)

    group_names = GroupNames(topology)
    listener = NodeListener(
        recorder.emit,
        partial(exits.check, is_starting=True),
        watch,
        observations.unknown_reason,
        certificates.for_probes,
        group_names.set_listed,
        HookRunner(context, commands, readiness).run,
        observations.changed,
        group_names.follow_role,
    )
    placer = NodePlacer(topology, context, listener, config.folder.absolute() / "logs", config)
    node_starter = NodeStarter(config, topology, context, commands, waiter)
    cluster_starter = ClusterStarter(topology, observer, injectors, node_starter)
    launcher = ClusterLauncher(
        topology,
        context,
        recorder,
        user_code,
        observer,
        scraper,
        controls,
        placer,
        launch_builder,
        cluster_starter,
        waiter,
        group_names,
        EarlierDataReader(config, topology, oplog, client_factory),
    )
    mocks = MockServers(config, topology, context, recorder, faults)

    # Blocks and the scenario body.
    load_runner = LoadRunner(
        config,
        topology,
        context,
        recorder,
        oplog,
        phases,
        faults,
        overload,
        controls,
        client_factory,
        reserved_keys,
        RecoveryWatcher(context, faults, readiness),
        load_policy,
    )
    restarted_nodes = RestartedNodes(topology, oplog, phases, faults, load_runner)
    workload_values = WorkloadValues(config, world, context, phases, user_code)

    async def suite_runner(suite: Suite) -> SuiteRunner:
        from planc_runtime.engine.suites.factory import open_suite

        return await open_suite(
            suite, config, topology, context, recorder, faults, overload, waiter.wait_ready
        )

    blocks = BlockRunner(
        config,
        context,
        recorder,
        oplog,
        phases,
        conditions,
        injectors,
        load_runner,
        workload_values,
        upgrader,
        suite_runner,
    )
    backlog = BacklogDrain(topology, context, oplog, phases, blocks, config.added)
    searches = Searches(
        config, world, context, recorder, phases, user_code, inconclusive, backlog, steps.thresholds
    )
    recovery = ServiceRecovery(
        config, topology, recorder, oplog, phases, faults, overload, waiter, blocks, sources
    )
    aborts = AbortMonitor(context, recorder, oplog, faults, conditions, measure_checks)
    follow_up = FollowUp(config, topology, recorder, phases, faults, overload, client_factory)
    interrupted_flows = InterruptedFlows(recorder, oplog, phases, faults, follow_up)
    interpreter_of: Callable[..., Interpreter] = Interpreter
    if config.options.points is not None:
        # Imported late, because only a hunt needs it.
        from planc_runtime.engine.points.load_tracer import LoadTracer
        from planc_runtime.engine.points.point_probe import PointProbe
        from planc_runtime.engine.points.trial_loop import TrialLoop
        from planc_runtime.results.failure_points import Exploration

        probe = PointProbe(topology, context, oplog, faults, exits, injectors, blocks, waiter)
        is_load = Exploration.read(config.options.points).assignment.is_load
        explorer_of: Callable[..., Interpreter] = (
            LoadTracer if is_load else partial(TrialLoop, interrupted_flows)
        )
        interpreter_of = partial(explorer_of, probe, recovery, cross_service_checks())
    elif config.options.quick_until is not None:
        from planc_runtime.engine.points.round_checks import RoundChecks

        interpreter_of = partial(RoundChecks, recovery, cross_service_checks())
    interpreter = interpreter_of(
        config,
        context,
        recorder,
        controls,
        executor,
        conditions,
        explorer,
        steps,
        injectors,
        launcher,
        blocks,
        searches,
        aborts,
    )
    hold = None
    if config.options.hold_fd is not None:
        from planc_runtime.engine.hold.server import HoldServer
        from planc_runtime.engine.hold.statement_runner import StatementRunner

        runner = StatementRunner(
            config, topology, recorder, faults, interpreter, waiter, inconclusive
        )
        hold = HoldServer(config, topology, recorder, exits, callers, runner).hold
    return Lifecycle(
        config,
        topology,
        context,
        recorder,
        oplog,
        faults,
        time_limit,
        overload,
        user_code,
        monitors,
        controls,
        outcome,
        mocks,
        interpreter,
        supervisor,
        CrashLoops(config, topology, context, recorder, faults, exits, supervisor),
        aborts,
        missed_deadlines,
        recovery,
        LastingErrors(recorder, oplog, phases, faults, follow_up),
        interrupted_flows,
        Reach(
            config,
            summary,
            recorder.notes,
            overlap_check,
            restarted_nodes,
            Meetings(oplog, phases, faults),
        ),
        hold,
    )


def _load_policy(config: ScenarioConfig) -> type[LoadPolicy]:
    if is_at_least(STRESS_RUNS, config):
        return LoadPolicy
    from planc_runtime.engine.frozen_loads.policy import FrozenPolicy

    return FrozenPolicy
