"""Exceptions that a transport raises when a request gets no response."""

from collections.abc import Mapping
from typing import Any

from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.limits import REPLY_SIZE
lazy from planc_runtime.clients.status_classes import class_of_status


class NotSent(Exception):
    """The request was never sent, because the connection was refused or could not be opened."""

    lasting = False
    """True if a retry on the same node would fail in the same way."""
    fields: Mapping[str, Any] = {}
    """What the server said, for the fields of the reply."""

    def __init__(self, reason: str, *, silence: bool = False) -> None:
        super().__init__(reason)
        self.word = "no connection" if silence else "connection refused"
        """The error that the history records. Plans match both as `connection refused`."""
        self.error_class = ReplyClass.UNREACHABLE if silence else ReplyClass.CONNECTION_REFUSED


class NoResponse(Exception):
    """The request may have arrived, but its result is unknown."""

    word = "connection lost"
    """The error that the history records. Plans match every subclass as `connection lost`."""
    error_class = ReplyClass.CONNECTION_LOST
    fields: Mapping[str, Any] = {}
    """What the server said, for the fields of the reply."""


class HungUp(NoResponse):
    """A fault made the client give up."""

    word = "the client hung up"


MAX_REPLY = int(REPLY_SIZE.most)


class ReplyTooLarge(NoResponse):
    """The client stopped reading a reply at its limit."""

    word = f"the reply is larger than {REPLY_SIZE.most_written}, which is planc's limit"
    error_class = ReplyClass.UNDECODABLE

    def __init__(self, reason: str = word) -> None:
        super().__init__(reason)


class Unsendable(NotSent):
    """An argument cannot be encoded, so the request was not sent to any node."""

    lasting = True

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"cannot be sent: {reason}"
        self.error_class = ReplyClass.NOT_SENT


class Rejected(NotSent):
    """The server answered the request that opens a stream with another HTTP status."""

    def __init__(self, status: int, body: bytes = b"") -> None:
        super().__init__(f"the server answered {status}")
        self.status = status
        self.fields = {"status": status}
        if body:
            self.fields = {**self.fields, "text": body.decode(errors="replace")}
        self.word = f"stream refused: {status}"
        self.error_class = class_of_status(status, Outcome.FAIL)
        self.lasting = status < 500
