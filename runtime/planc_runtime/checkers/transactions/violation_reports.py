"""Conversion of isolation anomalies to failed verdicts, with names and explanations."""

from collections.abc import Iterator, Sequence

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.counterexample import Dependency
from planc_runtime.checkers.operation_formatting import describe, value_text
from planc_runtime.checkers.transactions.cycles import Edge
from planc_runtime.checkers.transactions.dependency_graph_builder import Dependencies
from planc_runtime.checkers.transactions.explain_dependency import (
    also_known_as,
    explain_edge,
    special_case,
)
from planc_runtime.checkers.transactions.explain_version_order_conflict import OrderExplanation
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.levels import ALSO_KNOWN_AS, Level, violated_levels
from planc_runtime.checkers.transactions.minimize import minimize
from planc_runtime.checkers.transactions.subhistory import Subhistory
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_inference import Anomaly, Key
from planc_runtime.checkers.verdicts import violated
from planc_runtime.history import Operation, Verdict
from planc_vocabulary.phrases import plural

CYCLES = {
    "G0": "write-write dependencies form a cycle",
    "G1c": "write-write and write-read dependencies form a cycle",
    "G-single": "one anti-dependency (a read of an overwritten version) closes a cycle",
    "G-nonadjacent": "non-adjacent anti-dependencies (reads of overwritten versions) close a cycle",
    "G2-item": "anti-dependencies (reads of overwritten versions) close a cycle",
}
"""The description of each kind of cycle, most severe first."""


def direct_violation(
    level: Level, txns: Sequence[Transaction], anomalies: Sequence[Anomaly]
) -> Verdict:
    worst = anomalies[0]
    names = sorted({anomaly.name for anomaly in anomalies})
    operations = [txns[number].operation for number in worst.transactions]
    cycle = _lost_update_cycle(operations, worst) if worst.name == "lost-update" else ()
    common_name = ALSO_KNOWN_AS.get(worst.name, "")
    measured = f"{worst.name}{f' ({common_name})' if common_name else ''}: {worst.sentence}"
    return violated(
        level.name, measured, operations, cycle=cycle,
        culprits=() if cycle else {operations[-1].index},
        anomaly=worst.name, anomalies=names, also=common_name, symptom=worst.name,
        rules_out=violated_levels(worst.name, None),
    )  # fmt: skip


def _lost_update_cycle(operations: Sequence[Operation], lost: Anomaly) -> list[Dependency]:
    """Express a lost update as a cycle of two rw edges."""
    one, other = operations
    reason = f"it read the version of {lost.about} that the other one overwrote"
    return [
        Dependency(one, other, "rw", reason, lost.about),
        Dependency(other, one, "rw", reason, lost.about),
    ]


def cycle_violation(
    level: Level,
    txns: Sequence[Transaction],
    found: Dependencies,
    order: Kind | None,
    name: str,
    cycle: Sequence[Edge],
) -> Verdict:
    numbers = [edge.source for edge in cycle]
    label = {number: f"T{place}" for place, number in enumerate(numbers, start=1)}
    why = [explain_edge(edge, found.keys) for edge in cycle]
    lines = [f"{label[n]}: {describe(txns[n].operation)}" for n in numbers]
    lines += [
        f"{label[edge.source]} comes before {label[edge.target]}: {reason}"
        for edge, reason in zip(cycle, why, strict=True)
    ]
    full = name if order is None else f"{name}-{order.name.lower()}"
    common_name = special_case(cycle) or ALSO_KNOWN_AS.get(name, "")
    titled = f"{full} ({common_name})" if common_name and common_name != name else full
    measured = f"{titled}: {CYCLES[name]} of {plural(len(cycle), 'transaction')}"
    return violated(
        level.name, measured, [txns[number].operation for number in numbers], lines,
        cycle=list(_cycle_dependencies(cycle, txns, found.keys, why)),
        premises=[txns[number].operation for number in _order_readers(cycle, found.keys)],
        anomaly=full, anomalies=[full], also=common_name, symptom=name,
        rules_out=violated_levels(
            "fractured-read" if common_name == "fractured read" else name, order
        ),
    )  # fmt: skip


def _order_readers(cycle: Sequence[Edge], keys: Sequence[Key]) -> Iterator[int]:
    """Yield the longest read of each list of a cycle, which shows the order of its appends."""
    for key in (keys[edge.key] for edge in cycle if edge.kind in (Kind.WW, Kind.RW)):
        if key.is_list and key.reads:
            yield max((len(key.listed(found)), number) for number, found in key.reads)[1]


def version_order_violation(level: Level, excerpt: Subhistory, budget: Budget) -> Verdict:
    """Return the verdict for transactions that no version order explains."""
    orders: tuple[Kind, ...] = level.extra
    for fewer in range(len(level.extra)):
        weaker = level.extra[:fewer]
        if excerpt.refuted(weaker, snapshots=level.snapshots, budget=budget) is not None:
            orders = weaker
            break
    excerpt = minimize(excerpt, orders, snapshots=level.snapshots, budget=budget)
    found = excerpt.dependencies(orders)
    why = excerpt.refuted(orders, snapshots=level.snapshots, budget=budget, reasons=True)
    assert why is not None
    explanation = OrderExplanation(found, excerpt.txns, why)
    order = orders[-1] if orders else None
    full = "no-version-order" if order is None else f"no-version-order-{order.name.lower()}"
    about = value_text(found.keys[explanation.about].name)
    common_name = also_known_as(explanation.cycle)
    titled = f"{full} ({common_name})" if common_name else full
    measured = f"{titled}: no order of the writes to {about} explains what was read"
    cycle = _cycle_dependencies(explanation.cycle, excerpt.txns, found.keys, explanation.reasons())
    return violated(
        level.name, measured, [txn.operation for txn in excerpt.txns], explanation.lines(),
        cycle=list(cycle), anomaly=full, anomalies=[full], also=common_name,
        rules_out=violated_levels("no-version-order", order, level), symptom="no-version-order",
    )  # fmt: skip


def _cycle_dependencies(
    cycle: Sequence[Edge], txns: Sequence[Transaction], keys: Sequence[Key], why: Sequence[str]
) -> Iterator[Dependency]:
    for edge, reason in zip(cycle, why, strict=True):
        source, target = txns[edge.source].operation, txns[edge.target].operation
        name = value_text(keys[edge.key].name) if edge.key >= 0 else ""
        yield Dependency(source, target, edge.kind.name.lower(), reason, name)
