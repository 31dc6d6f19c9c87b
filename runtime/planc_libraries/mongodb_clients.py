"""Clients of MongoDB. Each instance talks to one server, and sends each request at most once."""

from collections.abc import Awaitable
from typing import Any, TypeVar

from pymongo import WriteConcern
from pymongo.asynchronous.collection import AsyncCollection
from pymongo.errors import (
    DuplicateKeyError,
    NotPrimaryError,
    OperationFailure,
    ServerSelectionTimeoutError,
    WriteConcernError,
)
from pymongo.read_concern import ReadConcern

from planc_libraries.async_connections import before_request
from planc_libraries.mongodb_connection import connect
from planc_runtime.clients.python import Conflict, Refused

T = TypeVar("T")
DATABASE, DOCUMENTS, ELEMENTS = "planc", "planc_documents", "planc_elements"
_NOT_PRIMARY = (10107, 13435, 13436)
"""The codes with which a server rejects a command because of its role. The driver raises the same
exception if a step-down interrupts a command, which may then have taken effect."""
_UNAUTHORIZED = 13


def rejection(error: Exception) -> Exception | None:
    """Return the exception that reports a failure, if an error proves that nothing was written."""
    if isinstance(error, ServerSelectionTimeoutError):
        return ConnectionRefusedError(str(error))
    if isinstance(error, NotPrimaryError) and isinstance(details := error.details, dict):
        # Without `ok: 0`, the error is that of the write concern, which follows the write.
        is_rejected = details.get("ok") == 0 and details.get("code") in _NOT_PRIMARY
        return ConnectionRefusedError("not the primary") if is_rejected else None
    if isinstance(error, OperationFailure) and not isinstance(error, WriteConcernError):
        if isinstance(error, DuplicateKeyError):
            return Conflict(str(error))
        return Refused(str(error)) if error.code == _UNAUTHORIZED else None
    return None


class _Client:
    collection = DOCUMENTS

    def __init__(self, endpoint: Any) -> None:
        params = endpoint.params
        self._connection = connect(endpoint.ip, endpoint.port, endpoint.env)
        self._read_concern = str(params.get("read_concern", "linearizable"))
        w = str(params.get("write_concern", "majority"))
        journal = None if w == "0" else bool(params.get("journal", True))
        self._write_concern = WriteConcern(int(w) if w.isdigit() else w, j=journal)
        self._hello: dict[str, Any] | None = None

    async def close(self) -> None:
        await self._connection.close()

    async def _open(
        self, *, primary: bool = True, recheck: bool = False
    ) -> AsyncCollection[dict[str, Any]]:
        """Return the collection, after the server has responded and confirmed its role."""
        if self._hello is None or recheck or (primary and not self._hello["isWritablePrimary"]):
            hello = self._connection.admin.command("hello")
            self._hello = await before_request(hello, OperationFailure)
        if primary and not self._hello["isWritablePrimary"]:
            raise ConnectionRefusedError("not the primary")
        # A standalone server has only one copy, and rejects the level `linearizable`.
        level = self._read_concern if "setName" in self._hello else "local"
        if level == "linearizable" and not primary:
            level = "majority"
        return self._connection[DATABASE].get_collection(
            self.collection, write_concern=self._write_concern, read_concern=ReadConcern(level)
        )

    async def _open_for_reading(self) -> AsyncCollection[dict[str, Any]]:
        # On a direct connection, a secondary serves every read that is not linearizable.
        return await self._open(recheck=self._read_concern != "linearizable")

    async def _send(self, request: Awaitable[T]) -> T:
        try:
            return await request
        except Exception as error:
            self._hello = None
            if (failure := rejection(error)) is not None:
                raise failure from error
            raise


class Documents(_Client):
    async def read(self, k: Any) -> Any:
        found = await self._send((await self._open_for_reading()).find_one(_key(k)))
        return None if found is None else found["v"]

    async def write(self, k: Any, v: Any) -> None:
        await self._send((await self._open()).replace_one(_key(k), {"v": v}, upsert=True))

    async def cas(self, k: Any, old: Any, new: Any) -> None:
        """Replace a value. If `old` is None, the key must have no value."""
        query = {**_key(k), "v": {"$eq": old}}
        documents = await self._open()
        result = await self._send(documents.replace_one(query, {"v": new}, upsert=old is None))
        if result.matched_count == 0 and not result.did_upsert:
            raise Conflict("the value differs")


class SecondaryReads(Documents):
    async def _open_for_reading(self) -> AsyncCollection[dict[str, Any]]:
        return await self._open(primary=False)


class Sets(_Client):
    collection = ELEMENTS

    async def read(self, k: Any) -> list[Any]:
        elements = await self._open_for_reading()
        # One batch holds all elements, because a read concern covers only the first batch.
        cursor = elements.find({"_id.k": {"$eq": k}}, batch_size=2**31 - 1)
        return [each["_id"]["element"] for each in await self._send(cursor.to_list())]

    async def add(self, k: Any, element: Any) -> None:
        query = _key({"k": k, "element": element})
        await self._send((await self._open()).replace_one(query, {}, upsert=True))


class Admin(_Client):
    async def step_down(self) -> None:
        """Make the primary hand over to a secondary. It is not electable for ten seconds."""
        await self._open(recheck=True)
        await self._send(self._connection.admin.command("replSetStepDown", 10))


def _key(k: Any) -> dict[str, Any]:
    """Return a query in which a key is a value, even if it looks like an operator."""
    return {"_id": {"$eq": k}}
