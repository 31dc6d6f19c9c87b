"""Evaluation of a workload declaration into the concrete settings of the load generator."""

from typing import Any

from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import Client, Ramp, Workload
from planc_runtime.plan.declarations.requests import Transaction
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import spec as loads


def load_spec(workload: Workload, context: EvalContext, rate: Any = None) -> loads.LoadSpec:
    """Evaluate all settings of a workload."""
    scope = context.scope()
    declared = workload.client.operations
    mix = workload.mix or dict.fromkeys(declared, 1.0)
    if missing := [name for name in mix if name not in declared]:
        raise CannotRun(f"client {workload.client.name!r} has no operation {missing[0]!r}")
    shares = {name: number(share, scope) for name, share in mix.items()}
    total = sum(shares.values()) or 1.0
    timeout = workload.client.timeout if workload.timeout is None else workload.timeout
    limit, clients = workload.operations, _ramp(workload.clients, scope) or loads.Ramp(1, 1)
    return loads.LoadSpec(
        workload.name,
        {name: _operation_shape(workload.client, name) for name in shares},
        {name: share / total for name, share in shares.items()},
        clients=int(max(clients.start, clients.end)),
        client_ramp=clients if clients.start != clients.end else None,
        rate=_ramp(workload.rate if rate is None else rate, scope),
        think=0.0 if workload.think is None else number(workload.think, scope),
        keys=_keys(workload, scope),
        values=_values(workload, scope),
        steps=_steps(workload, scope),
        limit=None if limit is None else int(number(limit, scope)),
        timeout=number(timeout, scope),
        subscribed=bool(workload.subscribers),
    )


def _operation_shape(client: Client, name: str) -> loads.OperationShape:
    operation = client.operations[name]
    requests = tuple(_operation_shape(client, each) for each in client.operations_within(name)[1:])
    return loads.OperationShape(
        name, operation.parameters, operation.meaning, requests, operation.unique
    )


def _ramp(rate: Any, scope: Scope) -> loads.Ramp | None:
    match rate:
        case None:
            return None
        case Ramp():
            ends = number(rate.start, scope), number(rate.end, scope)
            return loads.Ramp(*ends, number(rate.over, scope))
        case _:
            steady = number(rate, scope)
            return loads.Ramp(steady, steady)


def _keys(workload: Workload, scope: Scope) -> loads.KeySpace:
    keys = workload.keys
    if keys is None:
        return loads.KeySpace(10)
    count = int(number(keys.count, scope))
    if keys.parameter is None:
        return loads.KeySpace(count, keys.distribution, name=workload.key_name)
    parameter = number(keys.parameter, scope)
    return loads.KeySpace(count, keys.distribution, parameter, workload.key_name)


def _values(workload: Workload, scope: Scope) -> loads.ValueShape:
    values = workload.values
    if values is None or values.low is None:
        return loads.ValueShape()
    low = int(number(values.low, scope))
    high = None if values.high is None else int(number(values.high, scope))
    return loads.ValueShape(low, high)


def _steps(workload: Workload, scope: Scope) -> loads.StepShape:
    """Return the shape of transactions, which by default mix all operations that the client
    allows.
    """
    declared_steps, defaults = workload.steps, loads.StepShape()
    operations = workload.client.operations
    shares = dict(declared_steps.shares) if declared_steps is not None else {}
    if not shares:
        transactions = [
            op.action for op in operations.values() if isinstance(op.action, Transaction)
        ]
        verbs = sorted(
            {operations[name].meaning.verb for each in transactions for name in each.operations}
        )
        shares = dict.fromkeys(verbs, 1 / len(verbs)) if verbs else dict(defaults.shares)
    if declared_steps is None:
        return loads.StepShape(shares=shares)
    return loads.StepShape(
        int(number(declared_steps.low, scope)), int(number(declared_steps.high, scope)), shares
    )
