"""Detection of a load in which no request succeeded, as with an outdated token or a wrong path.

Such a load tests nothing, although the system responds and no expectation may notice.
"""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.engine.state.fault_periods import Period, overlaps_any
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.errors import Inconclusive
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.reply_class import SERVED, UNANSWERED, ReplyClass, in_plain_words
from planc_runtime.results.summary import ExpectationSummary

FIRST_SUCCESS_TIMEOUT = 5.0
"""Seconds for which the first fault of a running system waits for a request to succeed."""
_POLL_INTERVAL = 0.01
_SUCCESSES = SERVED - {ReplyClass.REJECTED}
_WORST_RATIOS = {"lower": 1.0, "higher": 0.0}
_MAX_LISTED, _MAX_QUOTED = 3, 80


@dataclass(frozen=True, slots=True)
class RejectedLoad:
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults

    def descriptions(self) -> Iterator[str]:
        """Describe each workload that got responses, but no successful one."""
        for name in dict.fromkeys(each.name for each in self.phases.workloads):
            if not _any_success(self._operations(name)):
                operations = list(self._operations(name))
                if any(each.reply_class not in UNANSWERED for each in operations):
                    errors = describe_errors(operations)
                    yield f"no request of the workload {name} succeeded: {errors}"

    def tested_nothing(self, expectations: Iterable[ExpectationSummary]) -> bool:
        """Return whether no load succeeded, although the scenario did not intend that."""
        if _any_success(self._operations()) or any(map(_accepts_total_failure, expectations)):
            return False
        # A step may take a lock or inject a fault, to show that the load is then turned away.
        calls = (each for calls in self.oplog.calls.values() for each in calls)
        return not (_any_success(calls) and self._are_explained())

    async def withhold_fault(self) -> None:
        """Raise Inconclusive instead of harming a running system for a load that cannot work."""
        if self.faults.all or not self.phases.workloads:
            return
        deadline = self.phases.now() + FIRST_SUCCESS_TIMEOUT
        while not _any_success(self._operations()):
            if self.phases.load_since is None or self.phases.now() >= deadline:
                if ended := [each for each in self._operations() if each.error]:
                    message = (
                        f"no request succeeded, so no fault was injected: {describe_errors(ended)}"
                    )
                    raise Inconclusive(message, help="check the client's credentials and paths")
                return
            await asyncio.sleep(_POLL_INTERVAL)

    def _operations(self, workload: str = "") -> Iterator[Operation]:
        names = {workload} if workload else {each.name for each in self.phases.workloads}
        return (e for e in self.oplog.history if e.workload in names and e.f != "final_read")

    def _are_explained(self) -> bool:
        """Return whether each request was declined by the application or met a fault."""
        windows = [
            Period(each.start, math.inf if each.end is None else each.end + SETTLE)
            for each in self.faults.windows()
        ]
        return all(
            each.reply_class is ReplyClass.REJECTED
            or overlaps_any(each.invoked, each.completed or math.inf, windows)
            for each in self._operations()
        )


def _any_success(operations: Iterable[Operation]) -> bool:
    return any(each.reply_class in _SUCCESSES for each in operations)


def _accepts_total_failure(expectation: ExpectationSummary) -> bool:
    """Return whether a measure passed with its worst value, as `error rate == 100%` does."""
    data = expectation.data
    worst = _WORST_RATIOS.get(data.get("better", ""))
    is_ratio = expectation.result is Result.PASSED and data.get("unit") == "ratio"
    return is_ratio and worst is not None and data.get("value") == worst


def describe_errors(operations: Sequence[Operation]) -> str:
    counts = Counter((each.error or each.outcome.value)[:_MAX_QUOTED] for each in operations)
    listed = [
        f"{count:,} got {in_plain_words(error)}" for error, count in counts.most_common(_MAX_LISTED)
    ]
    return ", ".join(listed + ["and others got other errors"] * (len(counts) > _MAX_LISTED))
