"""Recognition of a submitted form, which web frameworks acknowledge with 301 or 302."""

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.declarations.requests import Http

_WRITING_METHODS = ("POST", "PUT", "PATCH", "DELETE")


def is_submitted(operation: Operation, reply: Reply) -> bool:
    """Return whether a scenario goes on after a redirect, as a flow does.

    A read, or any operation with `returns`, has not got the response that it was written for.
    """
    return (
        reply.reply_class is ReplyClass.REDIRECTED
        and operation.returns is None
        and isinstance(operation.action, Http)
        and isinstance(method := operation.action.method, str)
        and method in _WRITING_METHODS
    )
