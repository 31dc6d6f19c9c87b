"""Readiness and status probe that calls a gRPC method of a node."""

import asyncio
from typing import Any

from planc_runtime.clients import spec as clients
from planc_runtime.clients.connect import transport_class
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.tls.errors import failure_text
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.nodes.template_rendering import plain
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.requests import ProtocolRequest
from planc_runtime.plan.functions.builtin_functions import host_and_port
from planc_runtime.plan.values.scope import Scope


def describe_call(request: ProtocolRequest) -> str:
    return f"grpc {request.arguments[0]}"


async def call_node(
    node: ClusterNode,
    request: ProtocolRequest,
    scope: Scope,
    seconds: float,
    *,
    any_code: bool = False,
) -> dict[str, Any]:
    """Return the fields of a response, which must be successful without `any_code`.

    Raises ProbeFailed with the call's result.
    """
    arguments = tuple(plain(request.arguments, scope))
    built = clients.ProtocolRequest(request.form, arguments, location=request.location)
    operation = clients.OperationSpec("probe", (), lambda _: built)
    transport = transport_class("grpc")(clients.ClientSpec("probe", "grpc", {}, seconds))
    tls = node.probe_tls(request.port)
    endpoint = clients.Endpoint(node.name, *host_and_port(node, request.port), tls=tls)
    try:
        async with asyncio.timeout(seconds):
            reply = await transport.ask(endpoint, operation, {})
    except TimeoutError:
        raise ProbeFailed(f"{describe_call(request)}: no answer within {seconds:g} s") from None
    except (NotSent, NoResponse) as error:
        raise ProbeFailed(f"{describe_call(request)}: {failure_text(error, tls)}") from None
    finally:
        await transport.close()
    if reply.outcome is not Outcome.OK and not (any_code and "code" in reply.fields):
        raise ProbeFailed(f"{describe_call(request)} answered {reply.error}")
    return reply.fields
