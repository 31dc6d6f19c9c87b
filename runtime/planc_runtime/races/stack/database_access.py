"""The engine's access to the databases of a scenario, through the worker on the observer's host."""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_runtime.clients.sql.transport import connect_arguments
from planc_runtime.databases.contents import (
    Contents,
    Counters,
    DatabaseError,
    Databases,
    Row,
    TableRows,
)
from planc_runtime.databases.ownership import Ownership
from planc_runtime.databases.scenario_databases import (
    ClientLogin,
    Overview,
    Reading,
    serve,
)
from planc_runtime.databases.tables import unpacked
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.nodes.topology import OBSERVER
from planc_runtime.engine.stopwatch import spends
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import HOST, CanExec
from planc_runtime.interfaces.targets import shares_data
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.modules.library_loader import declared
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.products import product_named
from planc_vocabulary.sql_errors import Dialect, dialect_of

_TIMEOUT = 60
"""Seconds for one request. A server that is paused enforces no limit of its own."""
_SYNONYMS = {
    Dialect.POSTGRES: {"database": "dbname", "dsn": "conninfo", "timeout": "connect_timeout"},
    Dialect.MYSQL: {"db": "database", "passwd": "password"},
}
"""What planc's own drivers call the arguments of other drivers."""


async def open_databases(clients: ClientFactory, *, is_only_user: bool = False) -> Databases:
    """Find the databases of the nodes that have started. Raises DatabaseError."""
    topology, config = clients.topology, clients.config
    if not isinstance(topology.world, CanExec):
        raise DatabaseError(f"the backend {topology.world.name} gives no access to databases")
    veto = None
    if shares_data(topology.world):
        veto = "the system was running before this scenario"
    elif config.options.hold_fd is not None and not is_only_user:
        veto = "the cluster is held for other uses"
    folder, databases = config.folder.resolve(), _WorkerDatabases(clients)
    nodes = [each for each in topology.nodes() if each.launch or each.external]
    names = {each.display_name for each in nodes}
    logins: list[ClientLogin] = []
    for login in _client_logins(clients):
        if login.node in names and all(login.settings != each.settings for each in logins):
            logins.append(login)
    reports = str(config.options.reports.resolve())
    await databases.ask("open", nodes, logins, Ownership(str(folder), veto), reports)
    return databases


def _client_logins(clients: ClientFactory) -> Iterator[ClientLogin]:
    for client in declared(clients.config.declaration.body.__globals__, Client):
        dialect = dialect_of(client.python) if client.over == "sql" else Dialect.OTHER
        if (product := product_named(dialect.name)) is None or client.folder == BUNDLED_FOLDER:
            continue
        found, synonyms = [], _SYNONYMS.get(dialect, {})
        for node in clients.topology.nodes():
            # The client may be meant for other nodes, or for another scenario.
            with suppress(CannotRun):
                (endpoint,) = clients.endpoints(client, [node])
                given = connect_arguments(clients.client_spec(client), endpoint)
                settings = {synonyms.get(name, name): value for name, value in given.items()}
                login = ClientLogin(node.display_name, endpoint.port or 0, dialect.name, settings)
                port = product.port if client.port is None else endpoint.port
                found.append((login, port in node.placement.ports.values()))
        yield from [e for e, has_port in found if has_port] or [each for each, _ in found]


class _WorkerDatabases:
    """Implements `Databases`. Each distinct row crosses from the worker only once."""

    def __init__(self, clients: ClientFactory) -> None:
        self._topology, self._user_code = clients.topology, clients.user_code
        self._overview = Overview()
        self._rows: list[Row | None] = []
        self._contents: Contents = {}
        self._incarnations = self._present_incarnations()

    @property
    def servers(self) -> Sequence[str]:
        return self._overview.servers

    @property
    def nodes(self) -> Sequence[str]:
        return self._overview.nodes

    @property
    def unread(self) -> Sequence[str]:
        return self._overview.unread

    @property
    def unread_tables(self) -> Sequence[str]:
        return self._overview.unread_tables

    @property
    def has_unread_database(self) -> bool:
        return self._overview.has_unread_database

    @property
    def has_other_store(self) -> bool:
        return self._overview.has_other_store

    @property
    def undoing_timeouts(self) -> Sequence[str]:
        return self._overview.undoing_timeouts

    @property
    def is_disposable(self) -> bool:
        return self._overview.is_disposable

    @property
    def restore_obstacle(self) -> str | None:
        return self._overview.restore_obstacle

    async def discover(self) -> bool:
        return bool(await self.ask("discover"))

    @spends(Phase.TABLES)
    async def read(self) -> Contents:
        known = len(self._rows)
        reading: Reading = await self.ask("read", known)
        self._rows[known : known + len(reading.new_rows)] = reading.new_rows
        contents = {}
        for name, (key, states) in reading.tables.items():
            table = self._contents.get(name)
            if table is None or table.stored != states:
                rows = map(self._rows.__getitem__, unpacked(b"".join(states.values())))
                table = TableRows(key, list(filter(None, rows)), states)
            contents[name] = table
        self._contents = contents
        return contents

    @spends(Phase.RESTORE)
    async def restore(self, contents: Contents) -> None:
        states = (each for table in contents.values() for each in table.stored.items())
        await self.ask("restore", dict(states))

    async def counters(self) -> Sequence[Counters]:
        return list(await self.ask("counters"))

    async def rewind(self, counters: Sequence[Counters]) -> None:
        await self.ask("rewind", counters)

    async def has_lock_wait(self) -> bool:
        return bool(await self.lock_waits())

    async def lock_waits(self) -> int:
        return int(await self.ask("lock_waits"))

    async def lock_rows(self, table: str, rows: Sequence[Row]) -> bool:
        return bool(await self.ask("lock_rows", table, rows))

    async def unlock_rows(self) -> None:
        await self.ask("unlock_rows")

    async def await_purge(self) -> None:
        await self.ask("await_purge")

    async def close(self) -> None:
        with suppress(DatabaseError):
            await self._call("close")

    async def ask(self, method: str, *arguments: Any) -> Any:
        present = self._present_incarnations()
        if changed := {name for name, *_ in present - self._incarnations}:
            await self._call("follow", [e for e in self._topology.nodes() if e.machine in changed])
            self._incarnations = present
        return await self._call(method, *arguments)

    def _present_incarnations(self) -> set[tuple[str, int, bool]]:
        return {(each.machine, each.starts, each.running) for each in self._topology.nodes()}

    async def _call(self, *request: Any) -> Any:
        reference, token = f"{serve.__module__}:{serve.__name__}", HOST.set(OBSERVER)
        try:
            async with asyncio.timeout(_TIMEOUT):
                answer = await self._user_code.call(reference, (id(self), *request), host=OBSERVER)
        except TimeoutError:
            raise DatabaseError(f"the databases did not answer within {_TIMEOUT} s") from None
        finally:
            HOST.reset(token)
        if isinstance(answer, DatabaseError):
            raise answer
        result, self._overview = answer
        return result
