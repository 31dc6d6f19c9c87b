"""Merge of the lists that several recordings share: each `mix`, and the workloads of each `run`."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from planc.commands.init.printing.merging.counterparts import checked_runs
from planc.commands.init.printing.merging.plan_index import OperationName, PlanIndex
from planc.commands.init.printing.merging.plan_items import Author, Item, NotMerged, all_of
from planc.syntax import nodes as n


def merge_loads(
    old: PlanIndex,
    new: PlanIndex,
    retired: Collection[OperationName],
    wanted: Collection[OperationName],
) -> None:
    """Make a plan send the `wanted` operations, and not the `retired` ones. Raises NotMerged."""
    learned = {each.name: _shares(new, each) for each in new.declared(n.Workload)}
    runs, emptied = checked_runs(old), set()
    for workload in old.declared(n.Workload):
        before, offered = _shares(old, workload), learned.pop(workload.name, {})
        shares = {e: share for e, share in before.items() if old.purpose(e) not in retired}
        for line in (each for each in workload.children if isinstance(each.node, n.Mix)):
            sent = {old.purpose(each): each for each in shares}
            for each, share in offered.items():
                if (known := sent.get(new.purpose(each))) is None and new.purpose(each) in wanted:
                    shares[each] = share
                elif known and line.author is Author.INIT:
                    shares[each] = shares.pop(known)
            if not shares:
                emptied.add(workload.name)
            elif shares.keys() != before.keys():
                parts = zip(shares, _percents(list(shares.values())), strict=True)
                line.head = "mix " + ", ".join(f"{each.name} {share}" for each, share in parts)
    added = [name for name, mix in learned.items() if any(new.purpose(e) in wanted for e in mix)]
    if wanted and not runs:
        raise NotMerged("it runs no workload that the new operations could join")
    for line in old.items() if added or emptied else ():
        if run := next((each for each in runs if each is line.node), None):
            names = [*(each.id for each in run.workloads if each.id not in emptied), *added]
            rest = line.head[run.workloads[-1].span.end - run.span.start :]
            line.head = f"run {', '.join(names)}{rest}"


def _shares(plan: PlanIndex, workload: Item) -> dict[OperationName, float]:
    """An operation with the average share has the weight 1, as has one without a literal."""
    amounts = [amount for mix in all_of(n.Mix, workload.node) for _, amount in mix.parts]
    weights = (amount_of(each) * len(amounts) / 100 or 1 for each in amounts)
    return dict(zip(plan.mix(workload), weights, strict=True))


def amount_of(node: n.Node) -> float:
    """Return the literal of a line such as `clients 4` or `think 100ms`, or else 0."""
    match node:
        case n.Setting(arguments=[n.Node() as value]) | n.Let(value=value):
            return amount_of(value)
        case n.Quantity():
            return node.value * {"ms": 0.001, "min": 60}.get(node.unit, 1)
    return node.value if isinstance(node, n.Number) else 0


def _percents(weights: Sequence[float]) -> list[str]:
    """Return positive percentages in proportion to some weights, which add up to 100."""
    unit = 1 if min(weights) / sum(weights) >= 0.01 else 64
    exact = [100 * unit * each / sum(weights) for each in weights]
    whole = [max(1, int(each)) for each in exact]
    order = sorted(range(len(whole)), key=lambda at: whole[at] - exact[at])
    for at in order[: max(0, 100 * unit - sum(whole))]:
        whole[at] += 1
    whole[whole.index(max(whole))] += 100 * unit - sum(whole)
    return [f"{each / unit:.10g}%" for each in whole]
