"""Exception for a request that its protocol cannot encode."""

from __future__ import annotations

from planc_runtime.clients.outcome import NotSent


class Unsendable(NotSent):
    """An argument cannot be encoded, so the request was not sent to any node."""

    lasting = True

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"cannot be sent: {reason}"
