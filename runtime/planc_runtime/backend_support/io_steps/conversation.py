"""Naming of the writes to one end of a TCP connection after the requests that they belong to."""

from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT, Attempt
from planc_runtime.backend_support.io_steps.requests import Reader, reader_for
from planc_runtime.interfaces.io_steps import TLS_DATA, UNKNOWN_DATA
from planc_vocabulary.io_steps import Verb

_TRANSACTION_ENDS = frozenset({"COMMIT", "END", "ROLLBACK", "ABORT", "EXEC"})
_MAX_NAMES = 16
"""The number of different requests that name one step."""
_PREAMBLE = 3
"""The writes of a client within which its protocol must show, for example after STARTTLS."""
_MAX_REMEMBERED = MAX_CONTENT // 8


class Conversation:
    """A node's end of a connection, which it has either accepted or opened."""

    def __init__(self, address: str, *, accepted: bool) -> None:
        self._address = address
        self._accepted = accepted
        self._reader: Reader | None = None
        self._writes = 0
        self._names: list[str] = []
        self._request = b""
        self._transaction = b""
        self._is_answered = False

    @property
    def needs_input(self) -> bool:
        """True if the names of later writes depend on what the node receives next."""
        if self._names == [TLS_DATA]:
            return False
        return self._accepted or (self._reader is not None and self._reader.awaits_reply)

    def receive(self, data: bytes) -> None:
        (self._from_client if self._accepted else self._from_server)(data)

    def send(self, data: bytes) -> Attempt:
        if self._accepted:
            self._from_server(data)
            return Attempt(Verb.ANSWERS, self._texts(), self._request + data, self._address)
        # A client's reads are mostly not seen, so each of its requests stands alone.
        self._is_answered = True
        self._from_client(data)
        return Attempt(Verb.SENDS, self._texts(), self._request + data, self._address)

    def _from_client(self, data: bytes) -> None:
        self._writes += 1
        if self._reader is None or (type(self._reader) is Reader and self._writes <= _PREAMBLE):
            self._reader = reader_for(data)
        names = self._reader.names(data)
        if names and self._is_answered:
            self._names, self._request, self._is_answered = [], b"", False
        self._names = list(dict.fromkeys([*self._names, *names]))[:_MAX_NAMES]
        self._transaction = (self._transaction + data)[-_MAX_REMEMBERED:]
        if not _TRANSACTION_ENDS.isdisjoint(names):
            self._request, self._transaction = self._transaction, b""
        self._request = (self._request + data)[:_MAX_REMEMBERED]

    def _from_server(self, data: bytes) -> None:
        self._is_answered = True
        if self._reader is not None:
            self._reader.reply(data)

    def _texts(self) -> tuple[str, ...]:
        names = self._names or [UNKNOWN_DATA]
        return tuple(dict.fromkeys(["+".join(names), *names]))
