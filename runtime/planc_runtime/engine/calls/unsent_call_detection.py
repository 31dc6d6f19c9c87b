"""Detection of calls that never reached the system because of an error in the test.

Such a call did not succeed, but the system did not refuse it either. A refused connection or TLS
handshake is different: that is the system's response.
"""

from __future__ import annotations

from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.entities import Client

NOT_FOUND = 127
"""The exit status by which shells and container engines report a missing program."""


def why_unsent(client: Client, reply: Reply, faults: ActiveFaults) -> str:
    """Return why a call was never sent, or an empty string if the system saw or refused it."""
    error = reply.error or ""
    if client.over == "exec" and (
        error == "connection refused" or reply.fields.get("exit") == NOT_FOUND
    ):
        return "its program could not be started"
    if error.startswith(("no token:", "no client:", "never sent:", "cannot be sent:")):
        return error.removeprefix("never sent: ")
    silent = reply.outcome is Outcome.FAIL and error in ("timeout", "no connection")
    faulty = any(each.record.end is None for each in faults.all)
    if silent and client.token is not None and not faulty:
        return "the request for its token got no response"
    return ""
