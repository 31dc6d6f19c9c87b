"""The databases of a MongoDB server. A document's handle and record are its BSON."""

import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from datetime import datetime
from typing import Any

import bson
from bson.raw_bson import RawBSONDocument
from pymongo import DeleteOne, InsertOne, ReplaceOne, timeout
from pymongo.errors import OperationFailure, PyMongoError

from planc_libraries.mongodb_reader import connect, plain
from planc_runtime.databases.contents import Row
from planc_runtime.databases.database import LOCK_TIMEOUT, ServerDatabase
from planc_runtime.databases.servers import Login, RefusedLogin, Server, Unreadable
from planc_runtime.databases.tables import Change, Handle, Omission, Record, Table

_OWN_DATABASES = ("admin", "config", "local")
_HASH_MS = 200


def database_names(server: Server, login: Login) -> list[str]:
    """Raises Unreadable."""
    logins, errors = [(login.user, login.password)], []
    # A user that is defined in the application's database can log in only there.
    for database in dict.fromkeys(("", *server.mentioned_databases())):
        try:
            with closing(connect(server.address, server.port, logins, database)) as connection:
                hello = connection.admin.command("isMaster")
                names = [database] if database else connection.list_database_names()
        except OperationFailure as error:
            errors.append(str(error))
        except PyMongoError as error:
            raise Unreadable(str(error)) from None
        else:
            return [e for e in names if e not in _OWN_DATABASES and not hello.get("secondary")]
    raise RefusedLogin(errors[0].partition(", full error")[0])


class MongodbDatabase(ServerDatabase):
    errors = (PyMongoError, bson.errors.BSONError)

    def _connect(self) -> Any:
        server, logins = self._server, [(self._login.user, self._login.password)]
        connection = connect(server.address, server.port, logins, self.name)
        self._database: Any = connection[self.name]
        return connection

    def _client_address(self) -> str:
        return str(self._connection.admin.command("whatsmyuri")["you"])

    @contextmanager
    def _transaction(self, *, writes: bool) -> Iterator[object]:
        yield list(self._catalog())

    def _catalog(self) -> Iterator[Table]:
        for each in sorted(self._database.list_collections(), key=lambda each: each["name"]):
            if each["type"] != "view" and not each["name"].startswith("system."):
                is_plain = each["type"] == "collection" and not each["options"].get("capped")
                yield Table("", each["name"], (), ("_id",), None if is_plain else Omission.MANAGED)

    def _size(self, table: Table) -> tuple[int, int]:
        statistics = self._database.command("collStats", table.name)
        return statistics["count"], statistics["size"]

    def _stamps(self, tables: Sequence[Table]) -> Sequence[object]:
        names, hashes = [each.name for each in tables], {}
        # The command locks the database, and waits for open transactions. Without it, all is read.
        if self._doubt is None:
            with suppress(OperationFailure):
                reply = self._database.command("dbHash", collections=names, maxTimeMS=_HASH_MS)
                hashes = reply["collections"]
        return [hashes.get(each, object()) for each in names]

    def _handles(self, tables: Sequence[Table]) -> Sequence[Sequence[Handle]]:
        options = self._database.codec_options.with_options(document_class=RawBSONDocument)
        collections = (self._database.get_collection(each.name, options) for each in tables)
        return [[bytes(document.raw) for document in each.find()] for each in collections]

    def _row(self, table: Table, record: Record) -> Row:
        return dict(_value(bson.decode(record, self._database.codec_options)))

    def _write(self, changes: Sequence[Change], verify: Callable[[], None]) -> None:
        for table, removed, added in changes:
            old, new = [self._id(each) for _, each in removed], list(map(RawBSONDocument, added))
            requests: list[Any] = [*map(DeleteOne, old), *map(InsertOne, new)]
            # A replacement keeps the natural order. Several could collide in a unique index.
            if len(added) == 1 and (kept := self._id(added[0])) in old:
                requests = [*(DeleteOne(e) for e in old if e != kept), ReplaceOne(kept, new[0])]
            with timeout(LOCK_TIMEOUT):
                self._database[table.name].bulk_write(requests)

    def _id(self, record: Record) -> dict[str, Any]:
        return {"_id": {"$eq": bson.decode(record, self._database.codec_options)["_id"]}}


DATABASE = MongodbDatabase


def _value(value: Any) -> Any:
    match value:
        case Mapping():
            return {name: _value(each) for name, each in value.items()}
        case list():
            return list(map(_value, value))
        case float() if math.isfinite(value):
            return value
        case datetime():
            return value.isoformat()
        case bytes():
            return value.hex()
    return plain(value)
