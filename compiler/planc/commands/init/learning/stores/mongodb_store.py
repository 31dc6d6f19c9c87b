"""The databases of a MongoDB server."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from typing import Any

from pymongo import DESCENDING
from pymongo.errors import OperationFailure, PyMongoError

from planc.commands.init.learning.stores.footprints import Query
from planc.commands.init.learning.stores.library_queries import library_queries
from planc.commands.init.learning.stores.selections import Selection
from planc.commands.init.learning.stores.store import Store
from planc.commands.init.learning.stores.tables import LARGE, SMALL, Row, Table
from planc.commands.init.recording.survey.request_templates import NUMBER
from planc_libraries.mongodb_reader import Connection, connect, plain
from planc_runtime.databases import mongodb
from planc_runtime.databases.servers import Login, Server, Unreadable
from planc_vocabulary.products import MONGODB


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    return {
        each: MongodbStore(server, login, each) for each in mongodb.database_names(server, login)
    }


class MongodbStore(Store):
    noun = "document"

    def __init__(self, server: Server, login: Login, database: str) -> None:
        super().__init__(server.service)
        self._server, self._login, self._database = server, login, database
        self._connection: Connection | None = None
        self._seeds: dict[str, int] | None = None
        """The number of documents that each collection had at first."""

    def read(self, numbers: Collection[int]) -> list[Row]:
        try:
            return self._read()
        except PyMongoError as error:
            raise Unreadable(str(error)) from None

    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        anchor, port = selection.anchor, self._server.port
        settings: dict[str, object] = {} if port == MONGODB.port else {"port": port}
        text = max(anchor.template.split(NUMBER), key=len)
        if text and (self._seeds or {}).get(anchor.table.name, 0) >= LARGE:
            settings["containing"] = text
        return library_queries(
            self.service,
            "mongodb_documents",
            selection,
            lambda table: {"collection": f"{self._database}.{table.name}"},
            settings,
        )

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()

    def _read(self) -> list[Row]:
        if self._connection is None:
            server, logins = self._server, [(self._login.user, self._login.password)]
            self._connection = connect(server.address, server.port, logins, self._database)
        database = self._connection[self._database]
        options = {
            each["name"]: each.get("options", {})
            for each in database.list_collections()
            if each.get("type") != "view" and not each["name"].startswith("system.")
        }
        if self._seeds is None:
            self._seeds = {each: database[each].estimated_document_count() for each in options}
        found: list[Row] = []
        for name in sorted(options):
            collection, seed = database[name], self._seeds.get(name, 0)
            added = LARGE if seed <= SMALL else max(0, collection.estimated_document_count() - seed)
            # The natural order is that of insertion. The margin makes up for deletions.
            with suppress(OperationFailure):
                latest = list(collection.find(sort=[("$natural", DESCENDING)], limit=added + SMALL))
                passing = "its documents expire" * ("expireAfterSeconds" in options[name])
                passing = passing or "it is capped" * bool(options[name].get("capped"))
                table = Table(self.serial, "", name, passing, key=("_id",))
                expiring = _expiring(collection, [e.get("_id") for e in latest]) if latest else ()
                found += (
                    Row(table, plain(e), repr(e.get("_id")) in expiring) for e in reversed(latest)
                )
        return found


def _expiring(collection: Any, ids: list[Any]) -> set[str]:
    """Return the ids that a TTL index covers. It skips documents without a date in its field."""
    covered = [
        {"$and": [{field: {"$type": "date"}}, index.get("partialFilterExpression", {})]}
        for index in collection.list_indexes()
        if "expireAfterSeconds" in index
        for field in index["key"]
    ]
    found = collection.find({"_id": {"$in": ids}, "$or": covered}, ["_id"]) if covered else ()
    return {repr(each["_id"]) for each in found}
