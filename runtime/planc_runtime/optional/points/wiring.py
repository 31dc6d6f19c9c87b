"""Construction of the variant of the interpreter that a hunt needs."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements


def interpreter_variant(
    run: RunState,
    monitoring: Monitoring,
    checks: Checks,
    statements: Statements,
    recovery: Recovery,
) -> Callable[..., Interpreter]:
    # Each trial is a new process, so it imports only its own variant.
    options = run.config.options
    if options.points is not None:
        from planc_runtime.optional.points.load_tracer import LoadTracer
        from planc_runtime.optional.points.point_probe import PointProbe
        from planc_runtime.optional.points.trial_loop import TrialLoop
        from planc_runtime.results.failure_points import Exploration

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
        is_load = Exploration.read(options.points).assignment.is_load
        explorer_of: Callable[..., Interpreter] = LoadTracer if is_load else TrialLoop
        return partial(explorer_of, probe, recovery, checks.cross_service())
    if run.config.is_in_rounds:
        from planc_runtime.optional.points.round_checks import RoundChecks

        return partial(RoundChecks, recovery, checks.cross_service())
    from planc_runtime.optional.points.quick_checks import QuickChecks

    return partial(QuickChecks, checks.cross_service())
