"""The effect of a fault that loses the answers to planc's clients.

A backend counts packets. But a client that needs an answer before it can send its request, as in a
TLS handshake or a login, loses packets without losing the answer to any request.
"""

from collections.abc import Iterator
from math import inf

from planc_runtime.engine.clients.sent_operations import sent_operations
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, kind_of
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import LATE, ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.statements.actions import Fault

_NO_ANSWER_LOST = (
    "no answer was lost, because no request was sent: its connection or its login needed an "
    "answer first; make a call before the fault, so that the connection is open"
)


def discount_unsent_requests(faults: ActiveFaults, oplog: OperationLog, phases: RunPhases) -> None:
    """Take the effect away from each such fault that has only kept requests from being sent."""
    for fault in filter(_is_of_answers, faults.all):
        met = list(_requests_during(fault, oplog, phases))
        if met and all(_was_unsent(client, each) for client, each in met):
            fault.record.met, fault.record.effect = 0, _NO_ANSWER_LOST


def _is_of_answers(fault: ActiveFault) -> bool:
    statement = fault.statement
    if not isinstance(statement, Fault) or len(fault.sides) != 2 or fault.sides[1]:
        return False
    is_one_way = statement.links is not None and statement.links.kind == "to"
    return fault.kind == "partition_one_way" or (fault.kind == "drop" and is_one_way)


def _requests_during(
    fault: ActiveFault, oplog: OperationLog, phases: RunPhases
) -> Iterator[tuple[Client, Operation]]:
    start, end, targets = fault.record.start, fault.record.end or inf, fault.record.targets
    for client, each in sent_operations(oplog, phases):
        overlaps = each.invoked < end and (each.completed is None or each.completed > start)
        # A balancer may have chosen any node.
        if overlaps and kind_of(each) != FLOW and (not each.node or each.display_node in targets):
            yield client, each


def _was_unsent(client: Client, request: Operation) -> bool:
    """With `fail on timeout`, a request that was sent fails in the same way."""
    is_late = request.reply_class in LATE and "timeout" not in client.fail_on
    is_kept_back = is_late or request.reply_class is ReplyClass.LOGIN_FAILED
    return request.outcome is Outcome.FAIL and is_kept_back
