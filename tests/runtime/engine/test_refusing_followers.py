"""Final reads begin at the leader only if the followers have refused the load without a fault."""

import pytest

from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.evidence.refusing_followers import leader_if_followers_refuse
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.results.fault_summary import FaultSummary

NODES = [Endpoint(e, "127.0.0.1", 1, leads=lambda e=e: e == "n3") for e in ("n1", "n2", "n3")]


def read(node, at, *, is_served):
    operation = Operation(0, 0, "read", ("k",), at, at)
    operation.node, operation.completed = node, at
    operation.outcome = Outcome.OK if is_served else Outcome.FAIL
    if not is_served:
        operation.error, operation.error_class = "503", ReplyClass.ERROR
    return operation


@pytest.mark.parametrize(
    ("served", "refused_at", "first"),
    [(["n2"], 1, "n3"), (["n2"], 6, None), (["n2", "n3"], 1, None), (["n1"], 1, None)],
    ids=["by design", "after a fault", "a follower serves", "while it starts"],
)
def test_only_a_refusal_by_design_spares_a_follower(served, refused_at, first):
    load = [read("n1", refused_at, is_served=False), *(read(e, 2, is_served=True) for e in served)]
    crash = FaultSummary(name="crash n2", kind="crash", line="p.plan:1", start=5, hold="installed")

    assert leader_if_followers_refuse(load, NODES, [crash]) == first
