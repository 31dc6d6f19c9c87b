"""Record of the logins that `auth call` has repeated.

A client that logs in again keeps working when the service loses its sessions. Most plans want
that, so it is no failure, but a pass must not suggest that the sessions survived.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from planc_runtime.checkers.operation_formatting import plural

_ADVICE = "to test that a session survives, `call` the login in a client without `auth call`"


@dataclass(slots=True)
class SecondLogins:
    rejected: Counter[str] = field(default_factory=Counter)
    """The number of sessions that a node rejected, by client."""
    reconnected: set[str] = field(default_factory=set)
    """The clients whose calls logged in again for a new connection, without trying the session."""

    def count_rejection(self, client: str) -> None:
        self.rejected[client] += 1

    def remarks(self, *, had_faults: bool) -> Iterator[str]:
        for client, count in self.rejected.items():
            sessions = plural(count, "session")
            yield f"the client {client} logged in again after {sessions} got 401 or 403; {_ADVICE}"
        for client in sorted(self.reconnected - self.rejected.keys()) if had_faults else ():
            yield f"the client {client} logged in again for a new connection; {_ADVICE}"
