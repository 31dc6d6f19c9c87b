"""Construction of the checks that a service works again after its faults."""

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.recovery.lasting_errors import LastingErrors
from planc_runtime.engine.recovery.load_extension import LoadExtension
from planc_runtime.engine.recovery.probes import Probes
from planc_runtime.engine.recovery.restarted_nodes import RestartedNodes
from planc_runtime.engine.recovery.sender import Sender
from planc_runtime.engine.wiring.evidence import Evidence
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
from planc_vocabulary.additions import Added


def build_recovery(
    run: RunState, requests: Requests, evidence: Evidence, statements: Statements
) -> Recovery:
    config, topology, recorder = run.config, run.topology, run.recorder
    oplog, phases, faults, commands = run.oplog, run.phases, run.faults, statements.commands
    circumstances, retries, wait_ready = (
        commands.circumstances,
        commands.retries,
        commands.wait_ready,
    )
    replaced = evidence.final_reads.replaced_primaries
    sender = Sender(
        config, topology, oplog, phases, requests.client_factory, evidence.load_runner, replaced
    )
    probes, restart_probes = Probes(sender, retries), Probes(sender, retries, Added.RESTART_PROBE)
    errors = LastingErrors(recorder, oplog, circumstances, probes, wait_ready)
    extension = LoadExtension(
        config,
        recorder,
        oplog,
        phases,
        circumstances,
        retries,
        wait_ready,
        statements.blocks,
        evidence.sources,
        errors,
    )
    is_ready = evidence.load_runner.recovery_watcher.readiness.wait_ready
    return Recovery(
        config,
        recorder,
        phases,
        circumstances.healings,
        commands,
        extension,
        errors,
        RestartedNodes(
            topology,
            oplog,
            phases,
            faults,
            restart_probes,
            is_ready,
            circumstances,
        ),
        statements.steps.claims,
    )
