"""Registry of the deliberate defects that planc injects as negative controls."""

from planc_runtime.mutate.defects import (
    coordination_defect_injectors,
    nodes,
    read_write_defect_injectors,
    responses,
    transaction_defect_injectors,
    wrong_values,
)
from planc_runtime.mutate.defects.base import Defect

DEFECTS: dict[str, type[Defect]] = {
    "lost-data": nodes.LostData,
    "no-recovery": nodes.NoRecovery,
    "isolated-replicas": nodes.IsolatedReplicas,
    "dropped-writes": read_write_defect_injectors.DroppedWrites,
    "stale-reads": read_write_defect_injectors.StaleReads,
    "diverged-reads": read_write_defect_injectors.DivergedReads,
    "duplicated-requests": read_write_defect_injectors.DuplicatedRequests,
    "duplicated-retries": wrong_values.DuplicatedRetries,
    "wrong-values": wrong_values.WrongValues,
    "wrong-status": wrong_values.WrongStatus,
    "brief-crash": nodes.BriefCrash,
    "reordered-writes": read_write_defect_injectors.ReorderedWrites,
    "false-failures": read_write_defect_injectors.FalseFailures,
    "split-transactions": transaction_defect_injectors.SplitTransactions,
    "torn-reads": transaction_defect_injectors.TornReads,
    "double-grants": coordination_defect_injectors.DoubleGrants,
    "ignored-fencing": coordination_defect_injectors.IgnoredFencing,
    "repeated-ids": coordination_defect_injectors.RepeatedIds,
    "duplicated-deliveries": coordination_defect_injectors.DuplicatedDeliveries,
    "missed-deliveries": coordination_defect_injectors.MissedDeliveries,
    "late-responses": responses.LateResponses,
    "late-deliveries": responses.LateDeliveries,
    "error-responses": responses.ErrorResponses,
    "false-successes": responses.FalseSuccesses,
    "slowdown": responses.Slowdown,
    "brownout": responses.Brownout,
}
