"""Recorder of the requests that one workload client sends within its flows."""

from collections.abc import Callable, Mapping
from typing import Any

from planc_runtime.history.columnar_buffer import Columns, Completion, Invocation
from planc_runtime.history.operation_kinds import FLOW_PROCESS, INTERNAL, KIND, REQUEST
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_vocabulary.operation_verbs import VERBS


class FlowJournal:
    """Implements `RequestJournal`."""

    def __init__(
        self,
        columns: Columns,
        invocations: Mapping[str, Invocation],
        process: Callable[[], int],
        renew_process: Callable[[], int],
    ) -> None:
        self._begin, self._end = columns.begin, columns.end
        self._plain = invocations
        self._current_process = process
        self._renew_process = renew_process
        self._process = self._index = -1
        self._flow = (-1, False)
        self._invocations: dict[str, Invocation] = {}
        self._completion = Completion()

    def begin_flow(self, verb: str) -> None:
        self._process = self._current_process()
        flow = (self._process, verb in VERBS)
        if flow != self._flow:
            extra = {KIND: REQUEST, FLOW_PROCESS: flow[0]} | ({INTERNAL: True} if flow[1] else {})
            self._flow = flow
            self._invocations = {k: each._replace(extra=extra) for k, each in self._plain.items()}

    def begin(self, operation: str, args: tuple[Any, ...], now: float) -> None:
        self._index = self._begin(self._invocations[operation], self._process, args, now, now)

    def end(self, reply: Reply, now: float) -> None:
        code = reply.fields.get("code")
        completion = (reply.outcome, reply.error, reply.node, reply.error_class, reply.extra, code)
        if self._completion[:] != completion:
            self._completion = Completion(*completion)
        self._end(self._index, now, self._completion, reply.value)
        if reply.outcome is Outcome.UNKNOWN:
            self._process = self._renew_process()
