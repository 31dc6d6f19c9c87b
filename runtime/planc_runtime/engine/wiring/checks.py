"""Construction of the components that turn expectations into claims, and have them examined."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, partial
from typing import TYPE_CHECKING

from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.evidence.gatherer import Gatherer
from planc_runtime.engine.monitor.absences import is_down_for_good
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.state_machine_explorer import StateMachineExplorer
from planc_runtime.engine.statements.claim_builder import ClaimBuilder
from planc_runtime.engine.statements.open_claims import OpenClaims
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.engine.watches.log_checks import LogChecks
from planc_runtime.engine.wiring.evidence import Evidence
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
lazy from planc_runtime.engine.calls.dead_nodes import DeadNodes
lazy from planc_runtime.engine.calls.read_pace import ReadPace
lazy from planc_runtime.engine.monitor.level_sampler import LevelSampler
lazy from planc_runtime.engine.watches import cross_service_checks, leak_checks
lazy from planc_runtime.engine.watches.cross_service_notes import CrossServiceNotes

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.watches.cross_service_checks import CrossServiceChecks
    from planc_runtime.engine.watches.leak_checks import LeakChecks
    from planc_runtime.engine.watches.measure_values import MeasureValues


@dataclass(frozen=True, slots=True)
class Checks:
    conditions: Conditions
    explorer: StateMachineExplorer
    measures: Callable[[], MeasureValues]
    builder: ClaimBuilder
    claims: OpenClaims
    cross_service: Callable[[], CrossServiceChecks]
    leaks: Callable[[], LeakChecks]


def build_checks(
    run: RunState, monitoring: Monitoring, requests: Requests, evidence: Evidence
) -> Checks:
    config, topology, context, recorder = run.config, run.topology, run.context, run.recorder
    oplog, phases, observer = run.oplog, run.phases, monitoring.observer
    dead_nodes = partial(_dead_nodes, run, requests)
    conditions = Conditions(
        topology,
        context,
        recorder,
        run.observations,
        run.extender,
        observer,
        requests.fanout,
        requests.controls,
        dead_nodes,
        partial(is_down_for_good, phases, run.faults),
        backs_off=run.config.is_aimed,
    )
    explorer = StateMachineExplorer(topology, context, observer, requests.executor, conditions)
    measures = monitoring.measures
    cross_service = cache(partial(_cross_service_checks, run, evidence, dead_nodes))
    builder = ClaimBuilder(
        recorder,
        context,
        oplog,
        phases,
        run.observations,
        conditions,
        explorer,
        LogChecks(config, topology, context, phases, monitoring.log_timestamps),
        measures,
        cross_service,
    )
    gatherer = Gatherer(
        config,
        recorder,
        phases,
        monitoring.user_code,
        evidence.final_reads,
        evidence.queue_drain,
        evidence.convergence,
    )
    claims = OpenClaims(recorder, run.fact_collector, gatherer, run.time_limit)
    leaks = partial(_leak_checks, run, observer, requests.controls)
    return Checks(conditions, explorer, measures, builder, claims, cross_service, leaks)


def _cross_service_checks(
    run: RunState, evidence: Evidence, dead_nodes: Callable[[], DeadNodes]
) -> CrossServiceChecks:
    return cross_service_checks.CrossServiceChecks(
        run.context,
        run.oplog,
        run.phases,
        run.faults,
        run.extender,
        evidence.sources,
        evidence.replicas,
        ReadPace(run.context.now, is_sparing=run.config.is_aimed),
        CrossServiceNotes(run.recorder),
        dead_nodes(),
        is_hurried=run.config.strategy.is_hurried,
    )


def _dead_nodes(run: RunState, requests: Requests) -> DeadNodes:
    return DeadNodes(run.topology, run.context, requests.default_cluster)


def _leak_checks(run: RunState, observer: Observer, controls: ControlHooks) -> LeakChecks:
    sampler = LevelSampler(run.context, run.topology, observer)
    return leak_checks.LeakChecks(sampler, run.recorder, controls, run.time_limit)
