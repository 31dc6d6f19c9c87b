"""Reader of an application's lasting keys in Redis or Valkey; see stores.plan."""

import re
import socket
from collections.abc import Collection, Iterator, Sequence
from typing import Any, NamedTuple

from planc_libraries.record_queries import Query, RecordReader, decoded, logins_for
from planc_runtime.clients.redis.protocol import ErrorString, ReplyParser, encode_command
from planc_vocabulary.products import REDIS

_TIMEOUT, _BATCH = 10.0, 1000
_READS = {
    "string": ("GET",),
    "hash": ("HGETALL",),
    "list": ("LRANGE", 0, -1),
    "set": ("SMEMBERS",),
    "zset": ("ZRANGE", 0, -1),
    "stream": ("XRANGE", "-", "+"),
    "ReJSON-RL": ("JSON.GET",),
}


class Refusal(ConnectionError):
    """The server responded with an error."""


class Key(NamedTuple):
    name: str
    type: str
    expires: bool
    content: Any


class Connection:
    """A blocking connection that sends many commands at once. Its errors are OSErrors."""

    def __init__(self, address: str, port: int, logins: Sequence[tuple[str, str]]) -> None:
        """Connect with the first login that may list keys. Raises Refusal if there is none."""
        self._socket = socket.create_connection((address, port), _TIMEOUT)
        self._parser = ReplyParser()
        try:
            for user, password in logins:
                login = [("AUTH", *filter(None, (user, password)))] if password else []
                *_, reply = self.send([*login, ("SCAN", 0, "COUNT", 1)])
                if not isinstance(reply, ErrorString):
                    return
            raise Refusal(reply)
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        self._socket.close()

    def send(self, commands: Sequence[Sequence[object]]) -> list[Any]:
        """Return the replies, among which an error is an ErrorString."""
        replies: list[Any] = []
        for start in range(0, len(commands), _BATCH):
            batch = commands[start : start + _BATCH]
            self._socket.sendall(b"".join(encode_command(tuple(each)) for each in batch))
            while len(replies) < start + len(batch):
                if not (more := self._socket.recv(1 << 22)):
                    raise ConnectionResetError("the server closed the connection")
                try:
                    replies += self._parser.values(more)
                except ValueError:
                    raise ConnectionError("the server does not speak the protocol") from None
        return replies

    def command(self, *words: object) -> Any:
        if isinstance(reply := self.send([words])[0], ErrorString):
            raise Refusal(reply)
        return reply

    def names(self, db: int, glob: str) -> list[str]:
        """Select a database, and return the names of some of its keys."""
        self.command("SELECT", db)
        found, cursor = set(), None
        while cursor != "0":
            cursor, names = self.command("SCAN", cursor or 0, "MATCH", glob, "COUNT", 20_000)
            found.update(names)
        return sorted(found)

    def keys(self, names: Sequence[str]) -> list[Key]:
        """Read keys of the selected database. One that has just been deleted is left out."""
        types = zip(names, self.send([("TYPE", each) for each in names]), strict=True)
        known = [(name, kind) for name, kind in types if kind in _READS]
        reads = [(_READS[kind][0], name, *_READS[kind][1:]) for name, kind in known]
        replies = self.send([each for read in reads for each in (read, ("PTTL", read[1]))])
        for each in replies:
            if isinstance(each, ErrorString) and not each.startswith(("WRONGTYPE", "NOPERM")):
                raise Refusal(each)
        return [
            Key(name, kind, left != -1, content)
            for (name, kind), content, left in zip(known, replies[::2], replies[1::2], strict=True)
            if content is not None and not isinstance(content, ErrorString)
        ]


class Reader(RecordReader):
    def __init__(self, endpoint: Any) -> None:
        self._endpoint = endpoint
        self._connections: dict[int, Connection] = {}

    def close(self) -> None:
        for each in self._connections.values():
            each.close()

    def _records(self, query: Query) -> list[Any]:
        if (port := query.get("port", REDIS.port)) not in self._connections:
            logins = logins_for(REDIS, self._endpoint)
            self._connections[port] = Connection(self._endpoint.ip, port, logins)
        connection, pattern = self._connections[port], query["keys"]
        names = connection.names(query.get("db", 0), re.sub(r"[][?\\]", r"\\\g<0>", pattern))
        names = [e for e in names if match(pattern, e) and e not in query.get("except", ())]
        keys = (each for each in connection.keys(names) if not each.expires)
        return [record for each in keys for record in records_of(each, pattern)]

    def _partners(self, query: Query, join: Query, keys: Collection[str | int]) -> list[Any]:
        return self._records({**query, "db": 0, **join})


def match(pattern: str, name: str) -> re.Match[str] | None:
    """Match a key with a pattern in which `*` stands for any text without a colon."""
    return re.fullmatch("([^:]*)".join(map(re.escape, pattern.split("*"))), name)


def records_of(key: Key, pattern: str) -> Iterator[dict[str, Any]]:
    found = match(pattern, key.name)
    ids = found.groups()[-1:] if found else ()
    base = {"key": key.name} | ({"id": ids[0]} if ids else {})
    if isinstance(key.content, str):
        yield base | {"value": decoded(key.content)}
    elif key.type == "hash" and ids:
        yield base | {"value": _fields(key.content)}
    elif key.type == "hash":
        yield from (base | {"field": k, "value": v} for k, v in _fields(key.content).items())
    elif key.type == "stream":
        yield from (base | {"field": k, "value": _fields(v)} for k, v in key.content)
    else:
        yield from (base | {"value": decoded(each)} for each in key.content)


def _fields(words: Sequence[str]) -> dict[str, Any]:
    return dict(sorted(zip(words[::2], map(decoded, words[1::2]), strict=True), key=lambda e: e[0]))
