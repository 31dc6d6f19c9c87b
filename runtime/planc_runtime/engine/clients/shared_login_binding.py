"""Binding of `auth once call` to the login that all clients with the same call share."""

from __future__ import annotations

from functools import partial
from typing import Any

from planc_runtime.clients.shared_login import SharedLogin
from planc_runtime.clients.shared_login_transport import LoginUse
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.factory import ClientFactory, fixed_headers
from planc_runtime.engine.clients.sent_operations import is_read
from planc_runtime.engine.nodes.template_rendering import plain, render_headers
from planc_runtime.plan.entities import Client, Token
from planc_vocabulary.port_selection import declares


def login_use(factory: ClientFactory, client: Client, token: Token, host: str | None) -> LoginUse:
    """Bind a client to its login. `host` is the origin of a `call`."""
    context, record = factory.context, factory.second_logins
    arguments = tuple(plain(each, context.scope()) for each in token.arguments)
    key = token.client, token.operation, repr(arguments)
    if key not in factory.shared_logins:
        spec, rng = factory.client_spec(token.client), context.rng("login", token.client.name)
        factory.shared_logins[key] = SharedLogin(spec, token.operation, arguments, context.now, rng)

    def headers(value: Any) -> dict[str, str]:
        given = render_headers(fixed_headers(client), context.scope().with_names(token=value))
        is_bearer = token.bearer and isinstance(value, str)
        return {"Authorization": f"Bearer {value}", **given} if is_bearer else given

    return LoginUse(
        factory.shared_logins[key],
        headers,
        frozenset(name for name in client.operations if is_read(client, name)),
        partial(_own_endpoints, factory, client, token.client),
        is_step=host is not None,
        may_be_lost=record.may_be_lost,
        on_used=partial(record.record_login, client, host),
        on_rejected=partial(record.record_rejection, client),
    )


def _own_endpoints(factory: ClientFactory, client: Client, login: Client) -> list[Endpoint]:
    """Return the nodes of a login client that names another port than the client that uses it."""
    if login.port is None or login.port == client.port:
        return []
    nodes = [
        each for each in factory.topology.nodes() if declares(each.placement.ports, login.port)
    ]
    first = [each for each in nodes if each.cluster == nodes[0].cluster]
    return factory.entrances(login, first) if first else []
