"""Readers that follow both byte streams of a PostgreSQL or MySQL connection at the server.

Unlike those of `requests`, they get each byte exactly once, so they can match the answers with the
statements of a pipeline. A statement is returned by the write that begins its result.
"""

import re
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from itertools import islice
from typing import NamedTuple

from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT
from planc_runtime.backend_support.io_steps.mysql_errors import DEFINITIONS, Ending, ending_of
from planc_runtime.backend_support.io_steps.requests import LAST_PREPARED, MYSQL_LOGIN
from planc_runtime.backend_support.io_steps.sql_labels import label_of
from planc_runtime.backend_support.io_steps.sql_transactions import Answered, Transaction, words_of
from planc_runtime.backend_support.io_steps.stable_labels import stable_label
from planc_runtime.interfaces.io_steps import TLS_DATA
from planc_runtime.interfaces.sql_tokens import statements
from planc_vocabulary.sql_errors import Dialect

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
_TRANSACTION_VERBS = DEFINITIONS | {"BEGIN", "SAVEPOINT", "RELEASE", "ROLLBACK", "COMMIT", "XA"}
_PREPARATIONS = frozenset({"PREPARE", "DEALLOCATE"})
_PING = re.compile(r"\s*+(?:/\*[^*]*+\*/\s*+)?(?:select|do)\s++1[\s;]*+", re.IGNORECASE)


class SqlSession:
    obstacle = ""
    """What makes the bytes unreadable. `receive` then only signals that some have arrived."""
    timeout_undoes_all = False
    """Whether the server has `innodb_rollback_on_timeout`, which its errors do not show."""

    def receive(self, data: bytes) -> None:
        """Read the next bytes of the client."""
        raise NotImplementedError

    def answer(self, data: bytes) -> list[Answered]:
        """Read the next bytes of the server."""
        raise NotImplementedError


def session_for(opening: bytes) -> SqlSession | None:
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


class _Unreadable(SqlSession):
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


class _Command(NamedTuple):
    """One of the statements in a text."""

    verb: str = ""
    words: tuple[str, ...] = ()
    """Its words, if it can control a transaction."""
    label: str = ""
    sql: str = ""


class _Readable(SqlSession):
    """A session whose transactions are followed."""

    def __init__(self, dialect: Dialect, answers: _Messages) -> None:
        self._dialect = dialect
        self._answers = answers
        self._prepared: dict[bytes, bytes] = {}
        self._found: list[Answered] = []
        self._current = Answered("")
        self._transaction = Transaction(self._reported)
        self._in_transaction = False

    def answer(self, data: bytes) -> list[Answered]:
        self._found = []
        for header, body in self._answers.split(data):
            self._read_answer(header, body)
        return self._found

    def _read_answer(self, header: bytes, body: bytes) -> None:
        raise NotImplementedError

    def _report(self, label: str, sql: str) -> None:
        if label:
            self._current = Answered(label, sql, dialect=self._dialect)
            self._found.append(self._current)

    def _note_error(self) -> None:
        if self._found:
            self._found[-1].has_failed = True

    def _reported(self, verb: str) -> Answered:
        """A transaction can end without a statement, as at the Sync of a pipeline."""
        if not self._found:
            self._found.append(Answered(verb, verb, dialect=self._dialect))
        return self._found[-1]


@lru_cache(maxsize=512)
def _describe(sql: str, dialect: Dialect) -> tuple[str, tuple[_Command, ...]]:
    """Return the label of the most telling statement of a text, and the commands of all."""
    if _PING.fullmatch(sql):
        return "", ()
    commands, parts = [], statements(sql, dialect)
    for statement in parts:
        verb = _verb(label := label_of(statement) or "")
        words = words_of(statement, dialect) if verb in _TRANSACTION_VERBS else ()
        text = "".join(each.text for each in statement).strip() if parts[1:] else sql
        commands.append(_Command(verb, words, "" if verb in _PREPARATIONS else label, text))
    labels = (each.label for each in commands)
    label = max(labels, key=lambda each: (_verb(each) in _WRITES, " " in each), default="")
    # What a cursor is called differs from run to run.
    return stable_label(label) if _verb(label) in ("FETCH", "MOVE") else label, tuple(commands)


def _verb(label: str) -> str:
    return label.partition(" ")[0]


