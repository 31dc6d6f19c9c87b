"""Construction of the checks that a service works again after its faults."""

from __future__ import annotations

from dataclasses import dataclass

from planc_runtime.engine.clients.follow_up import FollowUp
from planc_runtime.engine.statements.service_recovery import ServiceRecovery
from planc_runtime.engine.verdicts.interrupted_flows import InterruptedFlows
from planc_runtime.engine.verdicts.lasting_errors import LastingErrors
from planc_runtime.engine.verdicts.restarted_nodes import RestartedNodes
from planc_runtime.engine.wiring.evidence import Evidence
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements


@dataclass(frozen=True, slots=True)
class Recovery:
    service: ServiceRecovery
    lasting_errors: LastingErrors
    interrupted_flows: InterruptedFlows
    restarted_nodes: RestartedNodes


def build_recovery(
    run: RunState, requests: Requests, evidence: Evidence, statements: Statements
) -> Recovery:
    config, topology, recorder = run.config, run.topology, run.recorder
    oplog, phases, faults, overload = run.oplog, run.phases, run.faults, run.overload
    service = ServiceRecovery(
        config,
        topology,
        recorder,
        oplog,
        phases,
        faults,
        overload,
        statements.waiter,
        statements.blocks,
        evidence.sources,
    )
    follow_up = FollowUp(
        config, topology, recorder, phases, faults, overload, requests.client_factory
    )
    return Recovery(
        service,
        LastingErrors(recorder, oplog, phases, faults, follow_up),
        InterruptedFlows(recorder, oplog, phases, faults, follow_up),
        RestartedNodes(topology, oplog, phases, faults, evidence.load_runner),
    )
