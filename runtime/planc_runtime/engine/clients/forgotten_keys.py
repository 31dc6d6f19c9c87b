"""Detection of the reads of a load that got 404 for a key with an acknowledged write.

Such an answer is an error, unless the key may have been deleted, or a replica may still be catching
up. Only the whole scenario shows that, because the write may belong to a call or an earlier run.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence
from math import inf
from typing import NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.sent_operations import only_reads
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.operation_kinds import FORGOTTEN, INTERNAL, verb_of
from planc_runtime.history.verdict import FaultWindow
from planc_runtime.history.windows import CONVERGENCE, SINGLE_NODE
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.flows import Flow
from planc_vocabulary.operation_semantics import VALUES
from planc_vocabulary.operation_verbs import VERBS

_STORING = frozenset({"write", "cas", "add", "append", "increment", "decrement"})
_ANY_KEY = sentinel("_ANY_KEY")
"""Stands for the keys that a change without a known meaning may delete."""


class _Sent(NamedTuple):
    client: Client
    operation: Operation

    @property
    def key(self) -> Hashable:
        place = self.client.operations[self.operation.f].meaning.key
        return None if place is None else canonical(self.operation.args[place])


def mark_forgotten_keys(
    operations: Sequence[Operation], oplog: OperationLog, phases: RunPhases, topology: Topology
) -> None:
    """Mark the erroneous 404s among `operations`, which are the history or its most recent part."""
    loads = {each.name: each.client for each in phases.workloads}
    misses = [o for o in operations if o.reply_class is ReplyClass.NOT_FOUND]
    if not (misses := [o for o in misses if o.workload in loads and verb_of(o) == "read"]):
        return
    changes = _Changes(oplog.other_changes)
    changes.add(_Sent(client, o) for (client, _), calls in oplog.calls.items() for o in calls)
    changes.add(_Sent(loads[o.workload], o) for o in operations if o.workload in loads)
    lag = _Lag(phases.whole_run().faults, topology)
    for read in (o for o in misses if FORGOTTEN not in o.extra and INTERNAL not in o.extra):
        writes = changes.surviving_writes(_Sent(loads[read.workload], read))
        if any(not lag.explains(write, read) for write in writes):
            # Operations share their `extra`.
            read.extra = read.extra | {FORGOTTEN: True}


class _Changes:
    """The acknowledged writes of each key, and whatever may have deleted it."""

    def __init__(self, other_changes: Iterable[float]) -> None:
        self._writes: dict[Hashable, list[Operation]] = defaultdict(list)
        self._deletions: dict[Hashable, list[tuple[float, float]]] = defaultdict(list)
        self._deletions[_ANY_KEY] = [(at, at) for at in other_changes]

    def add(self, operations: Iterable[_Sent]) -> None:
        for sent in operations:
            client, each = sent
            declared = client.operations.get(each.f)
            if declared is None or each.outcome is Outcome.FAIL or INTERNAL in each.extra:
                continue
            verb, roles = declared.meaning.verb, declared.meaning.roles
            is_erasure = any(
                role in VALUES and value is None
                for role, value in zip(roles, each.args, strict=False)
            )
            if verb in _STORING and not is_erasure:
                if each.outcome is Outcome.OK and not (verb == "cas" and each.value is False):
                    self._writes[_register(sent)].append(each)
            # The requests of a flow without a verb have entries of their own.
            elif (verb in VERBS or not isinstance(declared.action, Flow)) and not only_reads(
                client, each.f
            ):
                # A request without an answer may take effect at any later time.
                ended = each.completed if each.outcome is Outcome.OK else None
                key = sent.key if verb in VERBS and verb != "txn" else _ANY_KEY
                self._deletions[key].append((each.invoked, inf if ended is None else ended))
        for writes in self._writes.values():
            writes.sort(key=lambda each: each.invoked)

    def surviving_writes(self, sent: _Sent) -> Iterable[Operation]:
        """Return the writes that were acknowledged before a read, and that nothing has deleted."""
        read, writes = sent.operation, self._writes[_register(sent)]
        if not writes:
            return ()
        deletions = (*self._deletions[sent.key], *self._deletions[_ANY_KEY])
        answered = read.completed or read.invoked
        deleted = max((end for start, end in deletions if start <= answered), default=-inf)
        first, last = (
            bisect_right(writes, at, key=lambda each: each.invoked)
            for at in (deleted, read.invoked)
        )
        return (o for o in writes[first:last] if (o.completed or inf) <= read.invoked)


def _register(sent: _Sent) -> Hashable:
    """Return what a write and a read of the same data have in common.

    Without a login, each client with cookies is a visitor who may have data of its own.
    """
    client, operation = sent
    visitor = operation.process if client.cookies and client.token is None else None
    # A load names its keys, so only a register without a key needs its client.
    return operation.cluster, visitor, sent.key if isinstance(sent.key, str) else (client, sent.key)


class _Lag:
    """The time that replicas get to catch up, which is that of the final reads."""

    def __init__(self, faults: Sequence[FaultWindow], topology: Topology) -> None:
        clusters: dict[str, set[str]] = defaultdict(set)
        for node in topology.nodes():
            clusters[node.cluster].add(node.display_name)
        self._clusters, self._faults = clusters, faults
        has_replicas = any(len(nodes) > 1 for nodes in clusters.values())
        self._seconds = CONVERGENCE if has_replicas else SINGLE_NODE

    def explains(self, write: Operation, read: Operation) -> bool:
        """Return whether a write may not have reached the replica that answered a read."""
        acknowledged = since = write.completed or write.invoked
        for fault in self._faults:
            if fault.start > (read.completed or read.invoked):
                continue
            if fault.start >= acknowledged and self._leaves_no_source(fault, write, read):
                return False
            since = max(since, inf if fault.end is None else fault.end)
        return read.invoked < since + self._seconds

    def _leaves_no_source(self, fault: FaultWindow, write: Operation, read: Operation) -> bool:
        """Return whether a fault has restarted a whole cluster, which then has its data or not.

        Among several nodes, only the one that acknowledged the write must have it at once.
        """
        nodes = {node for each in fault.clusters for node in self._clusters[each]}
        if not (fault.restarts and nodes and nodes.issubset(fault.targets)):
            return False
        return self._seconds == SINGLE_NODE or read.display_node == write.display_node in nodes
