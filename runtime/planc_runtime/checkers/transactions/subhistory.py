"""Projection of a transaction history onto a subset of its transactions, so that they are checked
alone.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.transactions.cycles import build_components
from planc_runtime.checkers.transactions.dependency_graph_builder import Dependencies
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.order_constraint_inference import EventGraph
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_inference import Key
from planc_runtime.checkers.transactions.version_order_backtracking import Refutation, refute
from planc_runtime.checkers.transactions.write_conflicts import find_conflicts


class Subhistory:
    """A subset of the transactions, with the ordering facts that the whole history implies for
    them.
    """

    def __init__(
        self,
        txns: Sequence[Transaction],
        keys: Sequence[Key],
        happened: Sequence[bool],
        chosen: Sequence[int],
    ) -> None:
        self.txns = [txns[number] for number in chosen]
        self.happened = [happened[number] for number in chosen]
        place = {number: position for position, number in enumerate(chosen)}
        self.keys = [_cut(key, place) for key in keys]

    def dependencies(self, orders: Sequence[Kind]) -> Dependencies:
        found = Dependencies(self.txns, self.keys, self.happened)
        if Kind.SESSION in orders:
            found.add_sessions()
        if Kind.REALTIME in orders:
            found.add_real_time()
        return found

    def refuted(
        self, orders: Sequence[Kind], *, snapshots: bool, budget: Budget, reasons: bool = False
    ) -> Refutation | None:
        """Return a refutation if no version order explains the transactions, or else None.

        With `reasons`, the refutation records the support of each inference, which takes extra
        time.
        """
        moments = self.moments(orders, snapshots=snapshots)
        moments.reasons = reasons
        return refute(moments, budget)

    def moments(self, orders: Sequence[Kind], *, snapshots: bool) -> EventGraph:
        """Return the constraint graph of known edges and undecided write orders."""
        found = self.dependencies(orders)
        all_nodes = range(found.graph.size + found.graph.waypoints)
        conflicts = find_conflicts(self.txns, found.keys, found.happened, snapshots=snapshots)
        known = build_components(found.graph, [all_nodes])[0]
        return EventGraph.of(known, conflicts, snapshots=snapshots)

    def without(self, left_out: set[int]) -> Subhistory:
        chosen = [number for number in range(len(self.txns)) if number not in left_out]
        return Subhistory(self.txns, self.keys, self.happened, chosen)


def _cut(key: Key, place: Mapping[int, int]) -> Key:
    """Restrict a key to some transactions. Lists keep only the elements that those appended."""
    part = Key(key.name, key.initial, key.is_list, deleted=key.deleted, overwritten=key.overwritten)
    for value, writers in key.twice.items():
        if some := [place[writer] for writer in writers if writer in place]:
            part.twice[value] = some
            part.writers[value] = some[0]
    for value, writer in key.writers.items():
        if writer in place:
            part.writers.setdefault(value, place[writer])
    part.last = {place[number]: value for number, value in key.last.items() if number in place}
    part.reads = [(place[n], _restrict_read(part, found)) for n, found in key.reads if n in place]
    part.follows = [
        (_restrict_read(part, found), place[n]) for found, n in key.follows if n in place
    ]
    part.chain = [value for value in key.chain if value in part.writers]
    return part


def _restrict_read(key: Key, found: Any) -> Any:
    if not key.is_list:
        return found
    return [value for value in key.listed(found) if value in key.writers]
