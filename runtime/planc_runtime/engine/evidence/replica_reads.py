"""The final reads at each replica, which show a write that only some of the nodes have lost."""

import asyncio
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.evidence.key_reader import PAUSE, Arguments, KeyReader, RetryTime
from planc_runtime.engine.evidence.refusing_followers import (
    may_be_silent,
    was_left_down,
    was_refused_before_faults,
)
from planc_runtime.engine.overload.patience import PATIENCE
from planc_runtime.engine.shards.ownership import Ownership
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import OFF_ROUTE
from planc_runtime.history.windows import CONVERGENCE
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.faults import FAULTS, HEALED_BY_START
from planc_vocabulary.operation_verbs import LOCAL_READ, OWNERS

_REJOIN = 3.0
"""Seconds for which a replica that answers may still refuse some of the keys."""
_IF_SHARDED = f"; if it does not own their keys, let the client's `{OWNERS}(k)` say so"
_Reads = dict[Hashable, Operation]
"""The last successful read of each key."""


@dataclass(slots=True)
class ReplicaReport:
    remarks: list[str] = field(default_factory=list)
    doubts: list[str] = field(default_factory=list)
    """Why the checks of the final state cannot pass."""
    replaced: list[str] = field(default_factory=list)
    """See `Route.replaced`."""


