"""Annotation of recorded lock operations with the server's lease duration, for the lock checker."""

from __future__ import annotations

from dataclasses import replace

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.entities import Client
from planc_runtime.plan.library_loader import declared

OF_LOCKS = frozenset({"mutually-exclusive", "linearizable", "sequential"})
_VERBS = frozenset({"acquire", "renew", "release"})
_HINT = (
    "the lock counts as held until it is released; if the server expires it, state the length in "
    "the client, as in `lease for 10s`"
)


def with_leases(history: History, config: ScenarioConfig, phases: RunPhases) -> History:
    """Return a history in which the operations of clients with a `lease` carry its length."""
    names = config.declaration.body.__globals__
    clients = [each for each in declared(names, Client) if each.lease is not None]
    if not clients:
        return history
    loads = {each.name: each.client for each in phases.workloads}

    def leased(operation: Operation) -> Operation:
        candidates = [loads[operation.workload]] if operation.workload in loads else clients
        client = next((each for each in candidates if operation.f in each.operations), None)
        return operation if client is None else _with_lease(operation, client)

    return History([leased(operation) for operation in history])


def _with_lease(operation: Operation, client: Client) -> Operation:
    meaning = client.operations[operation.f].meaning
    if client.lease is None or meaning.verb not in _VERBS:
        return operation
    args_by_role = dict(zip(meaning.roles, operation.args, strict=False))
    args = (
        args_by_role.get("key", "the lock"),
        args_by_role.get("client", f"client {operation.process}"),
    )
    length = () if meaning.verb == "release" else (client.lease,)
    return replace(operation, f=meaning.verb, args=(*args, *length), means=None, own=operation)


def with_lease_hint(verdict: Verdict, history: History) -> Verdict:
    """Add a hint about leases to a failure that depends on a lock that never expires."""
    if verdict.result is not Result.FAILED:
        return verdict
    proof = set(verdict.data.get("operations", ()))
    shown = (normalize_operation(o) for o in history if o.index in proof)
    if any(o.f == "acquire" and len(o.args) < 3 for o in shown):
        return replace(verdict, evidence=[*verdict.evidence, _HINT])
    return verdict
