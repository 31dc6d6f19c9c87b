"""Transport that logs in over HTTP, for a token or a session cookie.

The client logs in at the target node before its first operation. It logs in again when a node
rejects the token, for example after a restart, and just before a stated lifetime is over.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.clients.connect import transport_of
from planc_runtime.clients.errors import NoResponse, NotSent, Rejected
from planc_runtime.clients.exchange_text import content_of
from planc_runtime.clients.login.login_session import (
    LoginSession,
    after_new_login,
    in_session,
    stated_lifetime,
)
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.streams import MessageStream
from planc_runtime.clients.transport import RedirectingTransport
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.results.known_secrets import SECRETS
from planc_vocabulary.additions import Added

UNAUTHORIZED, FORBIDDEN = 401, 403
_MAX_QUOTED = 120
"""Number of characters of a response that an error message quotes."""


@dataclass(frozen=True, slots=True)
class Login:
    """The login operation, and a function that builds request headers from its token."""

    client: ClientSpec
    operation: str
    arguments: tuple[Any, ...]
    headers: Callable[[str], Mapping[str, str]]
    needs_token: bool = True
    """False if the login only sets a cookie."""
    clock: Callable[[], float] = lambda: 0.0
    on_login: Callable[[LoginSession], None] = lambda session: None
    on_rejected: Callable[[LoginSession, str], None] = lambda session, operation: None
    """Called when a node rejects a session that it did not create for this very request."""
    earlier_session: Callable[[str], LoginSession | None] = lambda operation: None
    """Returns the session of another connection that a reading operation must try first."""


class LoginFailed(NotSent):
    """The login failed, so the operation itself was never sent."""

    def __init__(self, reason: str, *, lasting: bool) -> None:
        super().__init__(reason)
        self.word = f"no token: {reason}"
        self.error_class = ReplyClass.LOGIN_FAILED
        self.lasting = lasting


class TokenAuthTransport:
    """A transport that logs in and delegates to one transport of its protocol per token."""

    def __init__(self, spec: ClientSpec, login: Login) -> None:
        self._spec = spec
        self._login = login
        # The login client may need a token of its own.
        self._login_transport = transport_of(replace(login.client, jar=spec.jar))
        self._inner: Any = None
        self._session = LoginSession({}, 0.0, 0.0)
        """The session of `_inner`."""
        self._nodes: Sequence[Endpoint] = ()

    @property
    def sent(self) -> bool:
        return self._inner is not None and bool(self._inner.sent)

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """See `RedirectingTransport`."""
        self._nodes = nodes
        if isinstance(self._login_transport, RedirectingTransport):
            self._login_transport.meet(nodes)

    async def prepare(self, endpoint: Endpoint) -> None:
        """Log in ahead of time, because servers make password checks deliberately slow."""
        if self._needs_login:
            if self._inner is not None:
                await self._discard()
            self._use(await self._log_in(endpoint))

    @property
    def _needs_login(self) -> bool:
        return self._inner is None or self._session.is_expiring(self._spec, self._login.clock())

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        earlier = None if self._inner else self._login.earlier_session(operation.name)
        if earlier is None:
            return await self._ask(endpoint, operation, scope)
        self._use(earlier)
        try:
            reply: Reply = await self._inner.ask(endpoint, operation, scope)
            if reply.succeeded:
                earlier.accepted = self._login.clock()
                return reply
        except Rejected:
            pass
        except NotSent, NoResponse:
            await self._discard()
            raise
        # Services refuse an unknown session in many ways, so only a new login shows the cause.
        await self._discard()
        reply = await self._ask_again(endpoint, operation, scope)
        if reply.succeeded:
            self._login.on_rejected(earlier, operation.name)
        return reply

    async def _ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        fresh = self._needs_login
        await self.prepare(endpoint)
        try:
            reply: Reply = await self._inner.ask(endpoint, operation, scope)
        except Rejected as refusal:
            if not await self._logged_out(refusal) or fresh:
                raise
            self._login.on_rejected(self._session, operation.name)
            return await self._ask_again(endpoint, operation, scope)
        if reply.fields.get("status") not in (UNAUTHORIZED, "UNAUTHENTICATED") or fresh:
            if reply.succeeded:
                self._session.accepted = self._login.clock()
            return reply
        # A 401 after a 303 rejects only the follow-up GET. The operation itself took effect.
        applied = getattr(self._inner, "applied", False)
        rejected = not applied and reply.outcome is not Outcome.UNKNOWN
        self._login.on_rejected(self._session, operation.name)
        await self._discard()
        return await self._ask_again(endpoint, operation, scope) if rejected else reply

    async def _ask_again(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        self._spec.added[Added.RESENT] += 1
        return after_new_login(self._spec, await self._ask(endpoint, operation, scope))

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> MessageStream:
        """See `StreamingTransport`. After a rejected token, the next attempt logs in again."""
        fresh = self._needs_login
        await self.prepare(endpoint)
        try:
            stream: MessageStream = await self._inner.subscribe(endpoint, operation, scope)
        except Rejected as refusal:
            if await self._logged_out(refusal) and not fresh:
                self._login.on_rejected(self._session, operation.name)
            raise
        return stream

    async def _logged_out(self, refusal: Rejected) -> bool:
        """Discard a token that was rejected. Many servers reject every handshake with 403."""
        if refusal.status not in (UNAUTHORIZED, FORBIDDEN):
            return False
        await self._discard()
        return True

    def _use(self, session: LoginSession) -> None:
        self._session = session
        self._inner = transport_of(in_session(self._spec, session.headers))
        if isinstance(self._inner, RedirectingTransport):
            self._inner.meet(self._nodes)

    async def _discard(self) -> None:
        inner, self._inner = self._inner, None
        await inner.close()

    async def drop(self, endpoint: Endpoint) -> None:
        await self._login_transport.drop(endpoint)
        if self._inner is not None:
            await self._inner.drop(endpoint)

    async def close(self) -> None:
        await self._login_transport.close()
        if self._inner is not None:
            await self._inner.close()

    async def _log_in(self, endpoint: Endpoint) -> LoginSession:
        """Log in. Every failure raises NotSent, because the operation itself has not been sent."""
        login = self._login
        operation = login.client.operations[login.operation]
        self._spec.added[Added.LOGIN] += 1
        scope = dict(zip(operation.parameters, login.arguments, strict=True))
        try:
            reply = await self._login_transport.ask(endpoint, operation, scope)
        except NoResponse as lost:
            raise NotSent(str(lost), silence=True) from lost
        SECRETS.add_login([reply.value, self._spec.jar and self._spec.jar.values()])
        if login.needs_token:
            logged_in = reply.outcome is Outcome.OK and isinstance(reply.value, str)
        else:
            logged_in = bool(self._spec.jar) and (
                reply.succeeded or reply.reply_class is ReplyClass.REDIRECTED
            )
        if not logged_in:
            raise LoginFailed(self._failure_reason(reply), lasting=reply.outcome is Outcome.FAIL)
        now = login.clock()
        session = LoginSession(login.headers(reply.value), now, now, stated_lifetime(reply))
        login.on_login(session)
        return session

    def _failure_reason(self, reply: Reply) -> str:
        name = f"{self._login.client.name}.{self._login.operation}"
        if reply.outcome is Outcome.OK:
            return (
                f"{name} returned no text" if self._login.needs_token else f"{name} set no cookie"
            )
        return failure_reason(name, reply)


def failure_reason(name: str, reply: Reply) -> str:
    """Describe the reply of a login that was not ok."""
    message = excerpt(content_of(reply.fields))[:_MAX_QUOTED]
    return f"{name} ended {reply.outcome.value}: {reply.error}" + (
        f", {message}" if message else ""
    )
