"""The operations that a scenario has sent, and which of them can have stored data."""

from collections.abc import Iterator

from planc_runtime.clients.flows.flow_results import READ_ONLY
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.declarations.requests import Http
from planc_vocabulary.operation_verbs import VERBS


def sent_operations(oplog: OperationLog, phases: RunPhases) -> Iterator[tuple[Client, Operation]]:
    """Yield the operations of calls and workloads, each with its client."""
    yield from ((client, o) for (client, _), calls in oplog.calls.items() for o in calls)
    loads = {each.name: each.client for each in phases.workloads}
    for each in oplog.history:
        if (client := loads.get(each.workload)) and each.f in client.operations:
            yield client, each


def only_reads(client: Client, name: str) -> bool:
    """Return whether an operation stores nothing, as far as its declaration shows."""
    operation = client.operations[name]
    if isinstance(operation.action, Flow):
        return all(only_reads(client, each) for each in client.operations_within(name)[1:])
    if operation.meaning.verb in VERBS:
        return operation.meaning.verb in READ_ONLY
    if isinstance(operation.action, Http):
        return is_read(client, name)
    return not operation.parameters


def is_read(client: Client, name: str) -> bool:
    """Return whether an operation changes nothing, by its verb or else by its HTTP method."""
    if (operation := client.operations.get(name)) is None:
        return False
    if operation.meaning.verb in VERBS:
        return operation.meaning.verb in READ_ONLY
    if operation.unknown_when is not None and "other" in operation.meaning.roles:
        return False  # It is a link that changes data.
    method = operation.action.method if isinstance(operation.action, Http) else None
    return isinstance(method, str) and method in ("GET", "HEAD")


def is_unauthorized(reply: Reply) -> bool:
    """Return whether a reply asks for a session, which a new client may lack."""
    return reply.fields.get("status") in (401, 403, "UNAUTHENTICATED", "PERMISSION_DENIED")


def is_api(client: Client) -> bool:
    """Return whether a client's server may limit a list without the plan asking for that."""
    return client.over not in ("sql", "redis")