@dataclass(slots=True)
class ReplicaReads:
    reader: KeyReader
    faults: Sequence[FaultSummary]
    phases: RunPhases
    ownership: Ownership
    _answers: dict[str, _Reads] = field(default_factory=dict)
    """For each node that was asked. They include the answers to which it has redirected."""
    _due: dict[str, _Reads] = field(default_factory=dict)
    """For each of these nodes, the final reads of the keys that it must have."""
    _report: ReplicaReport = field(default_factory=ReplicaReport)

    async def compare_with(self, reads: Sequence[Operation]) -> ReplicaReport:
        """Repeat some final reads at each node that serves the client, and owns their keys.

        Only the answers that differ enter the history, where the checkers judge them. A follower
        that refuses by design thus leaves no key unread.
        """
        reference = _successes(reads)
        if not (reference and self.reader.route.has_shared_data):
            return self._report
        if fault := next(filter(self._may_hold_back, self.faults), None):
            self._report.remarks.append(
                f"the data of single nodes was not checked, because {fault.line} is not healed"
            )
            return self._report
        await self._ask_each_node(reference)
        await run_concurrently(map(self._ask_for_the_rest, self._expected()))
        await run_concurrently(map(self._await_copy, self._due))
        for node in list(filter(self._is_replaced_primary, self._due)):
            del self._due[node]
            self._report.replaced.append(node)
            self._report.remarks.append(
                f"the data of {self._name(node)} was not checked, because another node has taken "
                "over, and it has not rejoined"
            )
        self._record_differences()
        self._remark_on_unchecked(list(self._due))
        return self._report

    async def _ask_each_node(self, reference: _Reads) -> None:
        nodes, cluster = self.reader.serving_nodes, self.reader.cluster_tag.name or ""
        self._answers, self._due = {node: {} for node in nodes}, dict.fromkeys(nodes, reference)
        is_known = self.reader.is_sharded or self.ownership.is_announced(cluster)
        if is_known:
            await self._divide(reference)
        # The nodes are asked side by side, so that a silent one does not hold up the others.
        await run_concurrently(self._ask(e, _arguments(due)) for e, due in self._due.items())
        # A node that redirects all reads may just be a follower, but none may disown a local read.
        referring = (node for node in nodes if node in self.reader.referred)
        if not is_known and any(self._own(e) or self._asks_for_copies for e in referring):
            await self._divide(reference)

    async def _divide(self, reference: _Reads) -> None:
        """Leave each node of a sharded store the keys of its shard."""
        keys = await self.reader.keys_at_nodes(self.ownership, _arguments(reference))
        self.reader = replace(self.reader, is_sharded=keys is not None)
        if keys is not None:
            names = {node: [canonical(key) for (key,) in keys[node]] for node in self._due}
            self._due = {e: {k: reference[k] for k in own} for e, own in names.items() if own}

    @property
    def _asks_for_copies(self) -> bool:
        return self.reader.has_separate_local_read or self.reader.reads_redis_replicas

    def _expected(self) -> list[str]:
        """Return the nodes that must answer."""
        # That followers refuse the usual read says nothing about another request.
        if self._asks_for_copies:
            return list(self._due)
        if self.reader.is_sharded:
            return [node for node in self._due if self._own(node)]
        complete = [node for node, due in self._due.items() if len(self._own(node)) == len(due)]
        all_serve = len(complete) > 1 or not self._may_followers_refuse()
        return [node for node in self._due if all_serve or self._own(node)] if complete else []

    def _may_hold_back(self, fault: FaultSummary) -> bool:
        """Return whether a fault can still keep a running replica from catching up."""
        if fault.end is not None or fault.kind in HEALED_BY_START or fault.kind not in FAULTS:
            return False
        names = {self._name(each.node) for each in self.reader.endpoints}
        return FAULTS[fault.kind].lasts and not names.isdisjoint(fault.targets)

    def _may_followers_refuse(self) -> bool:
        """The client or the service must have said so, or a load seen it before the faults."""
        reader = self.reader
        if reader.client.route == "leader" or reader.referred:
            return True
        cluster, name = reader.cluster_tag.name, reader.read_operation.name
        reads = (o for o in reader.oplog.history if o.f == name and o.cluster == cluster)
        return was_refused_before_faults(reads, self.faults)

    async def _ask(self, node: str, keys: Sequence[Arguments], retry_for: float = 0.0) -> str:
        """Read some keys at a node, and return the error of the last read."""
        trial = replace(self.reader, history=History(), retry_time=RetryTime(retry_for))
        await trial.read(keys, node, retry_for)
        self._answers[node] |= _successes(trial.history)
        return next((each.error or "a refusal" for each in reversed(trial.history.operations)), "")

    def _own(self, node: str) -> _Reads:
        answers = self._answers[node].items()
        return {key: read for key, read in answers if read.node == node and key in self._due[node]}

    async def _ask_for_the_rest(self, node: str) -> None:
        """Give a node the time to start and to rejoin, and doubt one that keeps failing."""
        answers, reference, name = self._answers[node], self._due[node], self._name(node)
        if not answers:
            is_optional, first = self._may_be_silent(node), _arguments(reference)[:1]
            error = await self._ask(node, first, _REJOIN if is_optional else PATIENCE)
            if not (answers or is_optional):
                self._report.doubts.append(
                    f"{name} failed final reads that other nodes answered: {error}; if it has no "
                    f"data, write `stop {name} for good` above this line; if only a leader "
                    "answers, give the client `route leader`"
                )
        unread = [read.args for key, read in reference.items() if key not in answers]
        await self._ask(node, unread, _REJOIN if answers else 0.0)
        if answers and (count := len(reference.keys() - answers.keys())):
            advice = _IF_SHARDED if self.reader.referred.get(node) else ""
            self._report.doubts.append(
                f"{name} answered some final reads, but failed {count} that another node answered"
                f"{advice}"
            )

    def _may_be_silent(self, name: str) -> bool:
        nodes = self.reader.client_factory.topology.nodes_of(self.reader.cluster_tag.name or "")
        node = next(each for each in nodes if each.name == name)
        return may_be_silent(node, self.faults, self.phases)

    def _was_left_down(self, node: str, kinds: Collection[str]) -> bool:
        return was_left_down(self._name(node), kinds, self.faults, self.phases)

    def _is_replaced_primary(self, node: str) -> bool:
        """After a promotion by hand, the old primary leads on until someone demotes it."""
        reference = self._due[node]
        leaders = {each.node for each in self.reader.endpoints if each.leads and each.leads()}
        if self.reader.is_sharded:
            leaders &= {e for e, due in self._due.items() if not reference.keys().isdisjoint(due)}
        successors = {read.node for read in reference.values()}
        is_rival = node in leaders - successors and successors <= leaders
        return is_rival and self._was_left_down(node, HEALED_BY_START)

    async def _await_copy(self, node: str) -> None:
        """Wait out the lag that the plan's own reads cannot see, because it is no stale read."""
        now = self.reader.world.now
        deadline = now() + CONVERGENCE
        # A node reports its role only some time after its start.
        has_roles = any(each.leads for each in self.reader.endpoints)
        may_be_replaced = has_roles and self._was_left_down(node, HEALED_BY_START)
        while now() < deadline:
            differing = _differing(self._own(node), self._due[node])
            hidden = [read.args for read in differing if OFF_ROUTE in read.extra or may_be_replaced]
            if not hidden or self._is_replaced_primary(node):
                return
            await asyncio.sleep(PAUSE)
            await self._ask(node, hidden)

    def _record_differences(self) -> None:
        history = self.reader.history
        found = [*_differing(self._own(node), due) for node, due in self._due.items()]
        for read in sorted(found, key=lambda read: read.invoked):
            read.ended = -1
            history.end(history.begin(read))

    def _remark_on_unchecked(self, nodes: Sequence[str]) -> None:
        silent = [self._name(node) for node in nodes if not self._own(node)]
        if silent:
            self._report.remarks.append(
                f"the data of {', '.join(silent)} was not checked, because the final reads there "
                "were refused or redirected"
            )
        has_copies = self.reader.local_read or self._asks_for_copies or self.reader.is_of_routers
        if len(nodes) - len(silent) > 1 and not has_copies:
            self._report.remarks.append(
                "a node that forwards reads to another was not checked, because the client "
                f"{self.reader.client.name} has no `{LOCAL_READ}`"
            )

    def _name(self, node: str) -> str:
        return self.reader.cluster_tag.display_name(node)


def _successes(reads: Iterable[Operation]) -> _Reads:
    return {canonical(read.key): read for read in reads if read.outcome is Outcome.OK}


def _arguments(reads: _Reads) -> list[Arguments]:
    return [read.args for read in reads.values()]


def _differing(reads: _Reads, reference: Mapping[Hashable, Operation]) -> list[Operation]:
    return [read for key, read in reads.items() if _content(read) != _content(reference[key])]


def _content(read: Operation) -> object:
    """Each replica may list the elements of a set in its own order."""
    is_list = isinstance(read.value, list | tuple)
    return Counter(map(canonical, read.value)) if is_list else canonical(read.value)
