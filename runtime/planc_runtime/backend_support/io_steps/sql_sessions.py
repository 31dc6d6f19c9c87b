"""Readers that follow both byte streams of a PostgreSQL or MySQL connection at the server.

Unlike those of `requests`, they get each byte exactly once, so they can match the answers with the
statements of a pipeline. A statement is returned by the write that begins its result.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import lru_cache

from planc_runtime.backend_support.io_steps import sql_labels
from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT
from planc_runtime.backend_support.io_steps.requests import LAST_PREPARED, MYSQL_LOGIN
from planc_runtime.backend_support.io_steps.stable_labels import stable_label
from planc_runtime.interfaces.io_steps import TLS_DATA

LONGEST_OPENING = 36
"""The bytes of a client within which its protocol shows."""
_ENCRYPTION_REQUEST = rb"(?:\0\0\0\x08\x04\xd2\x16[\x2f\x30])"
_POSTGRES_LOGIN = re.compile(_ENCRYPTION_REQUEST + rb"*(\0\0..)\0\x03\0", re.DOTALL)
_POSTGRES_TLS = re.compile(_ENCRYPTION_REQUEST + rb"+\x16\x03")
_MYSQL_TLS, _MYSQL_COMPRESSION = 1 << 11, 1 << 5 | 1 << 26
_TLS_HANDSHAKE = re.compile(rb"[\x14-\x16]\x03")
_STATUS_LENGTH = 32
"""The bytes of a server's message that contain its tag or status."""
_WRITES = frozenset({"INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE", "TRUNCATE", "CALL", "LOAD"})
_PREPARATIONS = frozenset({"PREPARE", "DEALLOCATE"})
_PING = re.compile(r"\s*+(?:/\*[^*]*+\*/\s*+)?(?:select|do)\s++1[\s;]*+", re.IGNORECASE)


@dataclass(slots=True)
class Answered:
    """The part of a `SqlStatement` that an interceptor knows."""

    label: str
    sql: str = ""
    changes: bool = False
    commits: bool = False


class Session:
    obstacle = ""
    """What makes the bytes unreadable. `receive` then only signals that some have arrived."""

    def receive(self, data: bytes) -> None:
        """Read the next bytes of the client."""
        raise NotImplementedError

    def answer(self, data: bytes) -> list[Answered]:
        """Read the next bytes of the server."""
        raise NotImplementedError


def session_for(opening: bytes) -> Session | None:
    """Recognize a protocol by the first bytes of its client, which the session must get next."""
    if login := _POSTGRES_LOGIN.match(opening):
        return _Postgres(login.start(1) + int.from_bytes(login[1]))
    if _POSTGRES_TLS.match(opening):
        return _Unreadable(TLS_DATA)
    if not MYSQL_LOGIN.match(opening):
        return None
    capabilities = int.from_bytes(opening[4:8], "little")
    if capabilities & _MYSQL_TLS:
        return _Unreadable(TLS_DATA)
    return _Unreadable("a compressed connection") if capabilities & _MYSQL_COMPRESSION else _MySql()


class _Unreadable(Session):
    def __init__(self, obstacle: str) -> None:
        self.obstacle = obstacle
        self._is_asked = False

    def receive(self, data: bytes) -> None:
        self._is_asked = True

    def answer(self, data: bytes) -> list[Answered]:
        begins = self._is_asked and not _TLS_HANDSHAKE.match(data)
        self._is_asked = False
        return [Answered(TLS_DATA, changes=True)] if begins else []


@dataclass(slots=True)
class _Messages:
    """A splitter of a stream, which yields a message once `kept` bytes of its body have come."""

    header_length: int
    body_length: Callable[[bytes], int]
    kept: int
    skip: int = 0
    rest: bytes = b""

    def split(self, data: bytes) -> Iterator[tuple[bytes, bytes]]:
        data, place = self.rest + data, self.skip
        while (start := place + self.header_length) <= len(data):
            header = data[place:start]
            length = self.body_length(header)
            if (end := start + min(length, self.kept)) > len(data):
                break
            yield header, data[start:end]
            place = start + length
        self.rest, self.skip = data[place:], max(0, place - len(data))


