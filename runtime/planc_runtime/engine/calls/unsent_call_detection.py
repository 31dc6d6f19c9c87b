"""Detection of calls that never reached the system because of an error in the test.

Such a call did not succeed, but the system did not refuse it either. A refused connection or TLS
handshake is different: that is the system's response.
"""

from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import LATE, ReplyClass
from planc_runtime.plan.declarations.entities import Client

NOT_FOUND = 127
"""The exit status by which shells and container engines report a missing program."""


def why_unsent(client: Client, reply: Reply, faults: ActiveFaults) -> str:
    """Return why a call was never sent, or an empty string if the system saw or refused it."""
    found = reply.reply_class
    if (
        client.over == "exec"
        and client.program is None
        and (found is ReplyClass.CONNECTION_REFUSED or reply.fields.get("exit") == NOT_FOUND)
    ):
        return "its program could not be started"
    if found in (ReplyClass.LOGIN_FAILED, ReplyClass.NOT_SENT):
        return (reply.error or "").removeprefix("never sent: ") or "the client could not make it"
    silent = reply.outcome is Outcome.FAIL and found in LATE
    faulty = any(each.record.end is None for each in faults.all)
    if silent and client.token is not None and not faulty:
        return "the request for its token got no response"
    return ""
