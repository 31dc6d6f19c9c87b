"""What speaks against an execution of a test command in which no test has failed."""

from collections.abc import Iterator, Sequence

from planc_runtime.engine.state.fault_periods import Period, end_of, overlaps_any
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.plan.declarations.entities import Suite
from planc_runtime.suites.execution import Execution, listed
from planc_runtime.suites.relevance import tested_nothing


def doubt_about(
    execution: Execution,
    suite: Suite,
    history: Sequence[Execution],
    faults: Sequence[ActiveFault],
    *,
    has_baseline: bool,
) -> str:
    """Return why it is inconclusive, or "" if it is not."""
    if execution.doubt:
        return tested_nothing(execution.doubt)
    if overlooks_errors(execution, history, faults):
        return (
            f"the command overlooks errors: it passed after the faults, although {suite.on.name} "
            "still answered at least half of its requests with a status such as "
            f"{min(execution.traffic.server_errors)}"
        )
    skipped = execution.skipped - (execution.report.unfinished if execution.report else set())
    if skipped and faults and not has_baseline:
        return (
            f"a fault may be why tests were skipped: {listed(skipped)}; "
            f"add `run {suite.name}` before the first fault"
        )
    return ""


def overlooks_errors(
    execution: Execution, history: Sequence[Execution], faults: Sequence[ActiveFault]
) -> bool:
    """Return whether at least half of its requests stayed broken, and only since the faults.

    A few errors can be what a test asks for. So many mean that it does not look at the responses.
    """
    windows = [Period(each.record.start, end_of(each)) for each in faults]
    if not windows or overlaps_any(execution.start, execution.end, windows):
        return False
    earlier = (each.traffic.left_broken for each in history if each.end < min(windows).start)
    broken = execution.traffic.left_broken.difference(*earlier)
    return bool(broken) and 2 * len(broken) >= len(execution.traffic.last_statuses)


def remarks_on(execution: Execution, suite: Suite) -> Iterator[str]:
    """Yield what a pass has tolerated."""
    if errors := execution.traffic.server_errors:
        yield (
            f"{suite.name} passed, although {suite.on.name} answered some of its requests with "
            f"the status {min(errors)}"
        )
    if execution.report and (repeated := execution.report.repeated):
        yield f"tests of {suite.name} passed only when repeated: {listed(repeated)}"
