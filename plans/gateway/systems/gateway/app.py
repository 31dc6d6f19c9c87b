"""The gateway as a Starlette application behind uvicorn.

A document request passes through token validation (401), a per-user rate limit (429), the role's
permissions (403) and the audit log, in that order. Only then does it reach the encrypted storage.
"""

from __future__ import annotations

import asyncio
import errno
import json
import signal
import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import httpx
import uvicorn
from pydantic import BaseModel, ConfigDict, Field, ValidationError
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from gateway.audit import Audit
from gateway.breaker import Breaker, Open
from gateway.channel import secured
from gateway.limits import Busy, Desk, Limits
from gateway.rights import PEOPLE, Person, Visit, allowed
from gateway.tokens import NotLetIn, Tokens
from gateway.vault import Damaged, Vault

PASSWORD = "open sesame"
ACTIONS = {"GET": "read", "PUT": "write", "DELETE": "delete"}
LARGEST = 64 * 1024
LACKING = {errno.ENOSPC: "disk", errno.EMFILE: "descriptors", errno.ENOMEM: "memory"}


@dataclass(frozen=True)
class Settings:
    key: str = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
    """The storage encryption key. In production it would come from a secret store."""
    token_life: float = 15 * 60
    key_grace: float = 15 * 60
    office: str = ""
    rate: float = 20
    seats: int = 4
    waiting: int = 4
    work: float = 0.2
    """Seconds that a report takes."""
    report_size: int = 0
    """Bytes of memory that a report uses."""
    exchange: str = ""
    recovery: str = "immediate"
    pause: float = 0.5
    ramp: float = 4
    knows_clients: bool = False


class Document(BaseModel):
    model_config = ConfigDict(strict=True, extra="forbid")
    title: str = Field(min_length=1, max_length=80)
    pages: int = Field(ge=1, le=10_000)
    tags: list[str] = Field(default=[], max_length=5)


class Login(BaseModel):
    name: str
    password: str


class Refresh(BaseModel):
    refresh: str


class Refused(Exception):
    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


