"""The copying of a run's changing state into its record, as facts.

Faults, loads and nodes change all the time, but the judge looks only when a claim is examined. So
the record gets what has changed just before each such look.
"""

from collections.abc import Callable
from dataclasses import dataclass
from heapq import nlargest
from math import inf

from planc_runtime.engine.judge.rejected_load import SUCCESSES
from planc_runtime.engine.nodes.cluster_links import cluster_links, lone_nodes
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.record.entries import HostDelays, ServedCall
from planc_runtime.engine.record.facts import (
    BlockFacts,
    ClientFacts,
    ClusterLinks,
    DivisionFacts,
    FaultFacts,
    LoadFacts,
    Mark,
    NodeFacts,
    Progress,
    Rules,
    SideFacts,
    WorkloadFacts,
)
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.engine.scenario_config import ScenarioConfig, locate_scenario
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.reply_class import SERVED
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.workloads import LoadStats
from planc_vocabulary.faults import PARTITIONS
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.engine.state.division_records import Division


@dataclass(slots=True)
class FactCollector:
    config: ScenarioConfig
    recorder: Recorder
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    overload: OverloadMonitor
    deletes_reserved_keys: Callable[[Workload], bool] = lambda _: False

    def current(self) -> RunRecord:
        """Bring the record up to date, and return it."""
        record, phases, history = self.recorder.run_results.record, self.phases, self.oplog.history
        record.note(_rules(self.config, self.topology))
        for name, at in phases.marks.items():
            record.note(Mark(name, at))
        for number, fault in enumerate(self.faults.all):
            record.note(self._fault(number, fault))
        for workload in {each.name: each for each in phases.workloads}.values():
            record.note(self._workload(workload))
        for number, division in enumerate(phases.divisions):
            record.note(_division(number, division))
        self._note_blocks(record)
        self._note_delays(record)
        record.note(
            Progress(
                phases.now(),
                len(history),
                history.columns.events,
                self.oplog.has_steps,
                phases.is_in_block,
                phases.since,
                has_body_ended=phases.body_end < inf,
            )
        )
        return record

    def note_nodes(self) -> None:
        """This is separate, because it asks the backend which nodes have called each other."""
        record, alone = self.recorder.run_results.record, lone_nodes(self.topology)
        for node in self.topology.nodes():
            name = node.display_name
            record.note(NodeFacts(name, node.cluster, node.running, name in alone))
        record.note(ClusterLinks(tuple(sorted(cluster_links(self.topology)))))

    def served_calls(self) -> tuple[ServedCall, ...]:
        latest: dict[tuple[str, str, str | None], ServedCall] = {}
        for (client, name), calls in self.oplog.calls.items():
            for call in (each for each in calls if each.reply_class in SERVED):
                key = client.name, name, call.display_node
                earlier = latest.get(key) or ServedCall(*key, call.invoked, False)
                has_succeeded = earlier.has_succeeded or call.reply_class in SUCCESSES
                latest[key] = ServedCall(*key, max(earlier.invoked, call.invoked), has_succeeded)
        return tuple(latest.values())

    def _fault(self, number: int, fault: ActiveFault) -> FaultFacts:
        own, statement = fault.record, fault.statement
        return FaultFacts(
            number,
            own.name,
            fault.kind,
            own.line,
            tuple(own.targets),
            own.start,
            own.end,
            own.hold,
            own.proof,
            own.met,
            own.effect,
            fault.window,
            fault.is_at_step,
            is_triggered=isinstance(statement, Fault) and statement.trigger is not None,
            is_aimed=bool(fault.part_of) and self.config.is_aimed,
            cut_off=_cut_off(fault),
        )

    def _workload(self, workload: Workload) -> WorkloadFacts:
        return WorkloadFacts(
            workload.name,
            workload.key_name,
            workload.on.name,
            client_facts(workload.client),
            self.deletes_reserved_keys(workload),
            is_unprobed=workload.name in self.phases.unprobed,
        )

    def _note_blocks(self, record: RunRecord) -> None:
        known = len(record.blocks)
        for number, block in enumerate(self.phases.blocks[known:], known):
            loads = tuple(map(_load, block.loads))
            record.append(BlockFacts(number, block.start, block.end, loads, block.driven))

    def _note_delays(self, record: RunRecord) -> None:
        spans = self.overload.spans[len(record.overloaded) :]
        waits = self.overload.nodes.periods[len(record.cpu_waits.periods) :]
        if spans or waits:
            record.append(HostDelays(tuple(spans), tuple(waits), self.overload.subject))


def client_facts(client: Client) -> ClientFacts:
    return ClientFacts(
        client.name,
        client.over,
        {name: each.meaning for name, each in client.operations.items()},
        client.lease,
        client.has_sessions,
        runs_own_code=client.python is not None or client.program is not None,
    )


def _rules(config: ScenarioConfig, topology: Topology) -> Rules:
    declaration, features = config.declaration, config.declaration.facts.features
    return Rules(
        str(locate_scenario(declaration)),
        config.seed,
        measures_power=not config.options.verdict_only,
        requires_overlaps=config.strategy.requires_overlaps,
        allows_idle_faults=declaration.idle_faults,
        has_expectations=Feature.EXPECTATION in features,
        reads_history_itself={Feature.HISTORY, Feature.PYTHON} <= features,
        doubt_of_pass=config.strategy.doubt_of_pass,
        may_be_sharded=topology.may_be_sharded,
    )


def _cut_off(fault: ActiveFault) -> tuple[str, ...]:
    if fault.kind not in PARTITIONS or len(fault.sides) < 2:
        return ()
    largest = max(map(len, fault.sides))
    return tuple(node.display_name for side in fault.sides if len(side) < largest for node in side)


def _load(load: LoadStats) -> LoadFacts:
    return LoadFacts(
        load.name,
        load.seconds,
        load.offered,
        load.sent,
        load.given_up,
        lag_p99(load),
        load.contends,
        tuple(sorted(load.passed_on)),
    )


def lag_p99(load: LoadStats) -> float | None:
    """Return the 99th percentile of the generator's lag."""
    if not load.lags:
        return None
    # Sorting would make an object of each lag of a long load.
    return nlargest(len(load.lags) - int(len(load.lags) * 0.99), load.lags)[-1]


def _division(number: int, division: Division) -> DivisionFacts:
    sides = tuple(
        SideFacts(
            tuple(each.display_name for each in side.nodes),
            tuple(each.name for each in side.nodes),
            tuple(each.display_name for each in side.leaders),
            side.is_silent,
            side.open_seconds,
        )
        for side in division.sides
    )
    start, end, has_new_leader = division.start, division.end, division.has_new_leader
    return DivisionFacts(number, division.workload.name, sides, start, end, has_new_leader)
