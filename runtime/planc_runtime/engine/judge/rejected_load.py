"""Detection of a load in which no request succeeded, as with an outdated token or a wrong path.

Such a load tests nothing, although the system responds and no expectation may notice.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.record.entries import Closed
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.reply_class import SERVED, UNANSWERED, ReplyClass

SUCCESSES = SERVED - {ReplyClass.REJECTED}
_WORST_RATIOS = {"lower": 1.0, "higher": 0.0}
_MAX_LISTED, _MAX_QUOTED = 3, 80


def rejected_workloads(record: RunRecord) -> Iterator[str]:
    """Describe each workload that got responses, but no successful one."""
    for name in (each.name for each in record.workloads):
        if not any_success(requests_of_loads(record.history, {name})):
            operations = list(requests_of_loads(record.history, {name}))
            if any(each.reply_class not in UNANSWERED for each in operations):
                yield f"no request of the workload {name} succeeded: {describe_errors(operations)}"


def tested_nothing(record: RunRecord, findings: Iterable[Finding], closed: Closed) -> bool:
    """Return whether no load succeeded, although the scenario did not intend that."""
    names = {each.name for each in record.workloads}
    if any_success(requests_of_loads(record.history, names)):
        return False
    if any(_accepts_total_failure(each.verdict) for each in findings):
        return False
    # A step may take a lock or inject a fault, to show that the load is then turned away.
    has_call = any(each.has_succeeded for each in closed.served_calls)
    return not (has_call and _are_explained(requests_of_loads(record.history, names), record))


def requests_of_loads(history: History, names: Collection[str]) -> Iterator[Operation]:
    return (each for each in history if each.workload in names and each.f != "final_read")


def _are_explained(requests: Iterable[Operation], record: RunRecord) -> bool:
    """Return whether each request was declined by the application or met a fault."""
    disturbed = record.whole_run().disturbed
    return all(
        each.reply_class is ReplyClass.REJECTED
        or disturbed.touches(each.invoked, each.completed or math.inf)
        for each in requests
    )


def any_success(operations: Iterable[Operation]) -> bool:
    return any(each.reply_class in SUCCESSES for each in operations)


def _accepts_total_failure(verdict: Verdict) -> bool:
    """Return whether a measure passed with its worst value, as `error rate == 100%` does."""
    data = verdict.data
    worst = _WORST_RATIOS.get(data.get("better", ""))
    is_ratio = verdict.result is Result.PASSED and data.get("unit") == "ratio"
    return is_ratio and worst is not None and data.get("value") == worst


def describe_errors(operations: Sequence[Operation]) -> str:
    counts = Counter((each.error or each.outcome.value)[:_MAX_QUOTED] for each in operations)
    listed = [f"{count:,} got {error}" for error, count in counts.most_common(_MAX_LISTED)]
    return ", ".join(listed + ["and others got other errors"] * (len(counts) > _MAX_LISTED))
