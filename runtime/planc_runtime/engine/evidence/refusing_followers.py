"""The nodes that may refuse reads by design, and the node at which final reads then begin.

A final read waits 15 s for a node that refuses it, because that node may be starting, and may then
show that it has lost data. A follower that refuses by design would only use up that time.
"""

from collections.abc import Collection, Iterable, Sequence
from math import inf

from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.faults import DAMAGING


def leader_if_followers_refuse(
    load: Iterable[Operation], endpoints: Sequence[Endpoint], faults: Iterable[FaultSummary]
) -> str | None:
    """Return the leader if one node served a load before its first fault, and others refused it."""
    first_fault = min((each.start for each in faults), default=inf)
    early = [each for each in load if each.completed is not None and each.completed < first_fault]
    serving = {each.node for each in early if each.outcome is Outcome.OK}
    refusing = {each.node for each in early if each.reply_class is ReplyClass.ERROR}
    if len(serving) != 1 or not refusing - serving:
        return None
    return next((each.node for each in endpoints if each.leads and each.leads()), None)


def was_refused_before_faults(
    requests: Iterable[Operation], faults: Iterable[FaultSummary]
) -> bool:
    """Return whether a healthy cluster has left a request of a load without service."""
    first_fault = min((each.start for each in faults), default=inf)
    return any(
        not (each.served or each.reply_class in KEY_MISSING)
        for each in requests
        if each.workload and each.completed is not None and each.completed < first_fault
    )


def may_be_silent(node: ClusterNode, faults: Sequence[FaultSummary], phases: RunPhases) -> bool:
    """A spare or a retired node may be no member, and one with damaged files may refuse."""
    name = node.display_name
    is_damaged = any(each.kind in DAMAGING for each in faults if name in each.targets)
    return node.spare or is_damaged or was_left_down(name, {"stop"}, faults, phases)


def was_left_down(
    name: str, kinds: Collection[str], faults: Iterable[FaultSummary], phases: RunPhases
) -> bool:
    """Return whether only the end of a block has started the node with this display name again."""
    own = (each for each in faults if each.kind in kinds and name in each.targets)
    ends = [block.end for block in phases.blocks]
    return any(fault.start < end <= (fault.end or inf) for fault in own for end in ends)