class _Postgres(_Readable):
    def __init__(self, login_length: int) -> None:
        super().__init__(Dialect.POSTGRES, _Messages(5, self._length, _STATUS_LENGTH))
        self._requests = _Messages(5, self._length, MAX_CONTENT, skip=login_length)
        self._portals: dict[bytes, bytes] = {}
        self._waiting: deque[tuple[bytes, bytes]] = deque([(b"S", b"")])
        """The kinds and texts of the open requests. The login ends in the same way as a Sync."""
        self._commands: deque[_Command] = deque()
        """Those of the current result whose tags are still to come."""
        self._has_begun = self._has_failed = self._is_copying = self._is_anticipated = False
        self._awaits_second_phase = False
        """Whether the connection's last transaction was prepared for a two-phase commit."""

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

    def answer(self, data: bytes) -> list[Answered]:
        found = super().answer(data)
        # The status comes only at the end of a long result, so autocommit is anticipated.
        if found and self._is_last_before_status() and not self._in_transaction:
            self._end_transaction()
            self._is_anticipated = True
        return found

    def _is_last_before_status(self) -> bool:
        """The results of a pipeline are committed only by its Sync."""
        kinds = b"".join(kind for kind, _ in islice(self._waiting, 2))
        if self._has_begun:
            return kinds.startswith((b"Q", b"ES")) and len(self._commands) <= 1
        return kinds.startswith(b"S")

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
            label, commands = _describe(sql := text.decode(errors="replace"), self._dialect)
            self._has_begun, self._commands = True, deque(commands)
            self._report(label, sql)
        command = self._commands[0] if self._commands else _Command()
        if self._awaits_second_phase and command.verb:
            self._awaits_second_phase = False
            if command.words[:2] != ("commit", "prepared"):
                self._transaction.roll_back()  # Only another connection can commit them now.
        if kind == b"E":
            self._has_failed = True
            self._note_error()
        elif command.verb in _WRITES:
            self._write()
        if kind == b"C":
            self._completed(body.rstrip(b"\0").decode(errors="replace"), command.words)
        if request == b"E" and kind in b"CIs":
            self._waiting.popleft()
            self._has_begun = False

    def _completed(self, tag: str, words: tuple[str, ...]) -> None:
        """The tag is the same for each spelling, and is ROLLBACK for a COMMIT after an error."""
        # The text of `EXECUTE name` and of a COPY does not tell this. A `DO` is like a `CALL`.
        if _verb(tag) in _WRITES or tag == "DO" or self._is_copying:
            self._write()
        elif tag in ("BEGIN", "START TRANSACTION"):
            self._in_transaction = True
        elif tag == "COMMIT":
            self._transaction.commit()
        elif tag == "ROLLBACK":
            self._transaction.roll_back(words)
        elif tag == "PREPARE TRANSACTION":
            self._awaits_second_phase = True
        elif tag == "COMMIT PREPARED":
            self._reported("COMMIT").commits = True
            self._transaction.commit()
        else:
            self._transaction.follow_savepoints(words)
        self._is_copying = False
        if self._commands:
            self._commands.popleft()

    def _write(self) -> None:
        if not (self._is_anticipated and self._current.commits):
            self._transaction.write(self._current)

    def _ready(self, status: bytes) -> None:
        # After an error, the server has skipped everything up to the Sync.
        while self._waiting and self._waiting.popleft()[0] == b"E":
            pass
        self._in_transaction = status != b"I"
        if not self._in_transaction:
            self._end_transaction()
        self._has_begun = self._has_failed = self._is_copying = self._is_anticipated = False

    def _end_transaction(self) -> None:
        if self._has_failed:
            self._transaction.roll_back()
        elif not self._awaits_second_phase:
            self._transaction.commit()


