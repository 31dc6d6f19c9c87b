"""The shares of new operations in a `mix` that the user has edited."""

from planc.init.printing.merging.plan_index import OperationName, PlanIndex
from planc.init.printing.merging.plan_items import Author, Item, NotMerged, all_of
from planc.syntax import nodes as n


def send_new_operations(before: PlanIndex, merged: PlanIndex, new: PlanIndex) -> None:
    """Change `merged`, which has the lines of the other two. Raises NotMerged."""
    wanted = PlanIndex(merged.texts).exercised() - before.exercised()
    learned = {workload.name: new.mix(workload) for workload in new.declared(n.Workload)}
    for workload in merged.declared(n.Workload):
        names = [name for name in learned.get(workload.name, []) if new.purpose(name) in wanted]
        for line in workload.children:
            if isinstance(line.node, n.Mix) and line.author is Author.USER:
                _extend(line, [name for name in names if name.name not in line.names])
    required = (wanted | _loaded(before)) & _loaded(new)
    if unsent := required - _loaded(PlanIndex(merged.texts)):
        raise NotMerged(f"with your edits, no workload would send {min(unsent)}")


def _extend(mix: Item, names: list[OperationName]) -> None:
    """Each new operation gets an average share, and the others keep their proportions."""
    assert isinstance(mix.node, n.Mix)
    own = {name.id: share.value for name, share in mix.node.parts if isinstance(share, n.Quantity)}
    if names and len(own) == len(mix.node.parts):
        average = 100 // (len(own) + len(names))
        shares = {name: share * (100 - average * len(names)) / 100 for name, share in own.items()}
        shares |= {name.name: average for name in names}
        mix.head = "mix " + ", ".join(f"{name} {share:.10g}%" for name, share in shares.items())


def _loaded(plan: PlanIndex) -> set[OperationName]:
    """Return the reads and writes of the workloads that a plan runs."""
    runs = all_of(n.Run, tuple(item.node for item in plan.declared()))
    names = {name.id for run in runs for name in run.workloads}
    workloads = (item for item in plan.declared(n.Workload) if item.name in names)
    return {plan.purpose(name) for workload in workloads for name in plan.mix(workload)}
