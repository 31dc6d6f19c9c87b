"""All databases of a scenario, in the Python process that reaches them through the test network."""

import os
import re
import threading
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from typing import Any, NamedTuple

from planc_runtime.backend_support.node_inspector import FoundFile
from planc_runtime.databases.contents import Counters, DatabaseError, Row
from planc_runtime.databases.database import Database
from planc_runtime.databases.discovery import Discovery
from planc_runtime.databases.ownership import Ownership
from planc_runtime.databases.servers import LOGIN_FIX, Host, Login, Server, Unreadable
from planc_runtime.databases.sqlite import SqliteDatabase
from planc_runtime.databases.tables import Omission, RowPool, Table
from planc_vocabulary.products import EMBEDDED, PRODUCTS, Product, product_named

States = dict[int, bytes]
"""The positions of the rows of each table, by the table's number."""


class ClientLogin(NamedTuple):
    """The `connect` of one of the plan's SQL clients, for one node."""

    node: str
    port: int
    product: str
    settings: Mapping[str, Any]


class Reading(NamedTuple):
    new_rows: list[Row | None]
    tables: dict[str, tuple[tuple[str, ...], States]]
    """The key and the state of each table. A virtual table consists of several."""


class Overview(NamedTuple):
    """The properties of `Databases`."""

    servers: Sequence[str] = ()
    nodes: Sequence[str] = ()
    unread: Sequence[str] = ()
    restore_obstacle: str | None = None
    unread_tables: Sequence[str] = ()
    has_unread_database: bool = False
    has_other_store: bool = False
    undoing_timeouts: Sequence[str] = ()
    is_disposable: bool = False


