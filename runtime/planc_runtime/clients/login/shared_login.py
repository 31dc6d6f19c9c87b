"""The login of `auth once call`, which all connections of a scenario share.

Servers make password checks slow and limit their rate, so a login for each connection would leave
no capacity for the operations under test.
"""

import asyncio
import random
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import Any

from planc_runtime.clients.connect import connect
from planc_runtime.clients.http.cookies import CookieJar
from planc_runtime.clients.login.http_auth import LoginFailed, failure_reason
from planc_runtime.clients.login.login_pages import LoginPages
from planc_runtime.clients.login.login_session import LoginSession, stated_lifetime
from planc_runtime.clients.spec import ClientSpec, Endpoint
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.results.known_secrets import SECRETS
from planc_vocabulary.additions import Added

INTERVAL = 2.0
"""The least number of seconds from the end of one attempt to the start of the next."""


@dataclass(slots=True)
class SharedSession(LoginSession):
    token: Any = None
    cookies: CookieJar = field(default_factory=CookieJar)
    is_reported: bool = False
    """True once the run knows that it was rejected."""


@dataclass(eq=False, repr=False)
class SharedLogin:
    client: ClientSpec
    operation: str
    arguments: tuple[Any, ...]
    clock: Callable[[], float]
    rng: random.Random

    def __post_init__(self) -> None:
        self.pages = LoginPages()
        self.session: SharedSession | None = None
        self._attempt: asyncio.Task[str | None] | None = None
        """The latest attempt. Its result is the reason why it failed."""
        self._owner: object = None
        self._due = -inf

    @property
    def may_log_in(self) -> bool:
        return self.clock() >= self._due

    async def session_after(
        self, old: SharedSession | None, endpoints: Sequence[Endpoint], owner: object
    ) -> SharedSession:
        """Return a session other than `old`, and log in if there is none. Raises LoginFailed.

        An attempt outlasts the timeout of the operation that began it, or else a slow login would
        never finish. It ends when `owner` is released.
        """
        while self.session is None or self.session is old:
            if self._attempt is None or self._attempt.done():
                if (pause := self._due - self.clock()) > 0:
                    attempt = self._attempt
                    await asyncio.sleep(pause)
                    if self._attempt is not attempt:
                        continue
                self._attempt, self._owner = asyncio.create_task(self._log_in(endpoints)), owner
            await asyncio.wait([attempt := self._attempt])
            if not attempt.cancelled() and (failure := attempt.result()):
                raise LoginFailed(failure, lasting=True)
        return self.session

    def checkpoint(self) -> Callable[[], None]:
        """Return a function that brings back the present session."""
        session = self.session

        def restore() -> None:
            self.session = session

        return restore

    async def release(self, owner: object) -> None:
        if self._attempt is not None and self._owner is owner and self._attempt.cancel():
            await asyncio.wait([self._attempt])

    async def _log_in(self, endpoints: Sequence[Endpoint]) -> str | None:
        jar = CookieJar()
        client = replace(self.client, jar=jar, screen=self.pages.record)
        client.added[Added.LOGIN] += 1
        self.pages.begin_login()
        connection = connect(client, endpoints, clock=self.clock, rng=self.rng)
        try:
            reply = await connection.invoke(self.operation, self.arguments)
        finally:
            self._due = self.clock() + INTERVAL
            await connection.close()
        SECRETS.add_login([reply.value, jar.values()])
        if failure := self._failure(reply, jar):
            return failure
        now = self.clock()
        token = _without_none(reply.value)
        self.session = SharedSession({}, now, now, stated_lifetime(reply), token, jar)
        return None

    def _failure(self, reply: Reply, jar: CookieJar) -> str | None:
        name = f"{self.client.name}.{self.operation}"
        if self.client.operations[self.operation].returns is not None:
            if reply.outcome is Outcome.OK:
                return f"{name} returned none" if reply.value is None else None
        elif reply.succeeded or reply.reply_class is ReplyClass.REDIRECTED:
            return None if jar else f"{name} set no cookie"
        return failure_reason(name, reply)


def _without_none(value: Any) -> Any:
    """Remove the fields that are none, so that a request never carries that word as a token."""
    if not isinstance(value, Mapping):
        return value
    return {name: _without_none(item) for name, item in value.items() if item is not None}
