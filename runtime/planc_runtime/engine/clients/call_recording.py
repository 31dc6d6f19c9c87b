"""Recording of a scenario's individual `call` steps in the operation history, for the checkers.

If a step writes to a key of a load, the load may read a value that the history does not explain.
Such a call is recorded without a workload name, like a final read, and belongs to every load that
uses the key. In a scenario that checks its history and runs no load, all calls are recorded,
including reads.
"""

import re
from collections.abc import Awaitable, Sequence
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import CallHistory, OperationLog
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.modules.library_loader import declared
from planc_runtime.workloads.operation_generator import explicit_meaning
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.clients.redis.protocol import text_of

_CHANGES = frozenset(VERBS) - {"read", "contains"}
"""The verbs that change a key. The checkers can draw no conclusion from any other verb."""
_TRACKED = _CHANGES | {"read"}
_RUN_SUFFIX = re.compile(r"-[0-9a-f]{8}$")
"""The suffix that `unique_key` adds to a name."""


async def log_call(
    world: World,
    oplog: OperationLog,
    client: Client,
    name: str,
    args: Sequence[Any],
    call: Awaitable[Reply],
    workload: str = "",
) -> Reply:
    """Await a call, and add it to `OperationLog.calls`. It has no index in any history."""
    now = world.now()
    operation = Recorded(-1, -1, name, tuple(args), now, now, workload=workload)
    oplog.calls.setdefault((client, name), []).append(operation)
    reply = await call
    _set_reply(operation, reply, world)
    return reply


async def track_call(
    world: World,
    oplog: OperationLog,
    nodes: Sequence[ClusterNode],
    client: Client,
    name: str,
    args: Sequence[Any],
    call: Awaitable[Reply],
) -> Reply:
    """Await a call, and add it to its cluster's `CallHistory` if it reads or changes a key."""
    meaning = client.operations[name].meaning if name in client.operations else None
    if meaning is None or meaning.verb not in _TRACKED or meaning.key is None or not nodes:
        return await call
    if meaning.verb in ("add", "append", "remove") and len(meaning.order) == 1:
        return await call  # Its only argument is an element, not a key.
    called, now = oplog.call_histories.setdefault(nodes[0].cluster, CallHistory()), world.now()
    operation = Recorded(
        -1, len(called.clients), name, tuple(args), now, now, means=explicit_meaning(name, meaning)
    )
    called.history.begin(operation)
    called.clients.append(client)
    reply = await call
    complete_operation(operation, reply, world, oplog, called.history)
    return reply


async def record_call(
    config: ScenarioConfig,
    world: World,
    oplog: OperationLog,
    client: Client,
    name: str,
    args: Sequence[Any],
    call: Awaitable[Reply],
) -> Reply:
    """Await a call, and record it in the history if the checkers need it."""
    if not (
        _concerns_a_load(config, client, name, args) or _records_all_calls(config, client, name)
    ):
        return await call
    if client.over == "redis":
        # Bytes are recorded in the form in which a read returns them, so that they compare equal.
        args = [text_of(each) if isinstance(each, bytes) else each for each in args]
    meaning = client.operations[name].meaning
    now = world.now()
    operation = Recorded(
        -1,
        next(oplog.processes),
        name,
        tuple(args),
        now,
        now,
        means=explicit_meaning(name, meaning),
    )
    oplog.has_steps = True
    oplog.history.begin(operation)
    reply = await call
    complete_operation(operation, reply, world, oplog)
    return reply


def complete_operation(
    operation: Recorded,
    reply: Reply,
    world: World,
    oplog: OperationLog,
    history: History | None = None,
) -> None:
    """Record that an operation has completed now with this reply."""
    _set_reply(operation, reply, world)
    (oplog.history if history is None else history).end(operation)


def _set_reply(operation: Recorded, reply: Reply, world: World) -> None:
    operation.completed = world.now()
    operation.outcome = reply.outcome
    operation.keep(reply.value)
    operation.error, operation.error_class = reply.error, reply.error_class
    operation.node = reply.node
    if reply.cluster_tag.name is not None:
        operation.cluster_tag = reply.cluster_tag


def _records_all_calls(config: ScenarioConfig, client: Client, name: str) -> bool:
    facts = config.declaration.facts
    operation = client.operations.get(name)
    # A built-in property has no model for other verbs, but the plan's own function may.
    is_usable = operation is not None and (operation.meaning.verb in VERBS or not facts.properties)
    return is_usable and Feature.HISTORY in facts.features and not facts.workloads


def _concerns_a_load(
    config: ScenarioConfig, client: Client, name: str, args: Sequence[Any]
) -> bool:
    operation = client.operations.get(name)
    if operation is None or operation.meaning.verb not in _CHANGES:
        return False
    place = operation.meaning.key
    key = None if place is None else args[place]
    if not isinstance(key, str):
        return False
    prefix, dash, number = key.rpartition("-")
    return (
        bool(dash)
        and number.isdecimal()
        and any(
            load.key_name in (prefix, _RUN_SUFFIX.sub("", prefix))
            for load in declared(config.declaration.body.__globals__, Workload)
        )
    )
