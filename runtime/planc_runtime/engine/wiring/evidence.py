"""Construction of the components that send requests to gather evidence: loads and later reads."""

from dataclasses import dataclass

from planc_runtime.engine.calls.replica_finder import ReplicaFinder
from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.engine.evidence.convergence_retries import Convergence
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.evidence.queue_drain import QueueDrain
from planc_runtime.engine.loads.key_reservation_policy import ReservedKeys
from planc_runtime.engine.loads.load_planner import LoadPlanner
from planc_runtime.engine.loads.operation_proof import OperationProof
from planc_runtime.engine.loads.policy import LoadPolicy
from planc_runtime.engine.loads.recoveries import RecoveryWatcher
from planc_runtime.engine.loads.runner import LoadRunner
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState


@dataclass(frozen=True, slots=True)
class Evidence:
    load_policy: LoadPolicy
    load_runner: LoadRunner
    proof: OperationProof
    final_reads: FinalReads
    queue_drain: QueueDrain
    convergence: Convergence
    sources: SourceReader
    replicas: ReplicaFinder


def build_evidence(run: RunState, monitoring: Monitoring, requests: Requests) -> Evidence:
    config, topology, context = run.config, run.topology, run.context
    oplog, phases, faults, clients = run.oplog, run.phases, run.faults, requests.client_factory
    load_policy = LoadPolicy(config, phases, faults)
    reserved_keys = ReservedKeys(config, context, oplog, phases, load_policy.rules)
    planner = LoadPlanner(
        config,
        topology,
        context,
        run.recorder.notes,
        phases,
        load_policy,
        reserved_keys,
        monitoring.aim,
    )
    load_runner = LoadRunner(
        config,
        topology,
        context,
        run.recorder,
        oplog,
        phases,
        faults,
        run.overload,
        requests.controls,
        clients,
        reserved_keys,
        RecoveryWatcher(context, faults, monitoring.readiness),
        load_policy,
        planner,
    )
    proof = OperationProof(
        config,
        run.recorder.notes,
        oplog,
        faults,
        run.extender,
        clients,
        monitoring.exits,
        monitoring.readiness,
        is_real=run.world.real_time,
    )
    run.fact_collector.deletes_reserved_keys = reserved_keys.deletes_reserved_keys
    final_reads = FinalReads(
        config,
        run.world,
        run.recorder,
        oplog,
        phases,
        clients,
        requests.absent_keys,
        reserved_keys,
        faults,
        run.retries,
        monitoring.lookups,
    )
    return Evidence(
        load_policy,
        load_runner,
        proof,
        final_reads,
        QueueDrain(config, topology, oplog, phases, clients, faults, run.extender),
        Convergence(topology, final_reads, run.extender),
        SourceReader(requests.fanout, requests.executor, config.added),
        ReplicaFinder(topology, context, faults, clients, requests.default_cluster),
    )
