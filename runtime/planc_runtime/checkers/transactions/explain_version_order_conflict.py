"""Step-by-step explanation of why no version order exists for the writes of a key."""

from collections.abc import Iterator, Sequence

from planc_runtime.checkers.operation_formatting import describe, value_text
from planc_runtime.checkers.transactions.cycles import Edge, contract_cycle, contract_path
from planc_runtime.checkers.transactions.dependency_graph_builder import Dependencies
from planc_runtime.checkers.transactions.explain_dependency import explain_edge
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.order_constraint_inference import Inference, Step
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_order_backtracking import (
    CaseSplit,
    CycleRefutation,
    Refutation,
)

_MAX_LINES = 40


class OrderExplanation:
    """A refutation rendered as text and, if it has no case split, as one dependency cycle."""

    def __init__(self, found: Dependencies, txns: Sequence[Transaction], why: Refutation) -> None:
        self.txns = txns
        self.keys = found.keys
        self._why = why
        graph = found.graph
        columns = zip(graph.sources, graph.targets, graph.kinds, graph.keys, strict=True)
        edges = [Edge(s, t, Kind(kind), key) for s, t, kind, key in columns]
        self._known = {(e.source, e.target, e.kind is Kind.RW): e for e in reversed(edges)}
        self._concluded: dict[Edge, Inference] = {}
        self._labels: dict[int, str] = {}
        self.cycle = self._cycle(why) if isinstance(why, CycleRefutation) else []
        for edge in self.cycle:
            self._label(edge.source)

    @property
    def about(self) -> int:
        """The key whose versions cannot be ordered."""
        if isinstance(self._why, CaseSplit):
            return self._why.key
        return next((edge for edge in self.cycle if edge in self._concluded), self.cycle[0]).key

    def reasons(self) -> list[str]:
        """Return the explanation of each edge of the cycle."""
        return [self._reason(edge) for edge in self.cycle]

    def lines(self) -> list[str]:
        """Return the transactions, the edges of the cycle, and the support of the inferred
        edges.
        """
        steps = list(dict.fromkeys(self._explain(self._why)))
        transaction_lines = [
            f"{label}: {describe(self.txns[n].operation)}" for n, label in self._labels.items()
        ]
        lines = [*transaction_lines, *steps]
        return [*lines[:_MAX_LINES], "..."] if len(lines) > _MAX_LINES else lines

    def _explain(self, why: Refutation) -> Iterator[str]:
        if isinstance(why, CycleRefutation):
            yield from self._steps(why, self._cycle(why))
            return
        name = value_text(self.keys[why.key].name)
        for one, other, then in (
            (why.one, why.other, why.one_first),
            (why.other, why.one, why.other_first),
        ):
            yield f"if {self._label(one)} wrote {name} before {self._label(other)}:"
            yield from self._explain(then)

    def _steps(self, why: CycleRefutation, edges: Sequence[Edge]) -> Iterator[str]:
        pending, explained = list(edges), set()
        while pending:
            edge = pending.pop(0)
            if edge in explained:
                continue
            explained.add(edge)
            ends = f"{self._label(edge.source)} comes before {self._label(edge.target)}"
            yield f"{ends}: {self._reason(edge)}"
            if edge in self._concluded:
                support = self._edges(why, self._concluded[edge].support)
                pending += contract_path(support, why.about.size)

    def _reason(self, edge: Edge) -> str:
        why = self._concluded.get(edge)
        if why is None:
            return explain_edge(edge, self.keys)
        name = value_text(self.keys[why.key].name)
        source, target = self._label(edge.source), self._label(edge.target)
        if not why.support:
            if edge.kind is Kind.WW:
                return f"it wrote {name} first, by assumption"
            return (
                f"it read the version of {name} written by {self._label(why.writer)}, which "
                f"{target} then overwrote"
            )
        if why.reader == why.writer:
            return f"both wrote {name}, so one committed before the other began"
        if edge.kind is Kind.WW:
            reader = self._label(why.reader)
            return (
                f"{reader} read the version of {name} written by {target}, and comes after "
                f"{source}, which also wrote {name}"
            )
        writer = self._label(why.writer)
        return (
            f"it read the version of {name} written by {writer}, and {target}, which also wrote "
            f"{name}, comes after {writer}"
        )

    def _label(self, number: int) -> str:
        return self._labels.setdefault(number, f"T{len(self._labels) + 1}")

    def _cycle(self, why: CycleRefutation) -> list[Edge]:
        return contract_cycle(self._edges(why, why.steps), why.about.size)

    def _edges(self, why: CycleRefutation, steps: Sequence[Step]) -> list[Edge]:
        """Convert steps between events to edges, omitting steps within one transaction."""
        found = []
        for step in steps:
            source, target = (why.about.node(moment) for moment in step)
            if source == target:
                continue
            edge = self._seen(source, target, why.about.is_overtaking(step))
            if edge is None:
                reason = why.about.conclusions[step]
                kind = Kind.RW if source == reason.reader != reason.writer else Kind.WW
                edge = Edge(source, target, kind, reason.key)
                self._concluded.setdefault(edge, reason)
            found.append(edge)
        return found

    def _seen(self, source: int, target: int, overtaking: bool | None) -> Edge | None:
        """Return the observed dependency between two transactions. `overtaking` selects or excludes
        rw.
        """
        wanted = (False, True) if overtaking is None else (overtaking,)
        found = (self._known.get((source, target, each)) for each in wanted)
        return next((edge for edge in found if edge is not None), None)
