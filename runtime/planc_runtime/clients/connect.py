"""Factory that creates a client's connection with the transport for its protocol.

It imports a protocol's transport only when a client uses it. The package imports this module, so
routing and HTTP are imported lazily too: the Python processes of each run need neither.
"""

import importlib
import random
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import cast
lazy from importlib.metadata import entry_points

from planc_host.program_lookup import install_extra, install_module
from planc_runtime.clients.spec import BalancedEndpoint, ClientSpec, Endpoint
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Connection
from planc_vocabulary.protocols import GROUP, PROTOCOLS
lazy from planc_runtime.clients.flows.flow_connection import FlowConnection
lazy from planc_runtime.clients.http.cookies import CookieJar
lazy from planc_runtime.clients.routing.balanced_routing import balanced_connection
lazy from planc_runtime.clients.routing.failback import Failback
lazy from planc_runtime.clients.routing.owner_routing import OwnerRouting
lazy from planc_runtime.clients.routing.router import RoutedConnection
lazy from planc_runtime.clients.transport import Transport

TRANSPORTS = {name: each.transport for name, each in PROTOCOLS.items()}
"""The built-in transport of each protocol. Plug-ins use the entry point group `planc.clients`."""


def connect(
    spec: ClientSpec,
    endpoints: Sequence[Endpoint],
    *,
    clock: Callable[[], float],
    rng: random.Random,
    start: int = 0,
    failback: Failback | None = None,
) -> Connection:
    """Return a connection for one logical client. Nothing is sent before its first operation.

    Raises CannotRun if the protocol is unknown or its library is not installed.
    """
    transport = transport_of(spec)
    balanced = any(isinstance(each, BalancedEndpoint) for each in endpoints)
    route = balanced_connection if balanced else _router_of(spec, endpoints)
    routed = route(spec, endpoints, transport, clock=clock, rng=rng, start=start)
    if failback is not None:
        failback.attach(routed)
    connection: Connection = routed
    for wrap in filter(None, (spec.filter, spec.intercept)):
        connection = wrap(connection)
    if any(each.flow is not None for each in spec.operations.values()):
        return FlowConnection(spec, connection, clock, endpoints[0].cluster_tag)
    return connection


def _router_of(spec: ClientSpec, endpoints: Sequence[Endpoint]) -> type[RoutedConnection]:
    finds_leader = spec.route == "leader" and len(endpoints) > 1
    return OwnerRouting if finds_leader and spec.declares_owners else RoutedConnection


def transport_of(spec: ClientSpec) -> Transport:
    """Return the transport of one logical client."""
    if spec.cookies and spec.jar is None:
        spec = replace(spec, jar=CookieJar())
    return (spec.transport or transport_class(spec.over))(spec)


def transport_class(over: str) -> Callable[[ClientSpec], Transport]:
    if over in TRANSPORTS:
        module, _, name = TRANSPORTS[over].partition(":")
        try:
            return cast("Callable[[ClientSpec], Transport]", getattr(load(module), name))
        except ModuleNotFoundError as missing:
            extra = PROTOCOLS[over].extra
            raise CannotRun(
                f"a client over {over} needs the Python package {missing.name!r}",
                help=install_extra(extra) if extra else install_module(missing.name or module),
            ) from missing
    for point in entry_points(group=GROUP, name=over):
        return cast("Callable[[ClientSpec], Transport]", point.load())
    raise CannotRun(
        f"unknown client protocol {over!r}", help=f"known: {', '.join(sorted(TRANSPORTS))}"
    )


def load(module: str) -> object:
    return importlib.import_module(module)
