"""Decision whether the failure of a test command says anything about its cluster."""

from collections.abc import Sequence

from planc_runtime.engine.state.fault_periods import overlaps_any, periods_of
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.suites.execution import COMMAND, Execution
from planc_runtime.suites.fault_meeting import hides_attempts


def tested_nothing(reason: str) -> str:
    return f"the command tested nothing: {reason}"


def irrelevance(
    failed: Execution,
    measured: str,
    history: Sequence[Execution],
    faults: Sequence[ActiveFault],
    *,
    is_known_bug: bool,
) -> str:
    """Return why a failure is inconclusive, or "" if it counts. `history` includes `failed`."""
    if not _has_reached_cluster(failed, history, faults):
        return tested_nothing(measured)
    # If tests have passed before, then it is the cluster that keeps them from running now.
    if failed.report is None or any(e.passed - {COMMAND} for e in history if e is not failed):
        return ""
    if failed.failed and failed.failed <= failed.report.unloaded:
        return f"some tests of the command could not be loaded: {measured}"
    is_explained = failed.traffic.server_errors or failed.traffic.ends_unanswered
    is_set_up = not (failed.failed and failed.failed <= failed.report.in_fixtures)
    if is_known_bug and not (is_set_up or is_explained):
        return f"`xfail` excuses no error in the fixtures of tests: {measured}"
    return ""


def _has_reached_cluster(
    execution: Execution, history: Sequence[Execution], faults: Sequence[ActiveFault]
) -> bool:
    """A cluster that accepts no connection is to blame only if the address can be right."""
    traffic = execution.traffic
    if traffic.contact is not None:
        return True
    has_worked = any(each.traffic.contact is not None for each in history)
    if traffic.is_exact:
        return bool(traffic.exchanges) if has_worked else traffic.knows_port and bool(faults)
    # Without the packets, a refused connection looks like none.
    hiding = [each for each in faults if hides_attempts(each, traffic)]
    return has_worked or overlaps_any(execution.start, execution.end, periods_of(hiding))
