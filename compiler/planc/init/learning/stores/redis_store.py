"""The databases of a Redis or Valkey server. The keys that differ only in an id form a table."""

import re
from contextlib import closing, suppress

from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.footprints import Query
from planc.init.learning.stores.library_queries import library_queries
from planc.init.learning.stores.selections import Selection
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import SMALL, ForeignKey, Row, Table, words_of
from planc_libraries.redis_reader import Connection, Key, Refusal, match, records_of
from planc_runtime.databases.servers import Login, RefusedLogin, Server, Unreadable
from planc_vocabulary.products import REDIS

_ID = re.compile(r"([a-z]{3,}[_.-])?(?:.*[\d*].*|(?=.*[A-Z].*[A-Z])(?=.*[a-z]).{5,}|[A-Za-z]{20,})")
_TRIMMED = {"recent", "latest", "last", "feed", "timeline", "top"}
_VERSION = re.compile(r"v\d")
_QUEUES = re.compile(
    r"\{?(bull|bullmq|bq|rq|arq|saq|machinery|horizon|asynq|resque|dramatiq)[:}]"
    r"|unacked|celery-task|_kombu|huey\."
)
"""The namespaces that job libraries reserve."""


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    try:
        with closing(_connect(server, login)) as connection:
            info = _info(connection)
    except OSError as error:
        raise (RefusedLogin if isinstance(error, Refusal) else Unreadable)(str(error)) from None
    if info.get("cluster_enabled") == "1":
        raise Unreadable("it is a node of a cluster", fix="run a single server")
    if info.get("role") == "slave":
        return {}
    evicts = info.get("maxmemory_policy", "").startswith("allkeys")
    return {"": RedisStore(server, login, evicts=evicts)}


def _connect(server: Server, login: Login) -> Connection:
    return Connection(server.address, server.port, [(login.user, login.password)])


def _info(connection: Connection) -> dict[str, str]:
    with suppress(Refusal):
        lines = str(connection.command("INFO")).splitlines()
        return {name: value for name, _, value in (each.partition(":") for each in lines)}
    return {}


class RedisStore(Store):
    noun = "record"
    is_secondary = True

    def __init__(self, server: Server, login: Login, *, evicts: bool) -> None:
        super().__init__(server.service)
        self._server, self._login, self._evicts = server, login, evicts
        self._connection: Connection | None = None
        self._seeds: dict[int, set[str]] | None = None
        """The keys with ids that were there at first, if they are too many to read each time."""
        self._single_keys: set[str] = set()

    def read(self) -> list[Row]:
        with suppress(OSError):
            return self._read()
        self.close()
        try:
            return self._read()
        except OSError as error:
            self.close()
            raise Unreadable(str(error)) from None

    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        patterns = [each.name for each in selection.tables if "*" in each.name]
        others = sorted(e for e in self._single_keys if any(match(p, e) for p in patterns))
        port = self._server.port
        settings = {"except": others, "port": 0 if port == REDIS.port else port}
        return library_queries(
            self.service,
            "redis_keys",
            selection,
            _source_of,
            {name: value for name, value in settings.items() if value},
        )

    def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()

    def _read(self) -> list[Row]:
        self._connection = self._connection or _connect(self._server, self._login)
        used = [int(each[2:]) for each in _info(self._connection) if re.fullmatch(r"db\d+", each)]
        found: list[Row] = []
        seeds = {}
        for db in used or [0]:
            names = self._connection.names(db, "*")
            if self._seeds is None and len(names) > SMALL:
                seeds[db] = {each for each in names if _pattern_of(each) != each}
            seed = (self._seeds or seeds).get(db, ())
            for key in self._connection.keys([each for each in names if each not in seed]):
                table = self._table_of(key, str(db))
                self._single_keys |= {key.name} if table.name == key.name else set()
                found += (Row(table, each) for each in records_of(key, table.name))
        self._seeds = self._seeds or seeds
        return found

    def _table_of(self, key: Key, schema: str) -> Table:
        pattern = _pattern_of(key.name)
        passing = None
        if key.expires:
            passing = Doubt.EXPIRING
        elif _QUEUES.match(key.name):
            passing = Doubt.JOB_LIBRARY
        elif self._evicts:
            passing = Doubt.EVICTED
        has_id, is_one = "*" in pattern, isinstance(key.content, str) or key.type == "hash"
        # `order:17:payment` belongs to `order:17`.
        parent = pattern[: pattern.rfind("*") + 1]
        links = (ForeignKey(schema, parent, {"id": "id"}),) if parent not in ("", pattern) else ()
        if key.type == "hash" and not has_id:
            identity: tuple[str, ...] = ("field",)
        else:
            identity = (("id",) if pattern.count("*") == 1 else ("key",)) if is_one else ()
        return Table(
            self.serial,
            schema,
            pattern,
            passing,
            key=identity,
            foreign_keys=links,
            is_pattern=has_id,
            doubt=Doubt.SIDE_NAME if _TRIMMED.intersection(words_of(pattern)) else None,
        )


def _source_of(table: Table) -> dict[str, object]:
    return {"keys": table.name} | ({} if table.schema == "0" else {"db": int(table.schema)})


def _pattern_of(name: str) -> str:
    """Return a key with `*` for each part that looks like an id."""
    parts = ((each, _ID.fullmatch(each)) for each in name.split(":"))
    return ":".join(
        f"{found[1] or ''}*" if found and not _VERSION.fullmatch(each) else each
        for each, found in parts
    )
