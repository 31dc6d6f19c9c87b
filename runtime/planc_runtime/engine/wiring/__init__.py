"""The composition root, which constructs the components of one scenario run in dependency order.

Each module builds one group of components. The groups exist only in this package: a component
receives the components that it uses, and never a container of them.
"""

from dataclasses import replace
from functools import cache, partial

from planc_runtime.engine.explain.meetings import Meetings
from planc_runtime.engine.explain.reach import Reach
from planc_runtime.engine.lifecycle import Lifecycle
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.summary.outcome import ScenarioOutcome
from planc_runtime.engine.wiring.checks import build_checks
from planc_runtime.engine.wiring.evidence import Evidence, build_evidence
from planc_runtime.engine.wiring.interpreter import build_hold, build_interpreter
from planc_runtime.engine.wiring.monitoring import Monitoring, build_monitoring
from planc_runtime.engine.wiring.recovery import build_recovery
from planc_runtime.engine.wiring.requests import Requests, build_requests
from planc_runtime.engine.wiring.state import RunState, build_state
from planc_runtime.engine.wiring.statements import build_statements
from planc_runtime.interfaces.backend import World
from planc_runtime.results.summary import ScenarioSummary
lazy from planc_runtime.engine.evidence.replica_survey import ReplicaSurvey
lazy from planc_runtime.engine.mocks.server import MockServers
lazy from planc_runtime.engine.watches.crash_loops import CrashLoops


def assemble(
    config: ScenarioConfig, summary: ScenarioSummary, world: World, notes: RunNotes | None = None
) -> Lifecycle:
    run = build_state(config, summary, world, notes)
    # An expression can use only the components that were built before the one that evaluates it.
    monitoring = build_monitoring(run, lambda: requests.client_factory)
    run = replace(run, context=monitoring.context)
    requests: Requests = build_requests(run, monitoring)
    run = replace(run, context=requests.context)
    evidence = build_evidence(run, monitoring, requests)
    checks = build_checks(run, monitoring, requests, evidence)
    statements = build_statements(run, monitoring, requests, evidence, checks)
    recovery = build_recovery(run, requests, evidence, statements)
    interpreter = build_interpreter(run, monitoring, requests, checks, statements, recovery)
    mocks = None
    if config.declaration.mocks:
        mocks = MockServers(
            config, run.topology, run.context, run.recorder, run.faults, requests.certificates
        )
    return Lifecycle(
        config,
        run.topology,
        run.context,
        run.recorder,
        run.oplog,
        run.faults,
        run.time_limit,
        run.overload,
        monitoring.user_code,
        monitoring.monitors,
        requests.controls,
        _outcome(run, monitoring, requests, evidence),
        mocks,
        interpreter,
        monitoring.supervisor,
        partial(_crash_loops, run, monitoring),
        statements.aborts,
        statements.missed_deadlines,
        recovery,
        _reach(run),
        cache(partial(_replica_survey, evidence)),
        build_hold(run, monitoring, requests, checks, statements, interpreter),
    )


def _replica_survey(evidence: Evidence) -> ReplicaSurvey:
    return ReplicaSurvey(evidence.final_reads)


def _crash_loops(run: RunState, monitoring: Monitoring) -> CrashLoops:
    return CrashLoops(
        run.config,
        run.topology,
        run.context,
        run.recorder,
        run.faults,
        monitoring.exits,
        monitoring.supervisor,
    )


def _reach(run: RunState) -> Reach:
    summary, notes = run.recorder.summary, run.recorder.notes
    meetings = Meetings(run.oplog, run.phases, run.faults)
    return Reach(run.config, summary, notes, run.fact_collector, meetings)


def _outcome(
    run: RunState, monitoring: Monitoring, requests: Requests, evidence: Evidence
) -> ScenarioOutcome:
    return ScenarioOutcome(
        run.config,
        run.topology,
        run.recorder,
        run.oplog,
        run.phases,
        run.faults,
        monitoring.exits,
        monitoring.observer,
        run.fact_collector,
        requests.absent_keys,
        requests.logins,
        requests.client_factory,
        evidence.proof,
    )
