"""The recognition of database servers among the processes of a node, and the logins to try."""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from planc_runtime.backend_support.node_inspector import NodeInspector, Process
from planc_runtime.clients import credentials
from planc_runtime.clients.credentials import ServiceLogin
from planc_vocabulary.products import MYSQL, PRODUCTS, Credentials, Product

TIMEOUT = 10
"""Seconds for one request to a database."""
LOGIN_FIX = "give a service a variable such as DATABASE_URL with a login that may read it"


class Unreadable(Exception):
    """A database did not answer, or refused a request."""

    def __init__(self, reason: str, fix: str = "let it accept connections without TLS") -> None:
        super().__init__(reason)
        self.fix = fix


class RefusedLogin(Unreadable):
    def __init__(self, reason: str) -> None:
        super().__init__(reason, LOGIN_FIX)


class Host:
    """A node that may have a database."""

    def __init__(self, service: str, node: Any) -> None:
        self.service = service
        self.node = node
        self.data = str(node.placement.data)
        self.named_files: list[str] = []
        """The SQLite files that the plan's clients open."""

    @property
    def inspector(self) -> NodeInspector:
        return NodeInspector(self.node.placement.inspector, self.node.pid)

    @cached_property
    def processes(self) -> list[Process]:
        with suppress(OSError):
            return self.inspector.processes()
        return []

    @property
    def is_container(self) -> bool:
        return bool(self.node.placement.inspector and self.node.launch.container)

    @property
    def configured_files(self) -> list[str]:
        """The files of this host that its command or its variables name, also in a URL."""
        launch = self.node.launch
        if launch is None or launch.sandbox is not None or self.is_container:
            return []
        texts = (*(launch.argv or ()), *launch.env.values())
        found = (re.search(r"/[^/?][^?]*", each) for each in texts)
        return [each[0] for each in found if each and os.path.isfile(each[0])]

    @property
    def folders(self) -> list[str]:
        """The folders below which its files may be."""
        if self.node.launch is None:
            return []
        own = (self.data, self.node.launch.cwd, *(each.folder for each in self.processes))
        return ["/"] if self.is_container else [str(e) for e in own if e and str(e) != "/"]


@dataclass(frozen=True)
class Login:
    user: str
    password: str = field(repr=False)
    origin: ServiceLogin | None = field(default=None, compare=False)
    """The variable that holds it, if one does."""
    settings: Mapping[str, Any] = field(default_factory=dict, repr=False)
    """The arguments of the driver's `connect`, if it is the login of a plan's client."""


@dataclass(frozen=True)
class Server:
    host: Host
    product: Product
    port: int
    service_logins: Sequence[ServiceLogin]
    process: Process | None = None
    """None if only the port suggests the product, as with a proxy or a compatible server."""
    is_declared: bool = False
    """Whether only a client of the plan leads to it. Only that client's database is then read."""

    @property
    def service(self) -> str:
        return self.host.service

    @property
    def address(self) -> str:
        return str(self.host.node.host)

    @property
    def own(self) -> Credentials:
        """What `node.user`, `node.password` and `node.database` are for it."""
        return credentials.of_launch(self.product, self.host.node.launch)

    @property
    def folder(self) -> str | None:
        """Its data directory. MongoDB is the only server that does not change into it."""
        if self.process is None:
            return None
        locks = (each for each in self.process.files if each.endswith("/WiredTiger.lock"))
        return next((each.rpartition("/")[0] for each in locks), self.process.folder)

    def mentioned_databases(self) -> list[str]:
        logins = credentials.logins_to(self.product, self.service_logins)
        return [each.database for each in logins if each.database]

    def logins(self) -> list[Login]:
        own = self.own
        found = [Login(own.user, own.password)]
        for each in credentials.logins_to(self.product, self.service_logins):
            found.append(Login(each.user or own.user, each.password, each))
        if self.product is MYSQL:
            # `node.user` may be limited to one database, while root has no password.
            found.append(Login("root", ""))
        return [each for index, each in enumerate(found) if each not in found[:index]]

    def settings(self, login: Login) -> dict[str, Any]:
        """Return the arguments of an SQL driver's `connect`."""
        if self.is_declared:
            return dict(login.settings)
        account = login.settings or {"user": login.user, "password": login.password}
        return {**account, "host": self.address, "port": self.port}


def candidates(hosts: Sequence[Host], logins: Sequence[ServiceLogin]) -> Iterator[list[Server]]:
    """Yield each server that the nodes seem to run, once for each port that may be its own."""
    for product in (each for each in PRODUCTS if each.has_store):
        found = []
        for host in hosts:
            listening = [e for e in host.processes if e.ports and e.name in product.programs]
            for process in {each.ports: each for each in reversed(listening)}.values():
                ports = sorted(process.ports, key=lambda each: each != product.port)
                found.append([Server(host, product, each, logins, process) for each in ports])
        # Beside a server of the product, another program on its port is a proxy for the same data.
        yield from found or (
            [Server(e, product, product.port, logins)] for e in _on(product, hosts)
        )


def _on(product: Product, hosts: Sequence[Host]) -> Iterator[Host]:
    for host in hosts:
        ports = [*each.ports for each in host.processes]
        if product.port in (ports if host.processes else host.node.placement.ports.values()):
            yield host
