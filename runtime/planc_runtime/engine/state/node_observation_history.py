"""Record of when each node's status was known, and of the roles in which the node was seen.

Time in which a node is stopped, paused or starting counts as neither known nor unknown, because
such a node has no role. Any other time without a status is unknown.
"""

import contextlib
import json
import math
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.notifier import Notifier
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet, NodeView, field_of

STARTING = 5.0
"""Seconds after its start in which a node need not report a status."""


class Visibility(StrEnum):
    KNOWN = "known"
    AWAY = "away"
    """The node was not running, or had only just started."""
    SILENT = "silent"


_KNOWN = Visibility.KNOWN


@dataclass(frozen=True, slots=True)
class VisibleTime:
    """The seconds for which a node was known, silent and away."""

    known: float = 0.0
    silent: float = 0.0
    away: float = 0.0

    @property
    def of_time(self) -> float:
        """The fraction of time in which the node was known, excluding the time in which it was
        away.
        """
        total = self.known + self.silent
        return self.known / total if total else 1.0


@dataclass(slots=True)
class _Record:
    changes: list[tuple[float, Visibility]] = field(default_factory=list)
    incarnation: int = -1
    began: float = 0.0
    """The time at which this incarnation was first polled."""
    answered: int = -1
    """The last incarnation that responded."""
    unclear: str = ""
    """The reason why the last status does not determine a role."""


@dataclass(slots=True)
class RoleHolders:
    """The nodes that were seen in one role, with the last time, by the value of one status
    field.
    """

    values: dict[str, Any] = field(default_factory=dict)
    seen: dict[str, dict[ClusterNode, float]] = field(default_factory=dict)
    _largest: dict[tuple[float, tuple[NodeView, ...]], tuple[Any, tuple[ClusterNode, ...]]] = field(
        default_factory=dict
    )
    """The results of `largest_group` that are still valid."""
    _latest_since: float = -math.inf

    def add(self, value: Any, node: ClusterNode, now: float) -> None:
        # Most values are integers, such as terms or versions.
        key = str(value) if type(value) is int else _encode(value)
        self.values[key] = value
        nodes = self.seen.setdefault(key, {})
        if self._largest and nodes.get(node, -math.inf) < self._latest_since:
            self._largest.clear()
        nodes[node] = now

    def largest_group(
        self, since: float, among: tuple[NodeView, ...]
    ) -> tuple[Any, tuple[ClusterNode, ...]]:
        if (since, among) in self._largest:
            return self._largest[since, among]
        best: tuple[Any, tuple[ClusterNode, ...]] = (None, ())
        for key, nodes in self.seen.items():
            recent = tuple(node for node, last in nodes.items() if last >= since and node in among)
            if len(recent) > len(best[1]):
                best = (self.values[key], recent)
        self._largest[since, among] = best
        self._latest_since = max(self._latest_since, since)
        return best


_encode = json.JSONEncoder(sort_keys=True, default=repr).encode


