"""Workload rule that keeps one queue non-empty, so that message loss in a restart is detectable."""

from collections.abc import Callable
from math import inf

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.operation_rules import GeneratedOperation, Rule, Substitute, key_of
from planc_runtime.workloads.spec import LoadSpec

MIN_BACKLOG = 2
"""Minimum number of acknowledged messages that stay in the queue."""
_NOTICE, _SHORTEST_NOTICE = 20, 0.02
"""The operations, and the seconds, before a scheduled fault in which the backlog is built."""


class Backlog(Rule):
    """Puts an enqueue before a dequeue that would empty the first queue. Others can run empty."""

    def __init__(
        self,
        spec: LoadSpec,
        substitute: Substitute,
        clock: Callable[[], float],
        faults: FaultReader | None,
    ) -> None:
        self._substitute, self._clock, self._faults = substitute, clock, faults
        rate = spec.rate.end if spec.rate else spec.clients / spec.think if spec.think else inf
        self._notice = max(_SHORTEST_NOTICE, _NOTICE / (rate or 1.0))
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
        if self._waiting <= MIN_BACKLOG and not self._is_too_early():
            op = self._substitute("enqueue", key_of(op), process)
        if op[0].meaning.verb == "dequeue":
            self._waiting = max(0, self._waiting - 1)
        return op

    def _is_too_early(self) -> bool:
        """A mix of mostly dequeues can spare enqueues for only a moment."""
        upcoming = self._faults().upcoming if self._faults else ()
        at = next((each.at for each in upcoming if each.interrupts), -inf)
        return self._clock() < at - self._notice

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        if key_of(op) not in self._queues:
            return
        verb = op[0].meaning.verb
        if (verb, reply.outcome) in (("enqueue", Outcome.OK), ("dequeue", Outcome.FAIL)):
            self._waiting += 1
        elif verb == "dequeue" and isinstance(reply.value, list | tuple):
            self._waiting = max(0, self._waiting + 1 - len(reply.value))
