"""Entry points of the isolation checkers, which search for the anomalies that a level forbids.

The method follows Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental
Observations" (VLDB 2020). Reads reveal the version order of each key, which implies dependencies
between transactions. An anomaly is either a read of a forbidden value or a dependency cycle.
"""

from collections.abc import Mapping
from typing import Any

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.transactions.cycles import (
    Component,
    Cycle,
    build_components,
    contract_cycle,
)
from planc_runtime.checkers.transactions.dependency_graph_builder import Dependencies
from planc_runtime.checkers.transactions.graph import Graph, Kind
from planc_runtime.checkers.transactions.levels import LEVELS, Level
from planc_runtime.checkers.transactions.read_anomalies import future_reads, remove_aborted_writes
from planc_runtime.checkers.transactions.read_atomic import find_fractured_read
from planc_runtime.checkers.transactions.transaction_parser import transactions
from planc_runtime.checkers.transactions.version_inference import collect
from planc_runtime.checkers.transactions.version_order_solver import find_unorderable
from planc_runtime.checkers.transactions.violation_reports import (
    CYCLES,
    cycle_violation,
    direct_violation,
    version_order_violation,
)
from planc_runtime.checkers.verdicts import inconclusive, passed
from planc_runtime.history import History, Verdict
from planc_vocabulary.phrases import plural
lazy from planc_runtime.checkers import HistoryCheck


def isolated(
    history: History, *, level: Level, options: Mapping[str, Any], budget: Budget
) -> Verdict:
    """Check that the transactions satisfy an isolation level.

    A transaction with an unknown outcome counts as committed if one of its writes was read.
    `data["anomaly"]` names the most severe anomaly, with the suffix "-session" or "-realtime" if
    the cycle needs such an edge. `data["rules_out"]` lists all levels that the anomaly violates.
    The option `initial` is the initial value of registers.
    """
    txns = transactions(history, options.get("initial"))
    if not any(txn.committed for txn in txns):
        return inconclusive(level.name, "no transaction was committed")
    keys, anomalies = collect(txns, options.get("initial"))
    uncommitted = "G1a" not in level.forbidden
    if uncommitted:
        anomalies += future_reads(txns, keys)
    anomalies += remove_aborted_writes(txns, keys, uncommitted=uncommitted)
    unsupported_key = next((key for key in keys if key.changed_by), None)
    keys = [key for key in keys if not key.changed_by]
    found = Dependencies(txns, keys, updates="lost-update" in level.forbidden)
    forbidden = [a for a in (*anomalies, *found.anomalies) if a.name in level.forbidden]
    if forbidden:
        return direct_violation(level, txns, forbidden)
    for order in (None, *level.extra):
        if order is Kind.SESSION:
            found.add_sessions()
        elif order is Kind.REALTIME:
            found.add_real_time()
        cycle = _most_severe_cycle(found.graph, level, order)
        if cycle is not None:
            return cycle_violation(level, txns, found, order, *cycle)
    if "fractured-read" in level.forbidden and "G-single" not in level.forbidden:
        fractured_cycle = find_fractured_read(found)
        if fractured_cycle is not None:
            return cycle_violation(level, txns, found, None, "G-single", fractured_cycle)
    if "no-version-order" in level.forbidden:
        try:
            unorderable = find_unorderable(
                txns, found, level.extra, snapshots=level.snapshots, budget=budget
            )
        except OutOfBudget as error:
            return inconclusive(
                level.name, f"the version order of some writes is undecided: {error}"
            )
        if unorderable is not None:
            return version_order_violation(level, unorderable, budget)
    if unsupported_key is not None:
        change = f"{unsupported_key.changed_by!r} changes {value_text(unsupported_key.name)}"
        reason = f"{change}: only reads, writes and appends can be checked"
        return inconclusive(level.name, reason)
    if not any(key.reads for key in keys):
        return inconclusive(level.name, "no transaction read anything, so nothing was tested")
    if not any(key.writers for key in keys):
        return inconclusive(level.name, "no transaction wrote anything, so nothing was tested")
    committed = sum(txn.committed for txn in txns)
    edges = len(found.graph.sources)
    shown = "shows" if committed == 1 else "show"
    counted = plural(committed, "transaction")
    measured = f"{counted} {shown} no anomaly that {level.name} forbids"
    if "G2-item" in level.forbidden and all(key.is_list for key in keys):
        measured = f"{counted} can be put in a serial order"
    return passed(level.name, measured, checked=committed, dependencies=edges)


def serializable(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that the transactions are equivalent to some serial order.

    With the option `strict`, the order must also respect real time, as in "strict-serializable".
    """
    level = LEVELS["strict-serializable" if options.get("strict") else "serializable"]
    return isolated(history, level=level, options=options, budget=budget)


def _checker_for(name: str) -> HistoryCheck:
    def check(history: History, /, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
        return isolated(history, level=LEVELS[name], options=options, budget=budget)

    check.__doc__ = f"Check that the transactions show no anomaly that {name} forbids."
    return check


read_uncommitted = _checker_for("read-uncommitted")
read_committed = _checker_for("read-committed")
read_atomic = _checker_for("read-atomic")
snapshot_isolated = _checker_for("snapshot-isolated")
strong_snapshot_isolated = _checker_for("strong-snapshot-isolated")
repeatable_read = _checker_for("repeatable-read")
session_serializable = _checker_for("session-serializable")
strict_serializable = _checker_for("strict-serializable")


def _most_severe_cycle(graph: Graph, level: Level, order: Kind | None) -> tuple[str, Cycle] | None:
    nodes = graph.components(without=_irrelevant_edge_kinds(level))
    if not nodes:
        return None
    found = build_components(graph, nodes)
    extra = () if order is None else tuple(k for k in level.extra if k <= order)
    for name in CYCLES:
        if name not in level.forbidden or name == "fractured-read":
            continue
        for component in found:
            cycle = _cycle(component, name, extra)
            if cycle is not None:
                return name, contract_cycle(cycle, graph.size)
    return None


def _irrelevant_edge_kinds(level: Level) -> tuple[Kind, ...]:
    """Return the edge kinds that occur in no cycle that the level forbids."""
    if "G-single" in level.forbidden:
        return ()
    return (Kind.RW,) if "G1c" in level.forbidden else (Kind.RW, Kind.WR)


def _cycle(component: Component, name: str, extra: tuple[Kind, ...]) -> Cycle | None:
    match name:
        case "G0":
            return component.cycle(Kind.WW, (Kind.WW, *extra))
        case "G1c":
            return component.cycle(Kind.WR, (Kind.WW, Kind.WR, *extra))
        case "G-single":
            return component.cycle(Kind.RW, (Kind.WW, Kind.WR, *extra))
        case "G-nonadjacent":
            return component.apart((Kind.WW, Kind.WR, *extra))
        case _:
            return component.cycle(Kind.RW, (Kind.WW, Kind.WR, Kind.RW, *extra))
