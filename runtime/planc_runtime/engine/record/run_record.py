"""The record of one run: its operations, its entries, and the present state that they amount to."""

from collections import defaultdict
from collections.abc import Hashable, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Any

from planc_runtime.clients.error_samples import ErrorSamples
from planc_runtime.engine.overload.cpu_waits import CpuWaits
from planc_runtime.engine.record.entries import Entry, Gathered, HostDelays, Obtained
from planc_runtime.engine.record.facts import (
    BlockFacts,
    ClusterLinks,
    Fact,
    FaultFacts,
    KeyOwners,
    LoadFacts,
    Mark,
    NodeFacts,
    Progress,
    ReadBack,
    Rules,
    WorkloadFacts,
)
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.windows import Timeline
lazy from planc_runtime.checkers.shards import Shards


class RunRecord:
    """Entries are only appended. Every other attribute is derived from them."""

    def __init__(self) -> None:
        self.history = History()
        self.entries: list[Entry] = []
        self.errors = ErrorSamples()
        """The responses that an account quotes. They decide nothing, and are not stored."""
        self.overloaded: list[tuple[float, float]] = []
        self.cpu_waits = CpuWaits()
        self.evidence: dict[tuple[int, str, int], Obtained] = {}
        """What has been gathered for the examinations that are under way."""
        self._facts: dict[type, dict[Hashable, Any]] = defaultdict(dict)
        self._by_kind: dict[type, list[Any]] = defaultdict(list)

    def append(self, entry: Entry) -> None:
        self.entries.append(entry)
        if isinstance(entry, Fact):
            self._facts[type(entry)][entry.key] = entry
            if isinstance(entry, KeyOwners):
                self.shards.add(entry.cluster, entry.nodes, entry.keys)
            return
        self._by_kind[type(entry)].append(entry)
        if isinstance(entry, Gathered):
            self.evidence[entry.claim, entry.kind, entry.round] = entry.obtained
        elif isinstance(entry, HostDelays):
            self.overloaded += entry.overloaded
            self.cpu_waits.periods += entry.cpu_waits

    def note(self, fact: Fact) -> None:
        """Append a fact, unless it is the present state already."""
        if self._facts[type(fact)].get(fact.key) != fact:
            self.append(fact)

    def as_of(self, progress: Progress) -> RunRecord:
        """Return the record as it was when the run had made some progress."""
        earlier = RunRecord()
        earlier.history, earlier.errors = history_at(self.history.operations, progress), self.errors
        for entry in self.entries:
            earlier.append(entry)
            if isinstance(entry, Progress) and entry == progress:
                break
        return earlier

    def forget_evidence(self, claim: int) -> None:
        """End the examination of a claim. A later one must see the system as it is then."""
        self.evidence = {key: each for key, each in self.evidence.items() if key[0] != claim}

    def facts[F: Fact](self, kind: type[F]) -> list[F]:
        return list(self._facts[kind].values())

    def all[E: Entry](self, kind: type[E]) -> Sequence[E]:
        """Return the entries of a kind that is no fact."""
        return self._by_kind[kind]

    def _latest[F: Fact](self, default: F) -> F:
        found: F = self._facts[type(default)].get(None, default)
        return found

    @cached_property
    def shards(self) -> Shards:
        return Shards()

    @property
    def most_shards(self) -> int:
        return len(self.nodes) if self.rules.may_be_sharded else 1

    @property
    def rules(self) -> Rules:
        return self._latest(Rules())

    @property
    def progress(self) -> Progress:
        return self._latest(Progress())

    @property
    def read_back(self) -> ReadBack:
        return self._latest(ReadBack())

    @property
    def links(self) -> Sequence[tuple[str, str]]:
        return self._latest(ClusterLinks()).pairs

    @property
    def faults(self) -> list[FaultFacts]:
        return self.facts(FaultFacts)

    @property
    def nodes(self) -> list[NodeFacts]:
        return self.facts(NodeFacts)

    @property
    def workloads(self) -> list[WorkloadFacts]:
        return self.facts(WorkloadFacts)

    @property
    def blocks(self) -> list[BlockFacts]:
        return self.facts(BlockFacts)

    @property
    def loads(self) -> list[LoadFacts]:
        return [*block.loads for block in self.blocks]

    @property
    def clusters(self) -> dict[str, set[str]]:
        """The display names of the nodes of each cluster."""
        found = defaultdict(set)
        for node in self.nodes:
            found[node.cluster].add(node.name)
        return dict(found)

    def whole_run(self) -> Timeline:
        """Return the timeline from the start until now, including time without load."""
        windows = [each.window for each in self.faults if each.window is not None]
        marks = {each.name: each.at for each in self.facts(Mark)}
        return Timeline(0.0, self.progress.now, windows, marks)


def history_at(operations: Sequence[Operation], progress: Progress) -> History:
    """Return the history that a run had at some moment, given the one that it has stored."""
    return History(
        [
            each if each.ended < progress.events else _in_flight(each)
            for each in operations[: progress.operations]
        ]
    )


def _in_flight(operation: Operation) -> Operation:
    unanswered = replace(operation, completed=None, ended=-1, outcome=Outcome.UNKNOWN, node=None)
    return replace(unanswered, value=None, error=None, error_class=None)
