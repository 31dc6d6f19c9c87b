"""HTTP transport to the API server: authentication, retries and the translation of errors."""

import asyncio
import json
import random
from collections.abc import Mapping, Sequence
from typing import Any

import aiohttp

from planc_runtime.kubernetes_api.credentials import Credentials
from planc_runtime.kubernetes_api.errors import (
    ApiError,
    DisruptionBudgetExceeded,
    Unreachable,
    error_from_status,
)
from planc_runtime.kubernetes_api.exec_stream import PROTOCOLS
from planc_runtime.kubernetes_api.resources import Object, Resource

ATTEMPTS = 6
REQUEST_TIMEOUT = 30.0
CONNECT_TIMEOUT = 5.0
NETWORK_ERRORS = (aiohttp.ClientError, OSError, TimeoutError)
_METHODS = {"create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE"}


class Transport:
    def __init__(self, credentials: Credentials, namespace: str, backoff: float) -> None:
        self._credentials = credentials
        self._namespace = namespace
        self._backoff = backoff
        self._certificate = credentials.certificate()
        self._session = self._new_session()
        self._earlier_sessions: list[aiohttp.ClientSession] = []

    def _new_session(self) -> aiohttp.ClientSession:
        credentials = self._credentials
        return aiohttp.ClientSession(
            # Watches, logs and agents each hold a connection, so the pool has no limit.
            connector=aiohttp.TCPConnector(ssl=credentials.tls or True, limit=0),
            timeout=aiohttp.ClientTimeout(sock_connect=CONNECT_TIMEOUT),
            headers=[("User-Agent", "planc"), *credentials.impersonation],
        )

    async def close(self) -> None:
        for session in (*self._earlier_sessions, self._session):
            await session.close()

    async def back_off(self, attempt: int) -> None:
        jitter = random.SystemRandom().uniform(0.5, 1.0)
        await asyncio.sleep(self._backoff * 2 ** min(attempt, 4) * jitter)

    async def _options(self, **headers: str) -> dict[str, Any]:
        if authorization := await self._credentials.authorization():
            headers["Authorization"] = authorization
        if (certificate := self._credentials.certificate()) != self._certificate:
            # A connection keeps the certificate of its handshake, so no request may reuse one.
            # Open streams stay, because an agent heals its faults when its stream ends.
            self._earlier_sessions.append(self._session)
            self._certificate, self._session = certificate, self._new_session()
        return {
            "headers": headers,
            "proxy": self._credentials.proxy,
            "server_hostname": self._credentials.tls_server_name,
        }

    def unreachable(self, error: BaseException) -> Unreachable:
        # The text of a response error can include the request's headers.
        shown = isinstance(error, OSError) and str(error)
        return Unreachable(
            f"the Kubernetes API server {self._credentials.server} did not respond: "
            f"{shown or type(error).__name__}",
            help="check the network and the context",
        )

    async def send(
        self,
        verb: str,
        resource: Resource,
        name: str = "",
        *,
        body: object = None,
        query: Mapping[str, str] | Sequence[tuple[str, str]] = (),
        content_type: str = "application/json",
        stream: bool = False,
        path: str = "",
    ) -> aiohttp.ClientResponse:
        """Send a request, and return its successful response. Only a `stream` is left unread.

        A write is repeated only if the server cannot have applied it: it was throttled, or the
        connection was never made.
        """
        method = _METHODS.get(verb, "GET")
        url = self._credentials.server + (path or resource.path(self._namespace, name))
        attempt, renewed = 0, False
        while True:
            attempt += 1
            # A credential plug-in may wait for the user to sign in, so it has no time limit.
            options = await self._options(**{"Content-Type": content_type})
            try:
                async with asyncio.timeout(REQUEST_TIMEOUT):
                    response = await self._session.request(
                        method,
                        url,
                        params=query,
                        data=None if body is None else json.dumps(body),
                        allow_redirects=False,
                        **options,
                    )
                    if response.status >= 300 or not stream:
                        content = await response.read()
            except NETWORK_ERRORS as error:
                harmless = method == "GET" or isinstance(error, aiohttp.ClientConnectorError)
                if attempt == ATTEMPTS or not harmless or isinstance(error, aiohttp.ClientSSLError):
                    raise self.unreachable(error) from None
                await self.back_off(attempt)
                continue
            if response.status < 300:
                return response
            header = options["headers"].get("Authorization")
            if response.status == 401 and not renewed and self._credentials.reject(header):
                attempt, renewed = 0, True
                continue
            refusal = self.error(response.status, _status(content), verb, resource, name)
            throttled = response.status == 429 and not isinstance(refusal, DisruptionBudgetExceeded)
            unavailable = method == "GET" and response.status in (500, 502, 503, 504)
            if attempt == ATTEMPTS or not (throttled or unavailable):
                raise refusal
            if (seconds := response.headers.get("Retry-After", "")).isdecimal():
                await asyncio.sleep(min(int(seconds), REQUEST_TIMEOUT))
            else:
                await self.back_off(attempt)

    def error(
        self, code: int, status: Object, verb: str, resource: Resource, name: str
    ) -> ApiError:
        return error_from_status(
            code, status, verb=verb, resource=resource, name=name, namespace=self._namespace
        )

    async def upgrade(
        self, resource: Resource, name: str, query: Sequence[tuple[str, str]]
    ) -> aiohttp.ClientWebSocketResponse:
        """Open a WebSocket. Pings keep it open through proxies and detect a dead peer."""
        url = self._credentials.server + resource.path(self._namespace, name)
        attempt = 0
        while True:
            attempt += 1
            options = await self._options()
            try:
                async with asyncio.timeout(REQUEST_TIMEOUT):
                    socket: aiohttp.ClientWebSocketResponse = await self._session.ws_connect(
                        url,
                        params=query,
                        protocols=PROTOCOLS,
                        heartbeat=30,
                        **options,
                    )
                return socket
            except aiohttp.WSServerHandshakeError as error:
                code = error.status
            except NETWORK_ERRORS as error:
                raise self.unreachable(error) from None
            header = options["headers"].get("Authorization")
            if code == 401 and attempt == 1 and self._credentials.reject(header):
                continue
            if code == 429 and attempt < ATTEMPTS:
                await self.back_off(attempt)
                continue
            # aiohttp discards the body of a failed handshake. The same request without the
            # upgrade fails for the same reason, and never starts the command.
            if code < 500:
                await self.send("create", resource, name, query=query)
            raise self.error(code, {}, "create", resource, name)


def _status(content: bytes) -> Object:
    """Parse an error response. Proxies and the throttling filter respond with plain text."""
    try:
        status = json.loads(content)
    except ValueError:
        status = None
    if isinstance(status, dict):
        return status
    return {"message": content[:200].decode(errors="replace").strip()}