class Gateway:
    def __init__(self, node: Any) -> None:
        self.settings = settings = Settings(**node.params)
        self.planted = planted = node.planted
        self.vault = Vault(node.data / "vault", bytes.fromhex(settings.key), planted)
        self.audit = Audit(node.data / "audit.log", self.vault, planted)
        self.tokens = Tokens(settings.token_life, settings.key_grace, planted)
        self.limits = Limits(settings.rate, planted)
        self.desk = Desk(settings.seats, settings.waiting, planted)
        self.breaker = Breaker(settings.recovery, 5, settings.pause, settings.ramp, planted)
        self.cache: dict[tuple[str, ...], Any] = {}
        self.http = httpx.AsyncClient(timeout=0.3)

    # --- authentication ---

    async def login(self, request: Request) -> Response:
        said = self.parsed(Login, await _body(request))
        if said.name not in PEOPLE or said.password != PASSWORD:
            raise Refused(401, "name or password is wrong")
        return JSONResponse(self.tokens.issue(said.name))

    async def refresh(self, request: Request) -> Response:
        said = self.parsed(Refresh, await _body(request))
        return JSONResponse(self.tokens.renew(said.refresh))

    async def change_key(self, request: Request) -> Response:
        self.admin(request)
        self.tokens.change_key()
        return JSONResponse({"ok": True})

    def person(self, request: Request) -> Person:
        scheme, _, token = request.headers.get("authorization", "").partition(" ")
        if scheme != "Bearer":
            # Correct: an unauthenticated request has no permissions.
            if "reads_without_token" in self.planted:
                return PEOPLE["viewer"]
            raise NotLetIn("a token is needed")
        name = self.tokens.name_in(token)
        if name not in PEOPLE:
            raise NotLetIn("nobody has this name")
        return PEOPLE[name]

    def admin(self, request: Request) -> Person:
        person = self.person(request)
        if person.role != "admin":
            raise Refused(403, "this is for administrators")
        return person

    def from_office(self, request: Request) -> bool:
        address = request.client.host if request.client else ""
        # Correct: use the address of the connection, because a client can forge a header.
        if "trusts_forwarded_header" in self.planted:
            address = request.headers.get("x-forwarded-for", address)
        return address == urlsplit(self.settings.office).hostname

    # --- documents ---

    async def document(self, request: Request) -> Response:
        path, action = request.path_params["path"], ACTIONS[request.method]
        entry = {"action": action, "path": path, "request": request.headers.get("x-request-id")}
        body = await _body(request)
        try:
            person = self.person(request)
        except NotLetIn:
            self.audit.note(who=None, status=401, **entry)
            raise
        if not self.limits.admit(person.name, str(request.client)):
            self.audit.note(who=person.name, status=429, **entry)
            raise Refused(429, "too many requests")
        visit = Visit(action, path, time.gmtime().tm_hour, self.from_office(request))
        if not allowed(person, visit, self.planted):
            self.audit.note(who=person.name, status=403, **entry)
            raise Refused(403, f"not yours to {action}")
        self.audit.note(who=person.name, status=200, **entry)
        return JSONResponse(self.act(person.tenant, action, path, body))

    def act(self, tenant: str, action: str, path: str, body: bytes) -> Any:
        name = f"{tenant}/{path}"
        # Correct: the cache is per tenant, like the storage.
        key = (path,) if "cache_without_tenant" in self.planted else (tenant, path)
        if action == "write":
            document = self.parsed(Document, body)
            found = {**document.model_dump(), "sorted_under": self.word(document.title)}
            self.vault.write(name, json.dumps(found).encode())
            self.cache[key] = found
        elif action == "delete":
            self.cache.pop(key, None)
            if not self.vault.delete(name):
                raise Refused(404, "there is no such document")
            found = {"ok": True}
        else:
            if key not in self.cache:
                stored = self.vault.read(name)
                if stored is None:
                    raise Refused(404, "there is no such document")
                self.cache[key] = json.loads(stored)
            found = self.cache[key]
        return found

    def parsed(self, model: type[Any], body: bytes) -> Any:
        try:
            return model.model_validate_json(body)
        except ValidationError as wrong:
            # Correct: describe the error in the request without revealing internals.
            if "leaks_internals" in self.planted:
                raise Refused(422, str(wrong)) from None
            first = wrong.errors(include_url=False, include_input=False, include_context=False)[0]
            where = ".".join(map(str, first["loc"])) or "the body"
            raise Refused(422, f"{where}: {first['msg']}") from None

    def word(self, title: str) -> str:
        words = title.split()
        # Correct: a title may consist only of spaces.
        if "blank_title_crash" in self.planted:
            return words[0].lower()
        return words[0].lower() if words else ""

    async def entries(self, request: Request) -> Response:
        self.admin(request)
        return JSONResponse(self.audit.entries())

    # --- slow requests and external services ---

    async def report(self, request: Request) -> Response:
        async with self.desk.seat():
            pages = bytes(self.settings.report_size)
            await asyncio.sleep(self.settings.work)
        return JSONResponse({"ok": True, "size": len(pages)})

    async def quote(self, request: Request) -> Response:
        async def ask() -> Any:
            return (
                (await self.http.get(f"{self.settings.exchange}/quote")).raise_for_status().json()
            )

        try:
            return JSONResponse(await self.breaker.ask(ask))
        except (Open, httpx.HTTPError):
            raise Refused(503, "no quotes at the moment") from None

    async def exchange_is_healthy(self) -> bool:
        try:
            return (await self.http.get(f"{self.settings.exchange}/health")).is_success
        except httpx.HTTPError:
            return False

    async def health(self, request: Request) -> Response:
        state = {"breaker": self.breaker.state, "tries": self.breaker.tries}
        return JSONResponse({"ok": True, "inside": self.desk.inside, **state})

    # --- application ---

    def application(self) -> Starlette:
        async def refused(request: Request, error: Exception) -> Response:
            status = {NotLetIn: 401, Busy: 503, Damaged: 500}.get(type(error))
            words = {Busy: "too busy", Damaged: "this document is damaged"}.get(type(error))
            status = error.status if isinstance(error, Refused) else status
            return JSONResponse({"error": words or str(error)}, status or 500)

        async def exhausted(request: Request, error: Exception) -> Response:
            code = error.errno if isinstance(error, OSError) else errno.ENOMEM
            if code not in LACKING:
                raise error
            print(f"out of {LACKING[code]}", flush=True)
            return JSONResponse({"error": f"out of {LACKING[code]}"}, 503)

        async def broken(request: Request, error: Exception) -> Response:
            return JSONResponse({"error": "something went wrong"}, 500)

        return Starlette(
            routes=[
                Route("/login", self.login, methods=["POST"]),
                Route("/refresh", self.refresh, methods=["POST"]),
                Route("/keys", self.change_key, methods=["POST"]),
                Route("/documents/{path:path}", self.document, methods=list(ACTIONS)),
                Route("/audit", self.entries),
                Route("/report", self.report),
                Route("/quote", self.quote),
                Route("/health", self.health),
            ],
            exception_handlers={
                **dict.fromkeys((Refused, NotLetIn, Busy, Damaged), refused),
                **dict.fromkeys((OSError, MemoryError), exhausted),
                Exception: broken,
            },
        )


async def _body(request: Request) -> bytes:
    body = b""
    async for part in request.stream():
        body += part
        if len(body) > LARGEST:
            raise Refused(413, "this is too long")
    return body


async def main(node: Any) -> None:
    """Serve until it is stopped."""
    gateway = Gateway(node)
    watch = asyncio.create_task(gateway.breaker.watch_health(gateway.exchange_is_healthy))
    port = node.ports.get("https") or node.ports["http"]
    config = uvicorn.Config(
        gateway.application(), host=node.ip, port=port, log_level="warning", access_log=False
    )
    config.load()
    if "https" in node.ports:
        config.ssl = secured(node.tls, gateway.settings.knows_clients, node.planted)

        def renew() -> None:
            # Correct: load the new certificate without downtime, and keep existing connections.
            if "no_certificate_reload" not in node.planted:
                config.ssl.load_cert_chain(node.tls["next"])

        asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, renew)
    await uvicorn.Server(config).serve()
    watch.cancel()
