"""The choice of the operations of an aimed load whose records are read back one by one."""

import math
from collections.abc import Sequence

from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.verdict import FaultWindow
from planc_runtime.interfaces.reply_class import UNANSWERED

_SAMPLE = 5
"""How many of the operations that met no fault are read back, at the cost of one request each."""


def read_back_sample(
    operations: Sequence[Operation], faults: Sequence[FaultWindow]
) -> list[Operation]:
    """Return those that met a fault or failed, and an even sample of the rest, in their order."""
    served = [each for each in operations if each.succeeded]
    met: set[int] = set()
    for fault in faults:
        before = [e for e in served if (e.completed or e.invoked) < fault.start]
        after = [e for e in served if fault.end is not None and e.invoked > fault.end]
        # The last may have unfinished work, and the next may use a broken connection.
        distant = {*map(id, before[:-1]), *map(id, after[1:])}
        met |= set(map(id, served)) - distant
    rest = [id(each) for each in served if id(each) not in met]
    omitted = set(rest) - set(rest[:: math.ceil(len(rest) / _SAMPLE) or 1])
    # These never reached the service.
    omitted |= {
        id(e) for e in operations if e.outcome is Outcome.FAIL and e.reply_class in UNANSWERED
    }
    return [each for each in operations if id(each) not in omitted]
