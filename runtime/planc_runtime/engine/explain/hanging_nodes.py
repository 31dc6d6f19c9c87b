"""The nodes that seem to hang at the end of a run, and whose stack traces are taken."""

from collections.abc import Sequence
from itertools import islice

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.record.recovery import SILENT_NODES
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.results.fault_selection import disturbances, overlapping
from planc_runtime.results.summary import ScenarioSummary

_LAST_REQUESTS = 3


def hanging_nodes(
    nodes: Sequence[ClusterNode], summary: ScenarioSummary, operations: Sequence[Operation]
) -> list[ClusterNode]:
    """Return the nodes that a check found silent, that are not ready again, or that time out."""
    silent = {name for each in summary.expectations for name in each.data.get(SILENT_NODES, ())}
    return [
        node
        for node in nodes
        if node.display_name in silent
        or node.is_stuck_in_restart
        or (summary.faults and node.running and _has_stopped_answering(node, summary, operations))
    ]


def _has_stopped_answering(
    node: ClusterNode, summary: ScenarioSummary, operations: Sequence[Operation]
) -> bool:
    """A fault of the node itself, such as a pause, explains its silence without a stack trace."""
    name = node.display_name
    last = list(islice((e for e in reversed(operations) if e.display_node == name), _LAST_REQUESTS))
    if len(last) < _LAST_REQUESTS or any(e.reply_class is not ReplyClass.TIMEOUT for e in last):
        return False
    own = [each for each in disturbances(summary.faults) if name in each.targets]
    return not overlapping(own, last[0].invoked, last[0].completed or last[0].invoked)
