"""Transport of a client with `auth once call`.

A connection keeps its session until that is rejected, even if another one has logged in since.
Otherwise each login would invalidate the CSRF tokens of the flows in progress, and cause the next.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.clients.connect import transport_of
from planc_runtime.clients.errors import Rejected, Unsendable
from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.login.http_auth import FORBIDDEN, UNAUTHORIZED
from planc_runtime.clients.login.login_session import LoginSession, after_new_login, in_session
from planc_runtime.clients.login.shared_login import SharedLogin, SharedSession
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.streams import MessageStream
from planc_runtime.clients.transport import RedirectingTransport
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_vocabulary.additions import Added

_REJECTIONS = (UNAUTHORIZED, FORBIDDEN, "UNAUTHENTICATED", "PERMISSION_DENIED")


@dataclass(frozen=True, slots=True)
class LoginUse:
    """How one client uses a shared login."""

    login: SharedLogin
    headers: Callable[[Any], Mapping[str, str]]
    """Builds the client's headers from the token."""
    reads: frozenset[str]
    """The operations that may be sent again, whatever their outcome was."""
    endpoints: Callable[[], Sequence[Endpoint]]
    """Returns the nodes of the login, if it has another port than the client."""
    is_step: bool
    """True for a `call`, which waits for the next login. A load goes on with its old session."""
    may_be_lost: Callable[[LoginSession], bool]
    on_used: Callable[[LoginSession], None]
    on_rejected: Callable[[LoginSession, str], None]