class _MySql(_Readable):
    """Each statement of a batch has its own result, and is reported with it."""

    _QUERY, _PREPARE, _EXECUTE, _CLOSE, _BULK_EXECUTE = b"\x03", b"\x16", b"\x17", b"\x19", b"\xfa"
    _UNANSWERED = (b"\x01", b"\x18", _CLOSE)
    _FETCH = b"\x1c"
    _OK, _END, _ERROR, _PROGRESS = b"\0", b"\xfe", b"\xff", b"\xff\xff\xff"
    _EOF_LENGTH, _FULL_LENGTH = 5, 0xFFFFFF
    _IN_TRANSACTION, _AUTOCOMMIT, _MORE_RESULTS = 1, 2, 8
    _RUNS_STATEMENTS = ("EXECUTE", "BEGIN", "SET")
    """The verbs that can hide a write, as in `BEGIN NOT ATOMIC` and `SET STATEMENT`."""
    _NEVER_COMMIT = ("", "SELECT", "SHOW", "SAVEPOINT", "INSERT", "UPDATE", "DELETE", "REPLACE")
    _NO_ATTRIBUTES = b"\0\x01"

    def __init__(self) -> None:
        super().__init__(Dialect.MYSQL, _Messages(4, self._length, _STATUS_LENGTH))
        self._requests = _Messages(4, self._length, MAX_CONTENT)
        self._waiting: deque[tuple[int, bytes]] = deque()
        """The open commands, each with the sequence number of its last packet."""
        self._continuation: int | None = None
        """The number that continues a result. It starts again after 255."""
        self._commands: deque[_Command] = deque()
        """Those of the current text that have not ended. The first one is being answered."""
        self._eofs_left = 0
        """How many EOF packets can still come in the rows that are being sent."""
        self._has_begun = self._is_anticipated = self._is_continued = False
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

    def answer(self, data: bytes) -> list[Answered]:
        found = super().answer(data)
        # The status comes only at the end of a long result, so its success is anticipated.
        if found and self._eofs_left and not self._is_anticipated:
            self._executed(self._commands[0])
            self._is_anticipated = True
            if not self._in_transaction:
                self._transaction.commit()
        return found

    def _read_answer(self, header: bytes, body: bytes) -> None:
        number, length = header[3], self._length(header)
        if self._waiting and number == self._waiting[0][0] + 1 and number != self._continuation:
            self._begin_answer(self._waiting.popleft()[1], body)
        if self._commands and not self._is_continued and not body.startswith(self._PROGRESS):
            self._read_result(body, length)
        self._is_continued = length == self._FULL_LENGTH
        self._continuation = 1 if not number and self._commands else None

    def _begin_answer(self, request: bytes, answer: bytes) -> None:
        command, argument = request[:1], request[1:]
        self._commands.clear()
        self._eofs_left, self._has_begun, self._is_anticipated = 0, False, False
        if command == self._PREPARE:
            self._prepared[LAST_PREPARED] = argument
            if answer[:1] == self._OK:
                self._prepared[answer[1:5]] = argument
        elif command != self._FETCH:
            text = b""
            if command == self._QUERY:
                text = argument.removeprefix(self._NO_ATTRIBUTES)
            elif command in (self._EXECUTE, self._BULK_EXECUTE):
                text = self._prepared.get(argument[:4], b"EXECUTE")
            _, commands = _describe(text.decode(errors="replace"), self._dialect)
            self._commands += commands or [_Command()]

    def _read_result(self, packet: bytes, length: int) -> None:
        kind, command = packet[:1], self._commands[0]
        if not self._has_begun:
            self._has_begun = True
            self._report(command.label, command.sql)
        if kind == self._ERROR:
            self._note_error()
            self._failed(command, int.from_bytes(packet[1:3], "little"))
        elif not self._eofs_left:
            if kind == self._OK:
                self._ended(_status(packet), has_affected_rows=packet[1:2] != b"\0")
            else:
                self._eofs_left = 2
        elif kind == self._END and length < self._FULL_LENGTH:
            # Newer clients get no EOF after the columns, and a longer packet after the rows.
            is_eof = length == self._EOF_LENGTH
            self._eofs_left = self._eofs_left - 1 if is_eof else 0
            # A procedure ends with an OK packet, after any number of results with rows.
            if not self._eofs_left and command.verb != "CALL":
                self._ended(packet[3] if is_eof else _status(packet))

    def _ended(self, status: int, *, has_affected_rows: bool = False) -> None:
        command = self._commands.popleft()
        in_transaction = bool(status & self._IN_TRANSACTION)
        if not self._is_anticipated:
            if command.verb in self._NEVER_COMMIT and not in_transaction:
                # An earlier error or a reset of the connection has ended the transaction.
                self._transaction.roll_back()
            self._executed(command)
        if has_affected_rows and command.verb in self._RUNS_STATEMENTS:
            self._transaction.write(self._current)
        if not status & self._MORE_RESULTS:
            # The rest is the body of a compound statement, or of a routine that is only defined.
            for each in () if command.verb in ("CREATE", "ALTER") else self._commands:
                self._executed(each)
            self._commands.clear()
        elif not self._commands:
            # `EXECUTE` can run a procedure, whose further results have no text.
            self._commands.append(_Command("CALL"))
        self._has_begun = self._is_anticipated = False
        self._autocommits, self._in_transaction = bool(status & self._AUTOCOMMIT), in_transaction
        if not in_transaction:
            self._transaction.commit()

    def _failed(self, command: _Command, code: int) -> None:
        self._commands.clear()
        self._eofs_left = 0
        ending = ending_of(command.words, code, timeout_undoes_all=self.timeout_undoes_all)
        if ending is Ending.COMMIT:
            self._transaction.commit()
        elif ending is Ending.ROLLBACK:
            self._transaction.roll_back()
        self._in_transaction &= ending is None

    def _executed(self, command: _Command) -> None:
        """The status shows that a transaction has ended, but not whether it was committed."""
        if command.verb in _WRITES:
            self._transaction.write(self._current)
            self._in_transaction |= not self._autocommits
        elif command.verb in ("BEGIN", "START", "COMMIT") and "atomic" not in command.words[:3]:
            self._transaction.commit()
            self._in_transaction = command.verb != "COMMIT"
        elif command.verb == "ROLLBACK" or command.words[:2] == ("xa", "rollback"):
            self._transaction.roll_back(command.words)
        else:
            self._transaction.follow_savepoints(command.words)


def _status(packet: bytes) -> int:
    """Return the lower flags of an OK packet, which follow two numbers of variable length."""
    packet, place = packet.ljust(_STATUS_LENGTH, b"\0"), 1
    for _ in range(2):
        place += {0xFC: 3, 0xFD: 4, 0xFE: 9}.get(packet[place], 1)
    return packet[place]