class _Readable(Session):
    """A session whose transactions are followed."""

    def __init__(self, dialect: re.Pattern[str], answers: _Messages) -> None:
        self._dialect = dialect
        self._answers = answers
        self._prepared: dict[bytes, bytes] = {}
        self._found: list[Answered] = []
        self._in_transaction = self._has_changes = False

    def answer(self, data: bytes) -> list[Answered]:
        self._found = []
        for header, body in self._answers.split(data):
            self._read_answer(header, body)
        # The status comes only at the end of a long result, so autocommit is anticipated.
        if not self._in_transaction:
            self._commit()
        return self._found

    def _read_answer(self, header: bytes, body: bytes) -> None:
        raise NotImplementedError

    def _begin_result(self, text: bytes, *, has_failed: bool) -> list[str]:
        """Report a statement, and return its verbs. A text can have several."""
        sql = text.decode(errors="replace")
        label, verbs = _describe(sql, self._dialect)
        if label:
            changes = not (has_failed or _WRITES.isdisjoint(verbs))
            self._found.append(Answered(label, sql, changes))
        return verbs

    def _commit(self) -> None:
        if self._has_changes and self._found:
            self._found[-1].commits = True
        self._has_changes = False


@lru_cache(maxsize=512)
def _describe(sql: str, dialect: re.Pattern[str]) -> tuple[str, list[str]]:
    """Return the label of the most telling statement of a text, and the verbs of all."""
    labels = [] if _PING.fullmatch(sql) else sql_labels.labels(sql, dialect)
    labels = [each for each in labels if _verb(each) not in _PREPARATIONS]
    label = max(labels, key=lambda each: (_verb(each) in _WRITES, " " in each), default="")
    # What a cursor is called differs from run to run.
    label = stable_label(label) if _verb(label) in ("FETCH", "MOVE") else label
    return label, [_verb(each) for each in labels]


def _verb(label: str) -> str:
    return label.partition(" ")[0]


class _Postgres(_Readable):
    def __init__(self, login_length: int) -> None:
        super().__init__(sql_labels.POSTGRES, _Messages(5, self._length, _STATUS_LENGTH))
        self._requests = _Messages(5, self._length, MAX_CONTENT, skip=login_length)
        self._portals: dict[bytes, bytes] = {}
        self._waiting: deque[tuple[bytes, bytes]] = deque([(b"S", b"")])
        """The kinds and texts of the open requests. The login ends in the same way as a Sync."""
        self._has_begun = self._is_undone = self._is_copying = False

    @staticmethod
    def _length(header: bytes) -> int:
        return max(0, int.from_bytes(header[1:]) - 4)

    def receive(self, data: bytes) -> None:
        for header, body in self._requests.split(data):
            first, second, *_ = (*body.split(b"\0", 2), b"")
            match kind := header[:1]:
                case b"P":
                    self._prepared[first] = second
                case b"B":
                    self._portals[first] = self._prepared.get(second, b"EXECUTE")
                case b"C":
                    (self._prepared if first[:1] == b"S" else self._portals).pop(first[1:], None)
                case b"E":
                    # A later Execute of the same portal only fetches more rows.
                    self._waiting.append((kind, self._portals.pop(first, b"")))
                case b"Q":
                    self._waiting.append((kind, first))
                case b"S" | b"F":
                    self._waiting.append((b"S", b""))
                case b"c" | b"f":
                    # The server ignores a Sync during a COPY.
                    while len(self._waiting) > 1 and self._waiting[-1][0] == b"S":
                        self._waiting.pop()

    def _read_answer(self, header: bytes, body: bytes) -> None:
        kind = header[:1]
        if kind == b"Z":
            self._ready(body)
        elif kind == b"G":
            self._is_copying = True
        elif kind in b"DHCEIs" and self._waiting:
            self._result(kind, body)

    def _result(self, kind: bytes, body: bytes) -> None:
        request, text = self._waiting[0]
        if not self._has_begun:
            self._has_begun = True
            verbs = self._begin_result(text, has_failed=kind == b"E")
            self._has_changes |= not _WRITES.isdisjoint(verbs)
        if kind == b"C":
            self._completed(_verb(body.rstrip(b"\0").decode(errors="replace")))
        elif kind == b"E":
            self._is_undone = True
        if request == b"E" and kind in b"CIs":
            self._waiting.popleft()
            self._has_begun = False

    def _completed(self, tag: str) -> None:
        # The text of `EXECUTE name` and of a COPY does not tell this.
        if tag in _WRITES or self._is_copying:
            self._has_changes = True
            if self._found:
                self._found[-1].changes = True
        elif tag in ("BEGIN", "START"):
            self._has_changes &= not self._is_undone
            self._in_transaction = True
        # Only the status tells a whole rollback from one to a savepoint.
        self._is_undone, self._is_copying = tag == "ROLLBACK", False
        if tag == "COMMIT":
            self._in_transaction = False
            self._commit()

    def _ready(self, status: bytes) -> None:
        # After an error, the server has skipped everything up to the Sync.
        while self._waiting and self._waiting.popleft()[0] == b"E":
            pass
        self._in_transaction = status != b"I"
        if not self._in_transaction:
            self._commit()
        self._has_begun = self._is_undone = self._is_copying = False

    def _commit(self) -> None:
        self._has_changes &= not self._is_undone
        super()._commit()


