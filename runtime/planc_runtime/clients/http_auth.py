"""HTTP transport with token authentication.

The client logs in at the target node before its first operation. It logs in again when a node
rejects the token, for example after a restart or expiry.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.http import HttpTransport
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

UNAUTHORIZED = 401
_MAX_QUOTED = 120
"""Number of characters of a response that an error message quotes."""


@dataclass(frozen=True, slots=True)
class Login:
    """The login operation, and a function that builds request headers from its token."""

    client: ClientSpec
    operation: str
    arguments: tuple[Any, ...]
    headers: Callable[[str], Mapping[str, str]]


class LoginFailed(NotSent):
    """The login failed, so the operation itself was never sent."""

    def __init__(self, reason: str, *, lasting: bool) -> None:
        super().__init__(reason)
        self.word = f"no token: {reason}"
        self.lasting = lasting


class TokenAuthTransport:
    """A transport that logs in and delegates to one HttpTransport per token."""

    def __init__(self, spec: ClientSpec, login: Login) -> None:
        self._spec = spec
        self._login = login
        # The login client may need a token of its own.
        self._login_transport = (login.client.transport or HttpTransport)(login.client)
        self._inner: HttpTransport | None = None
        self._nodes: Sequence[Endpoint] = ()

    @property
    def sent(self) -> bool:
        return self._inner is not None and self._inner.sent

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """See `RedirectingTransport`."""
        self._nodes = nodes
        self._login_transport.meet(nodes)

    async def prepare(self, endpoint: Endpoint) -> None:
        """Log in ahead of time, because servers make password checks deliberately slow."""
        if self._inner is None:
            self._inner = await self._with_token(endpoint)

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        fresh = self._inner is None
        await self.prepare(endpoint)
        assert self._inner is not None
        reply = await self._inner.ask(endpoint, operation, scope)
        if reply.fields.get("status") != UNAUTHORIZED or fresh:
            return reply
        # A 401 after a 303 rejects only the follow-up GET. The operation itself took effect.
        rejected = not self._inner.applied and reply.outcome is not Outcome.UNKNOWN
        await self._inner.close()
        self._inner = None
        return await self.ask(endpoint, operation, scope) if rejected else reply

    async def drop(self, endpoint: Endpoint) -> None:
        await self._login_transport.drop(endpoint)
        if self._inner is not None:
            await self._inner.drop(endpoint)

    async def close(self) -> None:
        await self._login_transport.close()
        if self._inner is not None:
            await self._inner.close()

    async def _with_token(self, endpoint: Endpoint) -> HttpTransport:
        """Log in. Every failure raises NotSent, because the operation itself has not been sent."""
        login = self._login
        operation = login.client.operations[login.operation]
        scope = dict(zip(operation.parameters, login.arguments, strict=True))
        try:
            reply = await self._login_transport.ask(endpoint, operation, scope)
        except NoResponse as lost:
            raise NotSent(str(lost), silence=True) from lost
        if reply.outcome is not Outcome.OK or not isinstance(reply.value, str):
            raise LoginFailed(self._failure_reason(reply), lasting=reply.outcome is Outcome.FAIL)
        transport = HttpTransport(replace(self._spec, headers=login.headers(reply.value)))
        transport.meet(self._nodes)
        return transport

    def _failure_reason(self, reply: Reply) -> str:
        name = f"{self._login.client.name}.{self._login.operation}"
        if reply.outcome is Outcome.OK:
            return f"{name} returned no text"
        message = " ".join(str(reply.fields.get("text", "")).split())[:_MAX_QUOTED]
        return f"{name} ended {reply.outcome.value}: {reply.error}" + (
            f", {message}" if message else ""
        )
