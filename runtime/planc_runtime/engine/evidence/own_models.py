"""The form in which a plan's own model gets the final reads."""

from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.engine.loads.key_reservation_policy import operation_of
from planc_runtime.history.history import History
from planc_runtime.plan.declarations.entities import Workload


def as_client_operations(history: History, workloads: Sequence[Workload]) -> History:
    """Give each final read the name of the client's read, or leave it out if no load sent that.

    A model need only know the operations that its plan sends.
    """
    if not history.of_operation("final_read"):
        return history
    reads = {
        each.name: read.name for each in workloads if (read := operation_of(each.client, "read"))
    }
    names = {(o.cluster, len(o.args)): o.f for o in history if reads.get(o.workload) == o.f}
    found = []
    for o in history:
        if o.f != "final_read":
            found.append(o)
        elif name := names.get((o.cluster, len(o.args))):
            found.append(replace(o, f=name))
    return History(found)