class _MySql(_Readable):
    _QUERY, _PREPARE, _EXECUTE, _CLOSE, _BULK_EXECUTE = b"\x03", b"\x16", b"\x17", b"\x19", b"\xfa"
    _UNANSWERED = (b"\x01", b"\x18", _CLOSE)
    _OK, _END, _ERROR = b"\0", b"\xfe", b"\xff"
    _DEADLOCK = (1213).to_bytes(2, "little")
    _IN_TRANSACTION, _AUTOCOMMIT, _MORE_RESULTS = 1, 2, 8
    _NO_ATTRIBUTES = b"\0\x01"

    def __init__(self) -> None:
        super().__init__(sql_labels.MYSQL, _Messages(4, self._length, _STATUS_LENGTH))
        self._requests = _Messages(4, self._length, MAX_CONTENT)
        self._waiting: deque[tuple[int, bytes]] = deque()
        """The open commands, each with the sequence number of its last packet."""
        self._continuation: int | None = None
        """The number that continues a result. It starts again after 255."""
        self._autocommits = True

    @staticmethod
    def _length(header: bytes) -> int:
        return int.from_bytes(header[:3], "little")

    def receive(self, data: bytes) -> None:
        for header, body in self._requests.split(data):
            if header[3] and self._waiting:
                self._waiting[-1] = (header[3], self._waiting[-1][1])
            elif not header[3] and body[:1] not in self._UNANSWERED:
                self._waiting.append((0, body))
            elif body[:1] == self._CLOSE and not self._waiting:
                self._prepared.pop(body[1:5], None)

    def _read_answer(self, header: bytes, body: bytes) -> None:
        number = header[3]
        if self._waiting and number == self._waiting[0][0] + 1 and number != self._continuation:
            self._first_packet(self._waiting.popleft()[1], body)
        elif body[:1] == self._ERROR:
            self._has_changes &= self._in_transaction and body[1:3] != self._DEADLOCK
        self._continuation = 1 if not number and body[:1] not in (self._END, self._ERROR) else None

    def _first_packet(self, request: bytes, answer: bytes) -> None:
        command, argument, kind = request[:1], request[1:], answer[:1]
        text = b""
        if command == self._PREPARE:
            self._prepared[LAST_PREPARED] = argument
            if kind == self._OK:
                self._prepared[answer[1:5]] = argument
            return
        if command == self._QUERY:
            text = argument.removeprefix(self._NO_ATTRIBUTES)
        elif command in (self._EXECUTE, self._BULK_EXECUTE):
            text = self._prepared.get(argument[:4], b"EXECUTE")
        verbs = self._begin_result(text, has_failed=kind == self._ERROR)
        if kind == self._ERROR:
            self._has_changes &= answer[1:3] != self._DEADLOCK
            return
        for verb in verbs:
            self._executed(verb)
        if kind == self._OK and not (status := _status(answer)) & self._MORE_RESULTS:
            self._autocommits = bool(status & self._AUTOCOMMIT)
            self._in_transaction = bool(status & self._IN_TRANSACTION)
        if not self._in_transaction:
            # A command without SQL ends a transaction only by resetting the connection.
            self._has_changes &= bool(verbs) and verbs[-1] != "ROLLBACK"
            self._commit()

    def _executed(self, verb: str) -> None:
        if verb in _WRITES:
            self._has_changes = True
            self._in_transaction |= not self._autocommits
        elif verb in ("BEGIN", "START", "COMMIT"):
            self._commit()
            self._in_transaction = verb != "COMMIT"


def _status(packet: bytes) -> int:
    """Return the lower flags of an OK packet, which follow two numbers of variable length."""
    packet, place = packet.ljust(_STATUS_LENGTH, b"\0"), 1
    for _ in range(2):
        place += {0xFC: 3, 0xFD: 4, 0xFE: 9}.get(packet[place], 1)
    return packet[place]
