"""Construction of the probes and the monitors that watch the nodes."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cache, partial
from typing import TYPE_CHECKING

from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.loads.aim import Aim
from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.monitors import Monitors
from planc_runtime.engine.monitor.node_value_readers import ValueReaders
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.monitor.restart_supervisor import RestartSupervisor
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.probes.node_commands import NodeCommands
from planc_runtime.engine.probes.readiness import Readiness
from planc_runtime.engine.probes.status import CallSender, StatusProbe
from planc_runtime.engine.startup.image_preparation import progress_reporter
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.engine.wiring.state import RunState
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.engine.calls.status_calls import StatusCalls
lazy from planc_runtime.engine.shards import lookups
lazy from planc_runtime.engine.shards.ownership import Ownership
lazy from planc_runtime.engine.watches import measure_values
lazy from planc_runtime.engine.watches.recent_measures import RecentMeasures

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.shards.lookups import Lookups
    from planc_runtime.engine.watches.measure_values import MeasureValues


@dataclass(frozen=True, slots=True)
class Monitoring:
    aim: Aim
    user_code: UserCode
    commands: NodeCommands
    readiness: Readiness
    log_timestamps: LogTimestamps
    exits: UnexpectedExits
    supervisor: RestartSupervisor
    observer: Observer
    gauges: ResourceGauges
    scraper: MetricsScraper
    monitors: Monitors
    context: EvalContext
    """The run's context, extended with the values that are read from the nodes."""
    measures: Callable[[], MeasureValues]
    lookups: Callable[[], Lookups]


def build_monitoring(run: RunState, clients: Callable[[], ClientFactory]) -> Monitoring:
    """`clients` is first called when a node runs, because the clients are built later."""
    config, world, topology, context = run.config, run.world, run.topology, run.context
    recorder, faults = run.recorder, run.faults
    user_code = UserCode(config, topology, recorder, run.oplog, run.overload, run.time_limit)
    commands = NodeCommands(config, world, context)
    status_probe = StatusProbe(
        context, user_code, commands, config.added, lambda: _status_calls(clients())
    )
    readiness = Readiness(
        config,
        world,
        context,
        user_code,
        commands,
        run.extender,
        status_probe,
        progress_reporter(config),
    )
    log_timestamps = LogTimestamps(config.folder / "arrivals.jsonl", world.now)
    exits = UnexpectedExits(config, world, faults)
    faults.before_healing = exits.check_child_crashes
    exits.announce = recorder.announce_exit
    exits.on_violation = lambda started_under_fault: recorder.node_exited(
        is_after_step=bool(faults.at_steps()), started_under_fault=started_under_fault
    )
    supervisor = RestartSupervisor(world.now, exits)
    observer = Observer(world, recorder, run.observations, status_probe, log_timestamps, exits)
    gauges = ResourceGauges(config, topology, context)
    scraper = MetricsScraper(config, context, user_code, commands, recorder.window_boundary)
    monitors = Monitors(config, world, run.overload, log_timestamps, observer, gauges, scraper)
    of_shards = cache(lambda: lookups.Lookups(Ownership(clients(), run.oplog, recorder), faults))
    readers = ValueReaders(
        topology,
        user_code,
        readiness,
        scraper,
        run.faults,
        run.oplog,
        run.extender,
        run.observations,
        lambda cluster: of_shards().shards_with_leaders(cluster),
        lambda operations: of_shards().for_outages(operations),
    ).by_name()
    aim = Aim(recorder.remark)
    measures = cache(partial(_measure_values, run, scraper, gauges))
    readers |= aim.functions() | {"measure": lambda *given: measures().read(*given)}
    readers["owners"] = lambda *given: of_shards().ownership.owners_among(*given)
    run.oplog.is_watched |= Feature.WATCHED_MEASURE in config.declaration.facts.features
    return Monitoring(
        aim,
        user_code,
        commands,
        readiness,
        log_timestamps,
        exits,
        supervisor,
        observer,
        gauges,
        scraper,
        monitors,
        replace(context.with_readers(readers), poll=observer.refresh),
        measures,
        of_shards,
    )


def _measure_values(
    run: RunState, scraper: MetricsScraper, gauges: ResourceGauges
) -> MeasureValues:
    recent = RecentMeasures(run.topology, run.context, run.oplog, run.phases, scraper)
    return measure_values.MeasureValues(recent, gauges, run.fact_collector)


def _status_calls(factory: ClientFactory) -> CallSender:
    return StatusCalls(factory)