class Observations:
    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._records: dict[ClusterNode, _Record] = {}
        self._seen_roles: set[tuple[str, str]] = set()
        self._holders: dict[tuple[str, str, str], RoleHolders] = {}
        self._leading: set[ClusterNode] = set()
        self.leaders: dict[str, list[ClusterNode]] = {}
        """For each cluster, the nodes that have become a leader, in order."""
        self.first_terms: dict[ClusterNode, tuple[float, float]] = {}
        """When each of these nodes was first seen to lead, and then in another role."""
        self.polled = Notifier()
        """Notifies after every poll of a node."""
        self.watchers: Counter[NodeView] = Counter()
        """For each node, the number of lines that follow its status now."""
        self.on_change: list[Callable[[bool], None]] = []
        """The functions that `changed` calls. They must not wait or change the nodes."""

    @contextlib.contextmanager
    def watching(self, nodes: Collection[NodeView]) -> Iterator[None]:
        """Have the status of some nodes polled in every period while the block runs."""
        self.watchers.update(nodes)
        try:
            yield
        finally:
            self.watchers.subtract(nodes)

    # --- updates from the observer and the nodes

    def changed(self, *, by_poll: bool = False) -> None:
        """Report that a node has entered a state that may be over before a task can see it."""
        for look in self.on_change:
            look(by_poll)

    def answered(self, node: ClusterNode, unclear: str = "") -> None:
        """Record that a node reported a status, with the reason if its role is unclear."""
        record = self._of(node)
        record.answered, record.unclear = node.starts, unclear
        if (role := node.role) is not None:
            self._seen_roles.add((node.cluster, role))
        self._note_leader(node, role == "leader")
        self.note(node)

    def _note_leader(self, node: ClusterNode, is_leader: bool) -> None:
        """A deposed leader that still claims the role does not take over again at each poll."""
        if not is_leader:
            if node in self._leading:
                since, until = self.first_terms[node]
                self.first_terms[node] = since, min(until, self._clock())
            self._leading.discard(node)
        elif node not in self._leading or not self._has_rival(node):
            leaders = self.leaders.setdefault(node.cluster, [])
            if node not in self._leading or leaders[-1] is not node:
                leaders.append(node)
            self._leading.add(node)
            self.first_terms.setdefault(node, (self._clock(), math.inf))

    def _has_rival(self, node: ClusterNode) -> bool:
        others = (each for each in self._leading if each is not node)
        return any(each.cluster == node.cluster and each.running for each in others)

    def note(self, node: ClusterNode) -> None:
        """Record a node's current visibility."""
        record, visibility = self._of(node), _KNOWN if node.known else self.visibility(node)
        if not record.changes or record.changes[-1][1] is not visibility:
            record.changes.append((self._clock(), visibility))

    # --- queries

    def visibility(self, node: ClusterNode) -> Visibility:
        if node.known:
            return Visibility.KNOWN
        return Visibility.AWAY if not node.running or self._is_starting(node) else Visibility.SILENT

    def _is_starting(self, node: ClusterNode) -> bool:
        """Return whether a node has only just started and need not have a status yet."""
        record = self._of(node)
        just_started = record.answered != node.starts and self._clock() - record.began < STARTING
        return just_started and node.service.status is not None

    def role_seen(self, cluster: str, role: str) -> bool:
        """Return whether any node of a cluster was ever seen in a role."""
        return (cluster, role) in self._seen_roles

    def unknown_reason(self, node: ClusterNode, role: str | None = None) -> str | None:
        """Return why a node may have a role, or any role, that was not observed. Otherwise return
        None.
        """
        unclear = self._of(node).unclear or None
        if unclear is None and node.known:
            return None
        match self.visibility(node):
            case Visibility.SILENT if node.service.status is None:
                return f"{node.service.name} declares no `status`"
            case Visibility.SILENT:
                return node.probe_error or "it has not been polled since"
            case Visibility.KNOWN if role is None or not self.role_seen(node.cluster, role):
                return unclear
        return None

    def stopped_responding(self, node: ClusterNode) -> bool:
        """Return whether a node reported a status earlier and has stopped responding."""
        return node.has_reported and self.visibility(node) is Visibility.SILENT

    def share(self, node: ClusterNode, since: float) -> VisibleTime:
        """Return how long a node was known, silent and away since a given time."""
        self.note(node)
        seconds = dict.fromkeys(Visibility, 0.0)
        changes = self._of(node).changes
        ends = [moment for moment, _ in changes[1:]] + [self._clock()]
        for (begin, visibility), end in zip(changes, ends, strict=True):
            seconds[visibility] += max(0.0, end - max(begin, since))
        return VisibleTime(
            seconds[Visibility.KNOWN], seconds[Visibility.SILENT], seconds[Visibility.AWAY]
        )

    def _of(self, node: ClusterNode) -> _Record:
        if (record := self._records.get(node)) is None:
            record = self._records[node] = _Record()
        if record.incarnation != node.starts:
            record.incarnation, record.began = node.starts, self._clock()
        return record

    def most_seen(
        self, cluster: Sequence[ClusterNode], among: NodeSet, role: str, by: str, since: float
    ) -> tuple[Any, NodeSet]:
        """Evaluate `count(ROLE(among) by FIELD)` in a cluster, which is tracked from now on."""
        key = (cluster[0].cluster, role, by)
        if key not in self._holders:
            self._holders[key] = RoleHolders()
            for node in cluster:
                self.record_role(node)
        value, holders = self._holders[key].largest_group(since, among.nodes)
        return value, NodeSet(holders)

    def record_role(self, node: ClusterNode) -> None:
        for (cluster, role, by), holders in self._holders.items():
            if node.cluster == cluster and node.role == role:
                with contextlib.suppress(Missing):
                    holders.add(field_of(node.status, by), node, self._clock())
