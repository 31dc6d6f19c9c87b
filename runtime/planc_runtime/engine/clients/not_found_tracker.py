"""Tracker that decides whether an HTTP 404 or 410 in a call or final read means that a key is
absent.

A call cannot wait until the end of the run to learn whether its URL is correct. It treats the
status as "key absent" immediately, and the scenario is inconclusive if that read never finds a key.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import changed_nothing
from planc_runtime.engine.record.entries import AbsentAnswers
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.http_not_found import absence_declaration
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_vocabulary.operation_verbs import PERSISTENT_VERBS


def is_not_found(client: Client, name: str, reply: Reply) -> bool:
    """Return whether a reply is a 404 or 410 response to a read."""
    not_found = reply.reply_class is ReplyClass.NOT_FOUND
    return not_found and client.operations[name].meaning.verb == "read"


class AbsentKeys:
    """Tracker of the reads that have succeeded in a scenario, and of those assumed to work."""

    def __init__(self, oplog: OperationLog, phases: RunPhases) -> None:
        self._oplog = oplog
        self._phases = phases
        self._working: set[tuple[Client, str]] = set()
        self._assumed: dict[tuple[Client, str], object] = {}
        self._excused_errors: list[str | None] = []

    def record(self, client: Client, name: str, reply: Reply) -> None:
        """Record the reply to a call or to a final read."""
        if reply.outcome is Outcome.OK:
            self._working.add((client, name))

    def is_proven(self, client: Client, name: str) -> bool:
        """Return whether the operation has succeeded in a call or a load, which validates its
        URL.
        """
        if (client, name) not in self._working:
            loads = {each.name for each in self._phases.workloads if each.client is client}
            history = self._oplog.history if loads else ()
            if any(
                o.f == name and o.workload in loads and o.outcome is Outcome.OK for o in history
            ):
                self._working.add((client, name))
        return (client, name) in self._working

    def interpreted(self, client: Client, name: str, reply: Reply) -> Reply:
        """Return the reply to a final read, turning a 404 that is known to mean "absent" into
        ok.
        """
        self.record(client, name, reply)
        is_missing = (
            is_not_found(client, name, reply) or reply.reply_class is ReplyClass.NEVER_FOUND
        )
        if is_missing and self.is_proven(client, name):
            return Reply(Outcome.OK, node=reply.node, fields=reply.fields)
        return reply

    def assume(self, client: Client, name: str, reply: Reply) -> None:
        """Record that the scenario continued as if this reply meant "absent"."""
        self._assumed.setdefault((client, name), reply.fields.get("status", reply.error))

    def excuse(self, client: Client, name: str, reply: Reply) -> None:
        """Record that a `call` which must succeed went on after this reply."""
        self.assume(client, name, reply)
        self._excused_errors.append(reply.error)

    def passed_over(self) -> Iterator[AbsentAnswers]:
        if self._excused_errors:
            yield AbsentAnswers(tuple(self._excused_errors))

    def may_be_absent(self, client: Client, name: str, args: Sequence[Any]) -> bool:
        """Return whether a read names something that no call has stored a value in."""
        if not args:
            # It names the client's only register, until it has found a value there.
            verbs = [
                each.meaning.verb for each in client.operations.values() if each.meaning.key is None
            ]
            is_empty = "delete" in verbs or not self.is_proven(client, name)
            return is_empty and any(verb in PERSISTENT_VERBS for verb in verbs)
        place = client.operations[name].meaning.key
        if place is None:
            return True
        key = canonical(args[place])
        changes = [
            change
            for called in self._oplog.call_histories.values()
            for change in map(normalize_operation, called.history)
            if canonical(change.key) == key
            and change.f != "read"
            and change.outcome is not Outcome.FAIL
            and not changed_nothing(change)
        ]
        last = max(reversed(changes), key=lambda change: change.invoked, default=None)
        return last is None or last.outcome is not Outcome.OK or last.f not in ("write", "cas")

    def inconclusive_reasons(self) -> Iterator[str]:
        """Yield a reason for each read that was assumed to work but never succeeded."""
        for (client, name), status in self._assumed.items():
            if not self.is_proven(client, name):
                yield (
                    f"{client.name}.{name} got {status} and never found a key, so its URL may be "
                    f"wrong: read a key that exists, or add `{absence_declaration(status)}` "
                    "to the client"
                )
