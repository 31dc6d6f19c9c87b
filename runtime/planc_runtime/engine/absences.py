"""HTTP 404 and 410 in calls and final reads, by the rule that `history.absent` applies to loads.

A call cannot wait for the end of the run to learn whether its URL is right. It takes the status for
"absent" at once, and the scenario is inconclusive if that read never found anything.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers.order import changed_nothing
from planc_runtime.checkers.values import canonical
from planc_runtime.history.absent import NOT_THERE
from planc_runtime.history.judged import judged_operation
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.nouns import Client

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


def found_nothing(client: Client, name: str, reply: Reply) -> bool:
    """Say whether a reply is 404 or 410 to a read."""
    not_found = reply.outcome is Outcome.FAIL and reply.error in NOT_THERE
    return not_found and client.operations[name].meaning.verb == "read"


class Absences:
    """Records which reads have worked in a scenario, and which were assumed to work."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._working: set[tuple[Client, str]] = set()
        self._assumed: dict[tuple[Client, str], str | None] = {}

    def record(self, client: Client, name: str, reply: Reply) -> None:
        """Record the reply to a call or to a read of the engine."""
        if reply.outcome is Outcome.OK:
            self._working.add((client, name))

    def is_proven(self, client: Client, name: str) -> bool:
        """Say whether this operation has ended ok in a call or a load, so that its URL is right."""
        if (client, name) not in self._working:
            loads = {each.name for each in self._stage.workloads if each.client is client}
            history = self._stage.history if loads else ()
            if any(
                o.f == name and o.workload in loads and o.outcome is Outcome.OK for o in history
            ):
                self._working.add((client, name))
        return (client, name) in self._working

    def interpreted(self, client: Client, name: str, reply: Reply) -> Reply:
        """Return the reply to a final read: a 404 that is proven to mean "absent" becomes ok."""
        self.record(client, name, reply)
        if found_nothing(client, name, reply) and self.is_proven(client, name):
            return Reply(Outcome.OK, node=reply.node, fields=reply.fields)
        return reply

    def assume(self, client: Client, name: str, reply: Reply) -> None:
        """Record that the scenario went on as if this reply meant "absent"."""
        self._assumed.setdefault((client, name), reply.error)

    def was_stored(self, client: Client, name: str, args: Sequence[Any]) -> bool:
        """Say whether the last call that changed the key of this read stored something there."""
        place = client.operations[name].meaning.key
        if place is None:
            return False
        key = canonical(args[place])
        changes = [
            change
            for called in self._stage.called.values()
            for change in map(judged_operation, called.history)
            if canonical(change.key) == key
            and change.f != "read"
            and change.outcome is not Outcome.FAIL
            and not changed_nothing(change)
        ]
        last = max(reversed(changes), key=lambda change: change.invoked, default=None)
        return last is not None and last.outcome is Outcome.OK and last.f in ("write", "cas")

    def doubts(self) -> Iterator[str]:
        """Yield a sentence for each read that was assumed to work and never did."""
        for (client, name), status in self._assumed.items():
            if not self.is_proven(client, name):
                yield (
                    f"{client.name}.{name} got {status} and never found a key, so its URL may be "
                    f"wrong: read a key that exists, or add `absent on {status}` to the client"
                )
