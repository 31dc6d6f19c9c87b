"""Readers that find the requests in one write of an HTTP, Redis, PostgreSQL or MySQL client.

Each write is read on its own. A write can be partial, and an interrupted one is repeated, so a
reader that followed the byte stream would lose its place for good. A write that does not begin with
a request has no names, and continues the previous request.
"""

import re
import struct

from planc_runtime.backend_support.io_steps import sql_labels
from planc_runtime.backend_support.io_steps.attempt import MAX_NAME
from planc_runtime.interfaces.io_steps import TLS_DATA, UNKNOWN_DATA
from planc_vocabulary.sql_errors import Dialect

_MAX_PREPARED = 4096
_HTTP = re.compile(rb"([A-Z]+) (?:https?://[^/ ]*+)?([^ ?\r\n]*+)\S*+ HTTP/1\.[01]\r?\n")
_RESP_ARRAY = re.compile(rb"\*(\d{1,9})\r\n(?=\$\d{1,9}\r\n([A-Za-z][\w.-]*))")
_RESP_BULK = re.compile(rb"\$(\d{1,9})\r\n")
_TLS_RECORD = re.compile(rb"[\x14-\x17]\x03[\x00-\x04]")
_POSTGRES_START = re.compile(rb"\0\0..(?:\0\x03\0.|\x04\xd2\x16.)", re.DOTALL)
"""The start-up message, or a request for encryption or cancellation."""
MYSQL_LOGIN = re.compile(rb"...\x01.{9}\0{19}", re.DOTALL)
LAST_PREPARED = b"\xff" * 4
"""The id by which a MariaDB client executes a statement before it knows the real id."""


class Reader:
    """The reader of a connection whose protocol is unknown."""

    awaits_reply = False
    """True if later requests cannot be named without the server's next write."""

    def names(self, data: bytes) -> list[str]:
        return [UNKNOWN_DATA]

    def reply(self, data: bytes) -> None:
        """Read a write of the server."""


def reader_for(data: bytes) -> Reader:
    """Recognize a protocol by the first write of its client."""
    for beginning, reader in (
        (_TLS_RECORD, _Tls),
        (_HTTP, _Http),
        (_RESP_ARRAY, _Redis),
        (_POSTGRES_START, _Postgres),
        (MYSQL_LOGIN, _MySql),
    ):
        if beginning.match(data):
            return reader()
    return Reader()


class _Tls(Reader):
    def names(self, data: bytes) -> list[str]:
        return [TLS_DATA]


class _Http(Reader):
    def names(self, data: bytes) -> list[str]:
        found = _HTTP.match(data)
        return [_text(b"%s %s" % (found[1], found[2] or b"/"))[:MAX_NAME]] if found else []


class _Redis(Reader):
    def names(self, data: bytes) -> list[str]:
        names, place = [], 0
        while command := _RESP_ARRAY.match(data, place):
            names.append(_text(command[2][:MAX_NAME]).upper())
            place = command.end()
            for _ in range(int(command[1])):
                if not (argument := _RESP_BULK.match(data, place)):
                    return names
                place = argument.end() + int(argument[1]) + 2
        return names


class _Database(Reader):
    """A protocol with prepared statements, which can switch to TLS after its first message."""

    def __init__(self) -> None:
        self._prepared: dict[bytes, list[str]] = {}
        self._writes = 0
        self._is_encrypted = False

    def names(self, data: bytes) -> list[str]:
        self._writes += 1
        self._is_encrypted |= self._writes <= 3 and bool(_TLS_RECORD.match(data))
        if self._is_encrypted:
            return [TLS_DATA]
        return ["LOGIN"] if self._writes == 1 else self._commands(data)

    def _commands(self, data: bytes) -> list[str]:
        raise NotImplementedError

    def _prepare(self, key: bytes, names: list[str]) -> None:
        self._prepared.pop(key, None)
        self._prepared[key] = names
        if len(self._prepared) > _MAX_PREPARED:
            del self._prepared[next(iter(self._prepared))]


class _Postgres(_Database):
    def _commands(self, data: bytes) -> list[str]:
        names: list[str] = []
        place, prepares = 0, False
        while len(data) >= place + 5 and data[place] in b"QPBDESHCX" and not data[place + 1]:
            end = place + 1 + struct.unpack_from("!I", data, place + 1)[0]
            first, second, *_ = (*data[place + 5 : end].split(b"\0", 2), b"")
            match data[place : place + 1]:
                case b"Q":
                    names += _statements(first, Dialect.POSTGRES)
                case b"P":
                    self._prepare(first, _statements(second, Dialect.POSTGRES))
                    prepares = True
                case b"B":
                    names += self._prepared.get(second, ["EXECUTE"])
                case b"X":
                    names.append("QUIT")
            place = end
        return names or (["PREPARE"] if prepares else [])


class _MySql(_Database):
    _OTHERS = {1: "QUIT", 2: "USE", 14: "PING", 25: "DEALLOCATE", 26: "RESET", 31: "RESET"}  # noqa: RUF012

    def _commands(self, data: bytes) -> list[str]:
        names: list[str] = []
        place = 0
        while len(data) >= place + 5 and not data[place + 3]:
            end = place + 4 + int.from_bytes(data[place : place + 3], "little")
            command, body = data[place + 4], data[place + 5 : end]
            if command == 3:
                names += _statements(body, Dialect.MYSQL)
            elif command == 22:
                self._prepare(LAST_PREPARED, _statements(body, Dialect.MYSQL))
                self.awaits_reply = True
                names.append("PREPARE")
            elif command == 23:
                names += self._prepared.get(body[:4], ["EXECUTE"])
            elif command in self._OTHERS:
                names.append(self._OTHERS[command])
            place = end
        return names

    def reply(self, data: bytes) -> None:
        if self.awaits_reply and data[3:5] == b"\x01\0":
            self._prepare(data[5:9], self._prepared[LAST_PREPARED])
        self.awaits_reply = False


def _statements(sql: bytes, dialect: Dialect) -> list[str]:
    return sql_labels.labels(_text(sql), dialect) or ["PING"]


def _text(data: bytes) -> str:
    return data.decode(errors="replace")
