"""Reader of an application's documents in MongoDB; see stores.plan."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any
from uuid import UUID

from bson import Binary, DBRef, ObjectId
from pymongo import MongoClient
from pymongo.errors import OperationFailure

from planc_libraries.record_queries import Query, RecordReader, logins_for
from planc_vocabulary.products import MONGODB

_TIMEOUT_MS = 10_000

Connection = MongoClient[dict[str, Any]]


class Reader(RecordReader):
    def __init__(self, endpoint: Any) -> None:
        self._endpoint = endpoint
        self._connections: dict[tuple[int, str], Connection] = {}

    def close(self) -> None:
        for each in self._connections.values():
            each.close()

    def _records(self, query: Query) -> list[Any]:
        field, condition = query["field"], {}
        if "containing" in query:
            is_other = {"$exists": True, "$not": {"$type": "string"}}
            has_text = {"$regex": re.escape(query["containing"])}
            condition = {"$or": [{field: has_text}, {field: is_other}]}
        return self._find(query, query["collection"], condition)

    def _partners(self, query: Query, join: Query, keys: Collection[str | int]) -> list[Any]:
        condition = {join["to"]: {"$in": [each for key in keys for each in _spellings(key)]}}
        return self._find(query, join["collection"], condition)

    def _find(self, query: Query, collection: str, condition: Mapping[str, Any]) -> list[Any]:
        database, _, name = collection.partition(".")
        if (key := (query.get("port", MONGODB.port), database)) not in self._connections:
            logins = logins_for(MONGODB, self._endpoint)
            self._connections[key] = connect(self._endpoint.ip, key[0], logins, database)
        return [plain(each) for each in self._connections[key][database][name].find(condition)]


def connect(
    address: str, port: int, logins: Sequence[tuple[str, str]], database: str = ""
) -> Connection:
    """Return a connection with the first login that may read a database, or else list them.

    Raises OperationFailure if there is none, or another PyMongoError.
    """
    # A user is defined in `admin` or in the database for which it is meant.
    sources = dict.fromkeys(filter(None, ("admin", database)))
    attempts = [(*login, source) for login in logins if login[0] for source in sources]
    refusals = []
    for user, password, source in (*attempts, ("", "", "admin")):
        connection: Connection = MongoClient(
            address,
            port,
            username=user or None,
            password=password if user else None,
            authSource=source,
            directConnection=True,
            serverSelectionTimeoutMS=2000,
            socketTimeoutMS=_TIMEOUT_MS,
            serverMonitoringMode="poll",
            datetime_conversion="DATETIME_AUTO",
        )
        try:
            if database:
                connection[database].command("listCollections", nameOnly=True)
            else:
                connection.list_database_names()
        except BaseException as error:
            connection.close()
            if not isinstance(error, OperationFailure):
                raise
            refusals.append(error)
        else:
            return connection
    raise refusals[0]


def plain(value: Any) -> Any:
    """Convert a BSON value to JSON. An id becomes its usual text."""
    match value:
        case None | bool() | str():
            return value
        case int():
            return int(value)
        case float():
            return int(value) if value.is_integer() else str(value)
        case Mapping():
            return {name: plain(each) for name, each in value.items()}
        case list():
            return [plain(each) for each in value]
        case DBRef():
            return plain(value.as_doc())
        case bytes():
            return str(UUID(bytes=bytes(value))) if len(value) == 16 else value.decode("latin-1")
    return str(value)


def _spellings(key: str | int) -> Iterator[Any]:
    """Yield the BSON values that `plain` turns into the text of a key."""
    yield (text := str(key))
    if text.isdecimal() and len(text) < 19:
        yield int(text)
    if ObjectId.is_valid(text):
        yield ObjectId(text)
    with suppress(ValueError):
        yield from [Binary(UUID(text).bytes, subtype) for subtype in (0, 3, 4)]
