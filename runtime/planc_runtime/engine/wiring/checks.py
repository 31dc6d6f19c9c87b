"""Construction of the components that judge expectations."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, partial
from typing import TYPE_CHECKING

from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.judge.exposure import OverlapCheck
from planc_runtime.engine.judge.measures import MeasureChecks
from planc_runtime.engine.judge.overload_correction import OverloadCheck
from planc_runtime.engine.judge.properties import HistoryChecks
from planc_runtime.engine.judge.run_doubts import InconclusiveReasons
from planc_runtime.engine.monitor.absences import is_down_for_good
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.state_machine_explorer import StateMachineExplorer
from planc_runtime.engine.statements.claim_builder import ExpectationEvaluator
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.engine.watches.log_checks import LogChecks
from planc_runtime.engine.wiring.evidence import Evidence
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState

if TYPE_CHECKING:
    from planc_runtime.engine.calls.dead_nodes import DeadNodes
    from planc_runtime.engine.judge.baseline_comparison import Baselines
    from planc_runtime.engine.watches.cross_service_checks import CrossServiceChecks
    from planc_runtime.engine.watches.leak_checks import LeakChecks


@dataclass(frozen=True, slots=True)
class Checks:
    conditions: Conditions
    explorer: StateMachineExplorer
    measures: MeasureChecks
    overlaps: OverlapCheck
    evaluator: ExpectationEvaluator
    inconclusive: InconclusiveReasons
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
    overload_check = OverloadCheck(phases, run.overload)
    measures = MeasureChecks(
        topology,
        context,
        oplog,
        phases,
        monitoring.gauges,
        monitoring.scraper,
        overload_check,
        config.errors,
    )
    overlaps = OverlapCheck(oplog, phases, is_required=config.strategy.requires_overlaps)
    cross_service = cache(partial(_cross_service_checks, run, evidence, dead_nodes))
    evaluator = ExpectationEvaluator(
        context,
        oplog,
        phases,
        run.observations,
        conditions,
        explorer,
        _history_checks(run, monitoring, evidence),
        LogChecks(config, topology, context, phases, monitoring.log_timestamps),
        measures,
        partial(_baselines, run),
        cross_service,
        overlaps,
    )
    inconclusive = InconclusiveReasons(
        config, recorder, oplog, phases, run.faults, requests.absent_keys, overload_check
    )
    leaks = partial(_leak_checks, run, observer, requests.controls)
    return Checks(
        conditions, explorer, measures, overlaps, evaluator, inconclusive, cross_service, leaks
    )


def _history_checks(run: RunState, monitoring: Monitoring, evidence: Evidence) -> HistoryChecks:
    return HistoryChecks(
        run.config,
        run.topology,
        run.oplog,
        run.phases,
        run.faults,
        run.time_limit,
        monitoring.user_code,
        evidence.final_reads,
        evidence.queue_drain,
        evidence.convergence,
    )


def _cross_service_checks(
    run: RunState, evidence: Evidence, dead_nodes: Callable[[], DeadNodes]
) -> CrossServiceChecks:
    # Imported late, because few scenarios need them.
    from planc_runtime.engine.calls.read_pace import ReadPace
    from planc_runtime.engine.watches.cross_service_checks import CrossServiceChecks
    from planc_runtime.engine.watches.cross_service_notes import CrossServiceNotes

    return CrossServiceChecks(
        run.context,
        run.oplog,
        run.phases,
        run.faults,
        run.extender,
        evidence.sources,
        evidence.replicas,
        ReadPace(run.context.now, is_sparing=run.config.is_aimed),
        CrossServiceNotes(run.recorder.summary),
        dead_nodes(),
        is_hurried=run.config.strategy.is_hurried,
    )


def _dead_nodes(run: RunState, requests: Requests) -> DeadNodes:
    # Imported late, because few scenarios need it.
    from planc_runtime.engine.calls.dead_nodes import DeadNodes

    return DeadNodes(run.topology, run.context, requests.default_cluster)


def _baselines(run: RunState) -> Baselines:
    from planc_runtime.engine.judge.baseline_comparison import Baselines

    return Baselines(run.config, run.world, run.context, run.recorder, run.phases)


def _leak_checks(run: RunState, observer: Observer, controls: ControlHooks) -> LeakChecks:
    # Imported late, because few scenarios need them.
    from planc_runtime.engine.monitor.level_sampler import LevelSampler
    from planc_runtime.engine.watches.leak_checks import LeakChecks

    sampler = LevelSampler(run.context, run.topology, observer)
    return LeakChecks(sampler, run.recorder, controls, run.time_limit)