class SharedLoginTransport:
    """A transport that delegates to one transport of its protocol per session."""

    start_timeout = 30.0
    """See `SlowStartingTransport`."""

    def __init__(self, spec: ClientSpec, use: LoginUse) -> None:
        self._spec = spec
        self._use = use
        self._login = use.login
        self._nodes: Sequence[Endpoint] = ()
        self._inner: Any = None
        self._session: SharedSession | None = None
        self._limit: asyncio.Timeout | None = None
        self._is_stale = False
        self._is_asking = False
        self._was_sent_to_login = False
        self._operation: object = None
        """The client and the name of the operation that is being sent."""

    @property
    def sent(self) -> bool:
        return self._is_asking and bool(self._inner.sent)

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """See `RedirectingTransport`."""
        self._nodes = nodes

    def limit_next(self, limit: asyncio.Timeout) -> None:
        """See `WaitingTransport`. A load keeps its timeout, because its users would wait too."""
        self._limit = limit if self._use.is_step else None

    async def prepare(self, endpoint: Endpoint) -> None:
        """Get a session, unless the present one is good or no other is available yet."""
        self._is_asking, login = False, self._login
        if self._inner is not None and self._session is not None:
            self._is_stale |= self._session.is_expiring(self._spec, login.clock())
            is_available = login.session is not self._session or login.may_log_in
            if not (self._is_stale and (is_available or self._use.is_step)):
                return
        others = (each for each in self._nodes if each is not endpoint)
        endpoints = self._use.endpoints() or [endpoint, *others]
        with _stopped(self._limit):
            session = await login.session_after(self._session, endpoints, self)
        await self._adopt(session)

    async def _adopt(self, session: SharedSession) -> None:
        earlier, self._inner, self._session = self._inner, None, session
        if earlier is not None:
            await earlier.close()
        try:
            headers = self._use.headers(session.token)
        except Missing as missing:
            raise Unsendable(f"the login's token is incomplete: {missing.message}") from None
        if self._spec.jar is not None:
            self._spec.jar.start_from(session.cookies)
        self._inner = transport_of(replace(in_session(self._spec, headers), screen=self._screen))
        if isinstance(self._inner, RedirectingTransport):
            self._inner.meet(self._nodes)
        self._is_stale = False
        self._use.on_used(session)

    def _screen(self, request: HttpRequest, response: HttpResponse) -> str | None:
        pages, session = self._login.pages, self._session
        assert session is not None
        if not pages.is_redirect_to_login(request, response):
            # A public page accepts a lost session too, so only its beginning counts.
            may_be_lost = response.status >= 300 and self._use.may_be_lost(
                replace(session, accepted=session.began)
            )
            if not pages.is_new_redirect(self._operation, response.status, may_be_lost=may_be_lost):
                return None
        self._was_sent_to_login = True
        return f"{response.status} to the login page"

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        try:
            return await self._ask_in_session(endpoint, operation, scope)
        finally:
            self._limit = None

    async def _ask_in_session(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> Reply:
        is_read = operation.name in self._use.reads
        await self.prepare(endpoint)
        assert self._session is not None
        if self._use.is_step and not is_read and self._use.may_be_lost(self._session):
            # A rejected write may be unknown, which would fail the step and cannot be repeated.
            await self._renew(endpoint)
        try:
            reply = await self._ask(endpoint, operation, scope)
        except Rejected as refusal:
            if not self._is_stale or not await self._renew(endpoint):
                raise
            status: object = refusal.status
        else:
            # After a 303, only the follow-up was rejected, and the outcome is unknown.
            can_repeat = is_read or reply.outcome is Outcome.FAIL
            if not (self._is_stale and self._is_rejection(reply) and can_repeat):
                return reply
            if not await self._renew(endpoint):
                return reply
            status = reply.fields.get("status")
        self._spec.added[Added.RESENT] += 1
        # The request may hold a CSRF token of the old session, so it cannot discredit the new one.
        again = await self._ask(endpoint, operation, scope, judges=False)
        # The same answer in a new session, such as a redirect, was no rejection of the old one.
        return again if again.fields.get("status") == status else after_new_login(self._spec, again)

    async def _renew(self, endpoint: Endpoint) -> bool:
        """Replace the session if that is possible now, and return whether it was."""
        old, self._is_stale = self._session, True
        await self.prepare(endpoint)
        return self._session is not old

    async def _ask(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope, *, judges: bool = True
    ) -> Reply:
        reply: Reply = await self._send(self._inner.ask, endpoint, operation, scope)
        assert self._session is not None
        if self._is_rejection(reply):
            if judges:
                self._reject(operation)
        elif reply.succeeded:
            self._session.accepted = self._login.clock()
        return reply

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> MessageStream:
        """See `StreamingTransport`. After a rejection, the next attempt gets another session."""
        await self.prepare(endpoint)
        stream: MessageStream = await self._send(self._inner.subscribe, endpoint, operation, scope)
        return stream

    async def _send(
        self,
        method: Callable[[Endpoint, OperationSpec, Scope], Awaitable[Any]],
        endpoint: Endpoint,
        operation: OperationSpec,
        scope: Scope,
    ) -> Any:
        assert self._session is not None
        self._is_asking, self._was_sent_to_login = True, False
        self._operation = self._spec.name, operation.name
        try:
            return await method(endpoint, operation, {"token": self._session.token, **scope})
        except Rejected as refusal:
            if refusal.status in _REJECTIONS:
                self._reject(operation)
            raise
        except Unsendable:
            # A cookie may have expired, or a login during a fault has returned too little.
            self._is_stale = True
            raise
        except Missing as missing:
            self._is_stale = True
            raise Unsendable(missing.message) from None

    def _is_rejection(self, reply: Reply) -> bool:
        is_refused = reply.outcome is not Outcome.OK and reply.fields.get("status") in _REJECTIONS
        return is_refused or self._was_sent_to_login

    def _reject(self, operation: OperationSpec) -> None:
        session, self._is_stale = self._session, True
        assert session is not None
        if not session.is_reported:
            session.is_reported = True
            self._use.on_rejected(session, operation.name)

    async def drop(self, endpoint: Endpoint) -> None:
        if self._inner is not None:
            await self._inner.drop(endpoint)

    async def close(self) -> None:
        await self._login.release(self)
        if self._inner is not None:
            await self._inner.close()


@contextmanager
def _stopped(limit: asyncio.Timeout | None) -> Iterator[None]:
    """Stop the clock of a timeout."""
    if limit is None or limit.expired() or (deadline := limit.when()) is None:
        yield
        return
    loop = asyncio.get_running_loop()
    left = deadline - loop.time()
    limit.reschedule(None)
    try:
        yield
    finally:
        limit.reschedule(loop.time() + left)
