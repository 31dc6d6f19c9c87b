"""Construction of the variant of the interpreter that a hunt needs."""

from collections.abc import Callable
from functools import partial

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
from planc_vocabulary.hunt_faults import IN_ROUNDS
lazy from planc_runtime.hunt.load_tracer import LoadTracer
lazy from planc_runtime.hunt.point_probe import PointProbe
lazy from planc_runtime.hunt.quick_checks import QuickChecks
lazy from planc_runtime.hunt.round_checks import RoundChecks
lazy from planc_runtime.hunt.trial_loop import TrialLoop
lazy from planc_runtime.results.failure_points import Exploration


def interpreter_variant(
    run: RunState,
    monitoring: Monitoring,
    checks: Checks,
    statements: Statements,
    recovery: Recovery,
    *,
    watch: float | None = None,
) -> Callable[..., Interpreter]:
    """See `QuickChecks` for `watch`."""
    # Each trial is a new process, so it imports only its own variant.
    if (exploration := run.config.strategy.journal) is not None:
        probe = PointProbe(
            run.topology,
            run.context,
            run.oplog,
            run.faults,
            monitoring.exits,
            statements.injectors,
            statements.blocks,
            statements.waiter,
        )
        is_load = Exploration.read(exploration).assignment.is_load
        explorer_of: Callable[..., Interpreter] = LoadTracer if is_load else TrialLoop
        return partial(explorer_of, probe, recovery, exploration, watch, checks.cross_service())
    if IN_ROUNDS in run.config.declaration.all_tags:
        return partial(RoundChecks, recovery, watch, checks.cross_service())
    return partial(QuickChecks, watch, checks.cross_service())
