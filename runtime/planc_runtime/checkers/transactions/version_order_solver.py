"""Search for a version order of each key that explains all reads.

The order of the writes' completion bounds usually works, so it is tried first on the whole history.
If it closes a cycle, the transactions of that cycle are reordered while the rest stays fixed. If
that fails, the neighbouring transactions are reordered too. A subset without any valid order is a
violation. The whole history is rechecked until no cycle remains.
"""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.transactions.cycles import build_components
from planc_runtime.checkers.transactions.dependency_graph_builder import Dependencies
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.order_constraint_inference import EventGraph
from planc_runtime.checkers.transactions.subhistory import Subhistory
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_order_backtracking import refute
from planc_runtime.checkers.transactions.write_conflicts import (
    WriteConflict,
    by_group,
    find_conflicts,
)

_NON_RW_KINDS = (Kind.WW, Kind.WR, Kind.SESSION, Kind.REALTIME)
_ROUNDS = 12
"""The maximum number of repair rounds."""
_INITIAL_RADIUS = 8
"""The number of neighbours on each side of a cycle that are reordered. It doubles each round."""


def find_unorderable(
    txns: Sequence[Transaction],
    found: Dependencies,
    orders: Sequence[Kind],
    *,
    snapshots: bool,
    budget: Budget,
) -> Subhistory | None:
    """Return transactions that no version order explains, or None if a valid order exists.

    The known dependencies must have no cycle that the level forbids. With `snapshots`, transactions
    may overlap if they write different keys. Raises OutOfBudget if the search is undecided.
    """
    open_orders = find_conflicts(txns, found.keys, found.happened, snapshots=snapshots)
    if not any(each.readers for each in open_orders) and not (
        open_orders and found.graph.components()
    ):
        return None
    if Kind.REALTIME not in orders and _has_realtime_order(
        txns, found, open_orders, snapshots, budget
    ):
        return None
    return _CandidateOrder(txns, found, orders, open_orders, snapshots, budget).unordered()


def _has_realtime_order(
    txns: Sequence[Transaction],
    found: Dependencies,
    open_orders: Sequence[WriteConflict],
    snapshots: bool,
    budget: Budget,
) -> bool:
    """Return whether an order exists that also respects real time, which is much faster to find."""
    timed = found.in_time()
    cyclic_components = timed.graph.components()
    if cyclic_components and not snapshots:
        return False
    if any(
        each.apart(_NON_RW_KINDS) is not None
        for each in build_components(timed.graph, cyclic_components)
    ):
        return False
    orders = (Kind.SESSION, Kind.REALTIME)
    part = budget.part(budget.states // 4)
    try:
        return (
            _CandidateOrder(txns, timed, orders, open_orders, snapshots, part).unordered() is None
        )
    except OutOfBudget:
        return False


class _CandidateOrder:
    """A candidate version order for every key, repaired until it explains all reads."""

    def __init__(
        self,
        txns: Sequence[Transaction],
        found: Dependencies,
        orders: Sequence[Kind],
        open_orders: Sequence[WriteConflict],
        snapshots: bool,
        budget: Budget,
    ) -> None:
        self.txns = txns
        self.found = found
        self.orders = orders
        self.open_orders = {found.keys[each.key].name: each for each in open_orders}
        self.snapshots = snapshots
        self.budget = budget
        self._touched: dict[int, list[int]] = defaultdict(list)
        """The keys of each transaction, built lazily."""

    def unordered(self) -> Subhistory | None:
        radius = _INITIAL_RADIUS
        for _ in range(_ROUNDS):
            groups = self._cyclic_groups()
            if not groups:
                return None
            for group in self._reorder_groups(groups):
                some = [number for number in group if number < len(self.txns)]
                excerpt = self._reorder_range(min(some) - radius, max(some) + radius)
                if excerpt is not None:
                    return excerpt
            radius *= 2
        return self._reorder_range(0, len(self.txns))

    def _cyclic_groups(self) -> list[set[int]]:
        """Return the groups of transactions in which the candidate order closes a cycle."""
        guess = self.found.graph.copy()
        for each in self.open_orders.values():
            for source, target, kind in each.follows():
                guess.add(source, target, kind, each.key)
        cyclic_components = build_components(guess, guess.components())
        return [
            {*c.nodes}
            for c in cyclic_components
            if not self.snapshots or c.apart(_NON_RW_KINDS) is not None
        ]

    def _reorder_groups(self, groups: Sequence[set[int]]) -> list[set[int]]:
        """Reorder each group. Return the groups that have no valid order while the rest stays
        fixed.
        """
        stuck = []
        parts = by_group([*self.open_orders.values()], groups)
        for known, (some, decided) in zip(
            build_components(self.found.graph, groups), parts, strict=True
        ):
            moments = EventGraph.of(known, some, snapshots=self.snapshots)
            moments.suppose(decided)
            if refute(moments, self.budget) is None:
                self._adopt(moments.turns, {self.found.keys[each.key].name for each in some})
            else:
                stuck.append({*known.nodes})
        return stuck

    def _reorder_range(self, first: int, last: int) -> Subhistory | None:
        """Reorder a range of transactions. Return it if it has no valid order."""
        chosen = range(max(first, 0), min(last + 1, len(self.txns)))
        if not self._touched:
            for number, key in enumerate(self.found.keys):
                for txn in {*key.all_writers(), *(reader for reader, _ in key.reads)}:
                    self._touched[txn].append(number)
        touched = sorted({number for txn in chosen for number in self._touched[txn]})
        keys = [self.found.keys[number] for number in touched]
        excerpt = Subhistory(self.txns, keys, self.found.happened, chosen)
        names = {key.name for key in keys} & self.open_orders.keys()
        decided = [
            (reader - chosen.start, later - chosen.start)
            for name in names
            for reader, later in self.open_orders[name].from_outside(chosen)
        ]
        for supposed in (decided, ()):
            moments = excerpt.moments(self.orders, snapshots=self.snapshots)
            moments.suppose(supposed)
            if refute(moments, self.budget) is None:
                turns = {chosen.start + node: turn for node, turn in moments.turns.items()
                         if node < len(chosen)}  # fmt: skip
                self._adopt(turns, names)
                return None
        return excerpt

    def _adopt(self, turns: Mapping[int, int], names: Collection[object]) -> None:
        for name in names:
            self.open_orders[name].line_up(turns)
