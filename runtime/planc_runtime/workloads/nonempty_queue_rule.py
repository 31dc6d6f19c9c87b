"""Workload rule that keeps one queue non-empty, so that message loss in a restart is detectable."""

from __future__ import annotations

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.operation_rules import GeneratedOperation, Rule, Substitute, key_of
from planc_runtime.workloads.spec import LoadSpec

_MIN_BACKLOG = 2
"""Minimum number of acknowledged messages that stay in the queue."""


class Backlog(Rule):
    """Turns a dequeue that would empty the first queue into an enqueue. Others can run empty."""

    def __init__(self, spec: LoadSpec, substitute: Substitute) -> None:
        self._substitute = substitute
        self._queues = (None, f"{spec.key_prefix}-0")
        self._waiting = 0
        """Messages that are certainly in the queue, unless it has lost them."""

    @staticmethod
    def applies_to(spec: LoadSpec) -> bool:
        verbs = {spec.operations[name].meaning.verb for name in spec.mix if spec.mix[name]}
        return {"enqueue", "dequeue"} <= verbs

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if op[0].meaning.verb != "dequeue" or key_of(op) not in self._queues:
            return op
        if self._waiting <= _MIN_BACKLOG:
            op = self._substitute("enqueue", key_of(op), process)
        if op[0].meaning.verb == "dequeue":
            self._waiting = max(0, self._waiting - 1)
        return op

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        if key_of(op) not in self._queues:
            return
        verb = op[0].meaning.verb
        if (verb, reply.outcome) in (("enqueue", Outcome.OK), ("dequeue", Outcome.FAIL)):
            self._waiting += 1
        elif verb == "dequeue" and isinstance(reply.value, list | tuple):
            self._waiting = max(0, self._waiting + 1 - len(reply.value))
