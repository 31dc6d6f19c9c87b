"""Selection of the operations whose failure no lack of CPU time explains."""

from planc_runtime.engine.overload.patience import PROMPT
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, FLOW_PROCESS, kind_of
from planc_runtime.interfaces.reply_class import KEY_MISSING, OUT_OF_TIME, UNANSWERED


def prompt_errors(operations: list[Operation]) -> set[int]:
    """Return the indices of the operations that promptly ended with an error.

    A flow counts by its last request, so a missed `until` is an error if that request got one.
    """
    found: set[int] = set()
    last_requests: dict[int, Operation] = {}
    ended = [o for o in with_absences(operations) if o.completed is not None]
    last_served = {(o.workload, o.f): o.invoked for o in ended if o.served}
    for each in sorted(ended, key=lambda o: (o.ended, kind_of(o) == FLOW)):
        if FLOW_PROCESS in each.extra:
            last_requests[each.extra[FLOW_PROCESS]] = each
        last = last_requests.pop(each.process, each) if kind_of(each) == FLOW else each
        if each.served or last.reply_class in OUT_OF_TIME:
            continue
        # A poll that finds nothing yet, or finds a pending result, may only be early.
        if each.reply_class in OUT_OF_TIME and (last.served or last.reply_class in KEY_MISSING):
            continue
        # A node that did not listen for a while may only have started slowly.
        is_back = last_served.get((each.workload, each.f), each.invoked) > each.invoked
        if last.reply_class in UNANSWERED and is_back:
            continue
        if last.completed is not None and last.completed - last.invoked < PROMPT:
            found.add(each.index)
    return found
