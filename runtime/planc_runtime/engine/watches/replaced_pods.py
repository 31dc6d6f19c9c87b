"""Check that a load through a balancer lasted until the pods that a fault replaced were replaced.

planc does not know which pod answered such a load. A release loses requests when an old pod ends
and when a new one joins, so a load that ends earlier has not tested the replacement.
"""

from collections.abc import Iterator
from math import inf

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.external_nodes import PodNode
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.summary import Reason
from planc_vocabulary.faults import REPLACING
from planc_vocabulary.result_kinds import ResultKind


def untested_replacements(
    topology: Topology, oplog: OperationLog, phases: RunPhases, faults: ActiveFaults
) -> Iterator[Reason]:
    """Yield a reason for each statement none of whose replacements was complete under load."""
    loads = (load for block in phases.blocks for load in block.loads)
    balanced = {load.name for load in loads if "" in load.nodes}
    clusters = {each.name: each.on.name for each in phases.workloads if each.name in balanced}
    if not clusters:
        return
    spans: dict[str, tuple[float, float]] = {}
    for o in oplog.history:
        if cluster := clusters.get(o.workload or ""):
            first, last = spans.get(cluster, (inf, -inf))
            spans[cluster] = min(first, o.invoked), max(last, o.invoked)
    if not spans:
        return
    problems: dict[str, list[str]] = {}
    for fault in faults.all:
        record = fault.record
        replaces = fault.kind in REPLACING
        found = []
        for node in (topology.node_on(each.machine) for each in fault.nodes if replaces):
            first, last = spans.get(node.cluster, (inf, -inf))
            # A fault at the start of a block may precede the first operation by a moment.
            under_load = first <= (record.end or inf) and record.start <= last
            if under_load and isinstance(node.node, PodNode):
                found.append(node.node.unfinished_replacement(record.start, last))
        if found and record.hold is not InjectionStatus.SKIPPED:
            problem = next(filter(None, found), "")
            text = (
                problem and f"the load ended during `{record.name}`, {problem}; let it run longer"
            )
            problems.setdefault(record.line, []).append(text)
    for line, texts in problems.items():
        if all(texts):
            yield Reason(kind=ResultKind.NODE_NOT_ASKED, line=line, text=texts[0])
