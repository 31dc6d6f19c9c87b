"""Writer of the status events, which stores each change that matters and few others.

A counter changes at every poll. So a new status waits until a line reads it, until a role changes,
until a node or a fault starts or ends, or until it has been due for a second. The log thus has each
status that a verdict rests on, and the state of all nodes at each turn of the run.
"""

from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.recorder import Recorder
lazy from planc_runtime.results.status_differences import stored_form

_LONGEST_DELAY = 1.0


class _Report(NamedTuple):
    status: Any
    role: str | None
    at: float


class StatusLog:
    def __init__(self, recorder: Recorder, clock: Callable[[], float]) -> None:
        self._recorder = recorder
        self._clock = clock
        self._may_wait = not recorder.config.strategy.stores_each_status
        self._stored: dict[ClusterNode, _Report] = {}
        """The latest event of each node, from which its next one may be a difference."""
        self._waiting: dict[ClusterNode, _Report] = {}
        recorder.before_turn = self.store_all

    def changed(self, node: ClusterNode, status: Any, *, was_known: bool) -> None:
        """Take a status that differs from the node's previous one."""
        stored = self._stored.get(node)
        if self._may_wait and was_known and stored is not None and stored.role == node.role:
            self._waiting[node] = _Report(status, node.role, stored.at)
            node.store_status = partial(self._store_waiting, node)
            return
        self.store_all()
        if not was_known:
            self._stored.pop(node, None)
        self._store(node, status, node.role)

    def lost(self, node: ClusterNode) -> None:
        """Record that a node has stopped responding."""
        self._store_waiting(node)
        self._store(node, None, None)

    def store_if_due(self, node: ClusterNode) -> None:
        waiting = self._waiting.get(node)
        if waiting is not None and self._clock() - waiting.at >= _LONGEST_DELAY:
            self._store_waiting(node)

    def store_all(self) -> None:
        for node in list(self._waiting):
            self._store_waiting(node)

    def _store_waiting(self, node: ClusterNode) -> None:
        node.store_status = None
        if (waiting := self._waiting.pop(node, None)) is not None:
            self._store(node, waiting.status, waiting.role)

    def _store(self, node: ClusterNode, status: Any, role: str | None) -> None:
        earlier = self._stored.pop(node, None)
        form = {"fields": status} if earlier is None else stored_form(earlier.status, status)
        self._recorder.emit("status", node=node.display_name, role=role, **form)
        # No difference can refer to an event that is off the record.
        if self._recorder.is_recording:
            self._stored[node] = _Report(status, role, self._clock())
