"""The databases of a MongoDB server."""

from collections.abc import Collection, Mapping
from contextlib import closing
from functools import partial

from planc.init.learning.stores.catalog_store import CatalogStore
from planc.init.learning.stores.footprints import Query
from planc.init.learning.stores.library_queries import library_queries
from planc.init.learning.stores.selections import Selection
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import Row, Table
from planc.init.recording.survey.request_templates import NUMBER, part_at
from planc_libraries.mongodb_reader import connect, plain
from planc_runtime.databases import contents, mongodb
from planc_runtime.databases import tables as catalog
from planc_runtime.databases.servers import Login, Server
from planc_vocabulary.products import MONGODB


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    return {
        each: MongodbStore(server, login, each) for each in mongodb.database_names(server, login)
    }


class MongodbStore(CatalogStore):
    noun = "document"

    def __init__(self, server: Server, login: Login, database: str) -> None:
        super().__init__(partial(mongodb.MongodbDatabase, server, login, database))
        self._server, self._login = server, login
        self._expiry_fields: dict[str, list[str]] = {}
        """The fields of each collection that have a TTL index."""

    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        anchor, port = selection.anchor, self._server.port
        settings: dict[str, object] = {} if port == MONGODB.port else {"port": port}
        text = max(anchor.template.split(NUMBER), key=len)
        if text and anchor.table in self._large:
            settings["containing"] = text
        return library_queries(
            self.service,
            "mongodb_documents",
            selection,
            lambda table: {"collection": f"{self._database.name}.{table.name}"},
            settings,
        )

    def _describe(self, tables: Collection[catalog.Table]) -> Mapping[catalog.Table, Table]:
        server, name = self._server, self._database.name
        logins = [(self._login.user, self._login.password)]
        with closing(connect(server.address, server.port, logins, name)) as connection:
            for table in tables:
                self._expiry_fields[table.name] = [
                    *index["key"]
                    for index in connection[name][table.name].list_indexes()
                    if "expireAfterSeconds" in index
                ]
        return {table: Table(self.serial, "", table.name, key=table.key) for table in tables}

    def _row(self, table: Table, cells: contents.Row) -> Row:
        places = (tuple(field.split(".")) for field in self._expiry_fields[table.name])
        return Row(table, plain(cells), expires=any(part_at(cells, place) for place in places))
