"""Construction of the state of a run, which every other component reads or writes."""

from dataclasses import dataclass
from random import SystemRandom

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.cluster_view import ClusterView
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.engine.state.fact_collector import FactCollector
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.engine.state.operation_log import FIRST_ID, SHARED_VALUES, OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Retries
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.values.ambiguous_names import AMBIGUOUS_NAMES
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.workloads.unique_counter import UniqueCounter
from planc_vocabulary.scenario_facts import Feature


@dataclass(frozen=True, slots=True)
class RunState:
    config: ScenarioConfig
    world: World
    recorder: Recorder
    topology: Topology
    faults: ActiveFaults
    oplog: OperationLog
    phases: RunPhases
    observations: Observations
    context: EvalContext
    time_limit: TimeLimit
    overload: OverloadMonitor
    extender: WaitExtender
    retries: Retries
    fact_collector: FactCollector


def build_state(
    config: ScenarioConfig, summary: ScenarioSummary, world: World, notes: RunNotes | None
) -> RunState:
    events = EventLog(config.folder / "events.jsonl", world.now, config.options.progress)
    recorder = Recorder(config, summary, events, notes)
    recorder.description.added = config.added
    topology = Topology(world, has_earlier_data=config.fresh_keys)
    AMBIGUOUS_NAMES.set(topology.ambiguous_names)
    faults = ActiveFaults(topology, config.line, recorder.emit)
    faults.armed.fallback = config.fallback
    seeks_numbers = {Feature.APPEARS, Feature.OVERLAPS} & config.declaration.facts.features
    first_value = FIRST_ID if seeks_numbers else 1
    if topology.key_suffix:
        first_value = SystemRandom().choice(SHARED_VALUES)
    record = recorder.run_results.record
    record.errors = config.errors
    oplog = OperationLog(record.history, values=UniqueCounter(first_value))
    phases = RunPhases(world.now, faults)
    observations = Observations(world.now)
    view = ClusterView(
        topology,
        observations,
        oplog.values,
        lambda: recorder.has_failed_since_fault,
        recorder.require_declared_load,
    )
    time_limit, overload = TimeLimit(), OverloadMonitor(world.now)
    context = EvalContext(
        view,
        oplog.history,
        world.now,
        config.rng,
        observations.polled.wait,
        recorder.remark,
        time_limit.allow,
        phases.workloads,
        lambda: phases.origin,
    )
    return RunState(
        config,
        world,
        recorder,
        topology,
        faults,
        oplog,
        phases,
        observations,
        context,
        time_limit,
        overload,
        WaitExtender(overload, phases, faults, time_limit, recorder),
        Retries(world.now, overload, recorder, is_simulated=not world.real_time),
        FactCollector(config, recorder, topology, oplog, phases, faults, overload),
    )
