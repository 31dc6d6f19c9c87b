"""Registry of the deliberate defects that planc injects as negative controls."""

from __future__ import annotations

from planc_runtime.controls.defects import coordination, data, nodes, responses, transactions
from planc_runtime.controls.defects.base import Defect

DEFECTS: dict[str, type[Defect]] = {
    "lost-data": nodes.LostData,
    "no-recovery": nodes.NoRecovery,
    "isolated-replicas": nodes.IsolatedReplicas,
    "dropped-writes": data.DroppedWrites,
    "stale-reads": data.StaleReads,
    "duplicated-requests": data.DuplicatedRequests,
    "reordered-writes": data.ReorderedWrites,
    "false-failures": data.FalseFailures,
    "split-transactions": transactions.SplitTransactions,
    "torn-reads": transactions.TornReads,
    "double-grants": coordination.DoubleGrants,
    "ignored-fencing": coordination.IgnoredFencing,
    "repeated-ids": coordination.RepeatedIds,
    "duplicated-deliveries": coordination.DuplicatedDeliveries,
    "missed-deliveries": coordination.MissedDeliveries,
    "late-responses": responses.LateResponses,
    "error-responses": responses.ErrorResponses,
    "false-successes": responses.FalseSuccesses,
    "slowdown": responses.Slowdown,
    "brownout": responses.Brownout,
}