class ScenarioDatabases(Discovery[Database]):
    """`reports` is the folder in which other scenarios have their files."""

    def __init__(
        self,
        nodes: Sequence[Any],
        clients: Sequence[ClientLogin],
        ownership: Ownership,
        reports: str,
    ) -> None:
        super().__init__({each.display_name: [each] for each in nodes})
        self._ownership, self._reports = ownership, reports
        self._pool = RowPool()
        self._databases: list[Database] = []
        self._tables: dict[tuple[Database, Table], int] = {}
        self._names: dict[tuple[Database, str, str], str] = {}
        self._client_logins: list[tuple[Server, Login]] = []
        self._failed: dict[str, Database] = {}
        """The databases whose rows some reads lack, because they could not be read at first."""
        self._products = [(each.host, each.product) for each, *_ in self._servers]
        self._products += (e for (host,) in self._hosts.values() for e in _brokers(host))
        # No login is guessed for a server that somebody else runs.
        self._servers = [
            e for e in self._servers if _has_module(e[0].product) and not e[0].host.node.external
        ]
        for each in clients:
            self._add_client(each)
        for host, product in self._products:
            if not any((e.host, e.product) == (host, product) for e, *_ in self._servers):
                self._notes[host, product] = _unread_server(host, product)

    def overview(self) -> Overview:
        obstacles = (self._ownership.veto, *(each.restore_obstacle for each in self._databases))
        # A file that stays unreadable is mostly one that the service does not use.
        missing = (
            f"{name} could not be read"
            for name, each in self._failed.items()
            if each in self._databases or not isinstance(each, SqliteDatabase)
        )
        other_stores = {each for each in self._products if not _has_module(each[1])}
        return Overview(
            [*dict.fromkeys(host.node.machine for host, each in self._products if each.is_sql)],
            [*dict.fromkeys(host.node.machine for host, _ in self._products)],
            [*self._notes.values(), *(e for each in self._databases for e in _omissions(each))],
            next(
                filter(None, (*obstacles, *missing)),
                None if self._databases else "no database was read",
            ),
            unread_tables=[
                table.name
                for each in self._databases
                for table, omission in each.omitted.items()
                if omission is not Omission.MANAGED
            ],
            has_unread_database=bool(self._notes.keys() - other_stores),
            has_other_store=bool(other_stores),
            undoing_timeouts=[e.host.node.machine for e in self._databases if e.timeout_undoes_all],
            is_disposable=not self._ownership.veto
            and all(e.is_disposable for e in self._databases),
        )

    def follow(self, nodes: Sequence[Any]) -> None:
        """Take note of nodes that have ended or started. A new connection needs a new proof."""
        for node in nodes:
            for host in self._hosts.get(node.display_name, ()):
                host.node = node
        for each in self._databases:
            if each.host.node in nodes and not isinstance(each, SqliteDatabase):
                each.close()

    def read(self, known_rows: int) -> Reading:
        tables: dict[str, tuple[tuple[str, ...], States]] = {}
        for database in self._databases:
            for table, state in database.read().items():
                key = () if table.part_of else table.key
                _, states = tables.setdefault(self._name(database, table), (key, {}))
                states[self._tables.setdefault((database, table), len(self._tables))] = state
        return Reading(self._pool.rows[known_rows:], tables)

    def restore(self, states: States) -> None:
        if (obstacle := self.overview().restore_obstacle) is not None:
            raise DatabaseError(f"the tables are not restored, because {obstacle}")
        wanted = defaultdict[Database, dict[Table, bytes]](dict)
        for (database, table), number in self._tables.items():
            wanted[database][table] = states.get(number, b"")
        for database in self._databases:
            database.restore(wanted[database])

    def counters(self) -> list[Counters]:
        return [database.counters() for database in self._databases]

    def rewind(self, counters: Sequence[Counters]) -> None:
        for at, database in enumerate(self._databases):
            database.rewind(counters[at] if at < len(counters) else {})

    def lock_waits(self) -> int:
        """Each database reports the waits of its whole server."""
        return max((each.lock_waits() for each in self._databases), default=0)

    def lock_rows(self, name: str, rows: Sequence[Row]) -> bool:
        named = [each for each in self._tables if self._name(*each) == name]
        return any(database.lock_rows(table, rows) for database, table in named)

    def unlock_rows(self) -> None:
        for each in self._databases:
            each.unlock_rows()

    def await_purge(self) -> None:
        for each in self._databases:
            each.await_purge()

    def close(self) -> None:
        for each in self._databases:
            each.close()

    def _name(self, database: Database, table: Table) -> str:
        """Return the shortest name that no earlier table has. It never changes."""
        name = table.part_of or table.name
        if (place := (database, table.schema, name)) not in self._names:
            parts = [str(len(self._names)), database.host.service, database.name, name]
            if any(e is database and other == name for e, _, other in self._names):
                parts.insert(-1, table.schema)
            names = (".".join(parts[start:]) for start in reversed(range(len(parts))))
            self._names[place] = next(e for e in names if e not in self._names.values())
        return self._names[place]

    def _add_client(self, client: ClientLogin) -> None:
        (host,), product = self._hosts[client.node], product_named(client.product)
        if product is None or product is EMBEDDED:
            host.named_files.append(os.path.abspath(str(client.settings.get("database"))))
            return
        login = Login(str(client.settings.get("user", "")), "", settings=client.settings)
        words = re.findall(r"[\w.-]+", " ".join(map(str, client.settings.values())))
        found = [
            e
            for ports in self._servers
            for e in ports
            if e.product is product and not e.is_declared
        ]
        named = [each for each in found if each.address in words]
        # Beside a server of the product, another node is a proxy for the same data, or no database.
        if not named and not (found and host.node.host in words):
            named = [Server(host, product, client.port, (), is_declared=True)]
            self._servers.append(named)
            self._products.append((host, product))
        self._client_logins += ((each, login) for each in named)

    def _logins(self, server: Server) -> list[Login]:
        found = [] if server.is_declared else server.logins()
        found += (login for each, login in self._client_logins if each is server)
        # The first login that sees a database is used, and an administrator can do the most.
        administrator = server.product.default_login.user
        return sorted(found, key=lambda each: not each.user or each.user != administrator)

    def _files(self, host: Host) -> list[FoundFile]:
        # A file gets another identity when a layer copies it, or a container is replaced.
        known = [
            e.path for e in self._databases if isinstance(e, SqliteDatabase) and e.host is host
        ]
        found = []
        for file in super()._files(host):
            path = Path(os.path.realpath(file.path))
            if file.path in known:
                self._known[file.identity] = self._known.get(file.identity, host)
            elif path.is_relative_to(self._ownership.folder) or not path.is_relative_to(
                self._reports
            ):
                found.append(file)
        return found

    def _databases_of(self, server: Server, login: Login) -> Mapping[str, Database]:
        module = import_module(f"{__package__}.{server.product.name}")
        names = module.database_names(server, login)
        return {e: module.DATABASE(server, login, e, self._pool, self._ownership) for e in names}

    def _database_in(self, host: Host, path: str) -> Database:
        return SqliteDatabase(host, path, self._pool, self._ownership)

    def _adopt(self, database: Database, host: Host) -> None:
        try:
            if not database.read() and Omission.FORBIDDEN in database.omitted.values():
                raise DatabaseError(Omission.FORBIDDEN.value[0])
        except DatabaseError as error:
            database.close()
            self._failed[str(database)] = database
            is_file = isinstance(database, SqliteDatabase)
            raise Unreadable(
                str(error), "use a smaller database without extensions" if is_file else LOGIN_FIX
            ) from None
        self._databases.append(database)
        if self._failed.pop(str(database), None) and self._tables:
            self._failed[str(database)] = database


_SESSIONS: dict[int, ScenarioDatabases] = {}
_LOCK = threading.Lock()


def serve(session: int, method: str, *arguments: Any) -> tuple[Any, Overview] | DatabaseError:
    """Call a method for the engine. A call that the engine has cancelled may still be running."""
    with _LOCK:
        if method == "open":
            _SESSIONS[session] = ScenarioDatabases(*arguments)
            method, arguments = "discover", ()
        databases = _SESSIONS.pop(session) if method == "close" else _SESSIONS[session]
        try:
            return getattr(databases, method)(*arguments), databases.overview()
        except DatabaseError as error:
            return error


def _has_module(product: Product) -> bool:
    return find_spec(f"{__package__}.{product.name}") is not None


def _brokers(host: Host) -> Iterator[tuple[Host, Product]]:
    for product in (each for each in PRODUCTS if not each.has_store):
        if any(product.port in e.ports or e.name in product.programs for e in host.processes):
            yield host, product


def _unread_server(host: Host, product: Product) -> str:
    subject = f"the {product.title} server of {host.service} was not read"
    if product.is_sql:
        return f"{subject} (planc has no login): declare a client `over sql` with `connect`"
    return f"{subject} (planc cannot compare its data): check it with `expect`"


def _omissions(database: Database) -> Iterator[str]:
    for omission in dict.fromkeys(database.omitted.values()):
        names = ", ".join(
            table.name for table, each in database.omitted.items() if each is omission
        )
        reason, fix = omission.value
        yield f"{database} was read without {names} ({reason}): {fix}"
