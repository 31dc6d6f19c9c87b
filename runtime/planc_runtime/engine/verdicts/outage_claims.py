"""Recognition of a plan that expects errors after its faults, as opposed to tolerating them."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.history.history import History
from planc_runtime.history.operation import Outcome
from planc_runtime.history.verdict import Result
from planc_runtime.history.windows import Timeline
from planc_runtime.interfaces.reply_class import REFUSED
from planc_runtime.results.summary import ExpectationSummary

CLAIMS_OUTAGE = "claims_outage"
"""The data key of a measure that passed, and would not have if the system had recovered."""


def as_if_recovered(history: History, timeline: Timeline) -> History | None:
    """Return a history in which everything after the last heal succeeds, if that is another one."""
    ends = [e.end for e in timeline.faults if e.end is not None and e.end < timeline.end]
    healed = max(ends, default=None)
    if healed is None or all(o.served or o.invoked < healed for o in history):
        return None
    return History(
        [o if o.invoked < healed else replace(o, outcome=Outcome.OK, error=None) for o in history]
    )


def is_outage_claimed(
    expectations: Iterable[ExpectationSummary], oplog: OperationLog, healed: float
) -> bool:
    """Return whether a measure demands errors after the heal, or a step has accepted one."""
    if any(e.result is Result.PASSED and e.data.get(CLAIMS_OUTAGE) for e in expectations):
        return True
    last_calls = (calls[-1] for calls in oplog.calls.values() if calls)
    return oplog.http_error_at >= healed or any(
        o.invoked >= healed and not (o.served or o.reply_class in REFUSED) for o in last_calls
    )
