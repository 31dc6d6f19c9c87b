"""Policy that reserves keys which a workload must not overwrite, so that lost writes stay
detectable.

Workloads are unchanged in scenarios whose checks need no such keys.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.plan.declarations.entities import Client, Operation, Workload
from planc_runtime.plan.modules.library_loader import declared
from planc_runtime.workloads.spec import Grants, LoadSpec, Reservation
from planc_vocabulary.load_rules import FIRST_WRITE, KEPT_DELETES, RESERVED_KEYS, LoadRule
from planc_vocabulary.operation_verbs import LOCAL_READ, SoughtVerb

_RANGE = 1000
"""Key numbers that are set aside for each run of a load."""
_MAX_KEYS = 200
"""The most keys that a load reserves. Each of them costs a final read."""
_MAX_BYTES = 4 << 20
"""The maximum number of bytes that one run writes to reserved keys. It is small because a plan may
measure the store's memory or disk usage.
"""
_MIN_PAUSE = 0.05


@dataclass(frozen=True, slots=True)
class ReservedKeys:
    """Policy for the keys that a load reserves as evidence."""

    config: ScenarioConfig
    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    rules: frozenset[LoadRule]

    def grants_for(self, spec: LoadSpec, workload: Workload) -> Grants | None:
        """Return the fencing tokens that a load shares with the others on its keys."""
        loads = (workload, *declared(self.config.declaration.body.__globals__, Workload))
        sharing = [each for each in loads if each.key_name == workload.key_name]
        if _sends_tokens(spec) and any(sends(each, "acquire") for each in sharing):
            return self.oplog.grants.setdefault(workload.key_name, {})
        return None

    def reserves(self, workload: Workload) -> bool:
        is_needed = RESERVED_KEYS in self.rules or FIRST_WRITE in self.rules
        return is_needed and self.reader_of(workload) is not None

    def first_of_run(self, workload: Workload, run: int) -> int:
        """Return the first number that a load may reserve, given the number of earlier loads."""
        return self.first_reserved(workload) + run * _RANGE

    def reservation_for(
        self, spec: LoadSpec, workload: Workload, seconds: float | None, of_shards: Sequence[int]
    ) -> Reservation | None:
        """Return the keys that keep the evidence which the expectations of a scenario need."""
        durable = RESERVED_KEYS in self.rules
        if not self.reserves(workload):
            return None
        run = max(place for place, each in enumerate(self.phases.workloads) if each is workload)
        first = self.first_of_run(workload, run)
        max_keys = max(3, min(_MAX_KEYS, _MAX_BYTES // (spec.values.high or spec.values.low or 1)))
        pause = max(_MIN_PAUSE * _MAX_KEYS, seconds or 0.0) / max_keys
        deletes = self.deletes_reserved_keys(workload)
        last = first + _RANGE - 1
        return Reservation(
            first, last, durable or deletes, pause, deletes=deletes, of_shards=of_shards
        )

    def deletes_reserved_keys(self, workload: Workload) -> bool:
        """Return whether a load deletes some reserved keys, which a restart could bring back."""
        return KEPT_DELETES in self.rules and sends(workload, "delete")

    def key_prefix(self, workload: Workload) -> str:
        """Return the name of a workload's keys in this run.

        The accounts of transfers keep their names, because the system must know them beforehand.
        """
        loads = (workload, *declared(self.config.declaration.body.__globals__, Workload))
        sharing = (each for each in loads if each.key_name == workload.key_name)
        if any(operation_of(each.client, "transfer") for each in sharing):
            return workload.key_name
        return self.context.view.unique_key(workload.key_name)

    def first_reserved(self, workload: Workload) -> int:
        """Return the number of the first reserved key: a power of ten beyond all declared keys."""
        sharing = [
            each.keys
            for each in (workload, *declared(self.config.declaration.body.__globals__, Workload))
            if each.key_name == workload.key_name and each.keys is not None
        ]
        counts = [int(number(keys.count, self.context.scope())) for keys in sharing]
        return int(10 ** len(str(max([_RANGE, *counts]) - 1)))

    def exclude_rejected(self, spec: LoadSpec) -> int:
        """Exclude rejected writes from measures if planc chose their keys. Return their number."""
        rejected = spec.reservation.rejected if spec.reservation is not None else ()
        history = self.oplog.history if rejected else ()
        excluded = [o for o in history if o.workload == spec.name and o.key in rejected]
        for operation in excluded:
            operation.workload, self.oplog.has_steps = "", True
        return len(excluded)

    def has_fixed_keys(self, workload: Workload) -> bool:
        """Return whether the store has rejected the reserved keys of a load."""
        first, prefix = self.first_reserved(workload), f"{self.key_prefix(workload)}-"
        return any(
            not (o.workload or o.f == "final_read" or o.succeeded)
            and str(o.key).startswith(prefix)
            and is_reserved(o.key, first)
            for o in self.oplog.history.without_probes()
        )

    def reader_of(self, workload: Workload) -> Client | None:
        """Return a client that can read a workload's keys: its own, or that of a load that shares
        them.
        """
        others = declared(self.config.declaration.body.__globals__, Workload)
        for each in (workload, *self.phases.workloads, *others):
            read = operation_of(each.client, "read")
            shares = each.key_name == workload.key_name and each.on.name == workload.on.name
            if shares and read is not None and len(read.parameters) <= 1:
                return each.client
        return None


def is_reserved(key: object, first: int) -> bool:
    """Return whether a key of a load is reserved, given the number of the first reserved key."""
    digits = str(key).rpartition("-")[2]
    return digits.isdecimal() and int(digits) >= first


def operation_of(client: Client, verb: SoughtVerb) -> Operation | None:
    """Return the client's operation for a verb, preferring the one that is named like the verb."""
    found = [each for each in client.operations.values() if each.meaning.verb == verb]
    return min(found, key=lambda each: (each.name != verb, each.name == LOCAL_READ), default=None)


def keyed_read(client: Client) -> Operation | None:
    read = operation_of(client, "read")
    return read if read is not None and len(read.parameters) == 1 else None


def local_read_of(client: Client, usual: Operation) -> Operation | None:
    """Return the read that a node answers from its own copy, if it can stand for the usual one."""
    local = client.operations.get(LOCAL_READ)
    if local is None or len(local.parameters) != len(usual.parameters):
        return None
    return local if local.meaning.verb == "read" else None


def _sends_tokens(spec: LoadSpec) -> bool:
    """Return whether a load acquires or uses fencing tokens."""
    meanings = [spec.operations[name].meaning for name in spec.mix]
    return any(each.verb == "acquire" or "token" in each.roles for each in meanings)


def sends(workload: Workload, verb: str) -> bool:
    """Return whether a workload sends an operation with a verb."""
    return any(each.meaning.verb == verb for each in workload.sent.values())
