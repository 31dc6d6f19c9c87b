"""The connection for probes, which repeat all the time: readiness, status, metrics and hooks.

It keeps one connection per node. Requests are built and responses are read as in loads.
"""

from __future__ import annotations

import asyncio
from functools import partial
from typing import Any, cast

from planc_runtime.clients.answers import Answer as Answer
from planc_runtime.clients.answers import Reader
from planc_runtime.clients.bodies import fields_of
from planc_runtime.clients.exchange import Exchange, place_of, settle
from planc_runtime.clients.outcome import NoAnswer as Unanswered
from planc_runtime.clients.outcome import NotSent
from planc_runtime.clients.requests import Requests
from planc_runtime.clients.spec import HttpRequest
from planc_runtime.clients.tls.reasons import LostEarly, UncleanClose, failure_text
from planc_runtime.clients.tls.secured import connect_secured
from planc_runtime.clients.tls.terms import Terms


class NoAnswer(Exception):
    """Nobody answered, or not in HTTP; the text says which."""


def names_of(answer: Answer) -> dict[str, Any]:
    """Return the fields of a response for a probe, where `status` is the node's own status."""
    names = fields_of(answer)
    del names["status"]
    return names


class Asker:
    """One connection to one address, one question at a time; opened again when it was lost."""

    def __init__(self, address: str, port: int, tls: Terms | None = None) -> None:
        self._address = address
        self._port = port
        self._tls = tls
        self._requests = Requests({})
        self._turn = asyncio.Lock()
        self._line: _Line | None = None

    async def ask(
        self,
        question: HttpRequest,
        timeout: float,  # noqa: ASYNC109
        *,
        repeatable: bool = True,
    ) -> Answer:
        """Send a request and return the response; raises NoAnswer.

        Only a `repeatable` request is sent again when a reused connection is lost.
        """
        line, began = self._line, asyncio.get_running_loop().time()
        try:
            if line is not None and line.free and not self._turn.locked():
                # Nearly always. The line keeps the time by itself, with one timer for many answers.
                async with self._turn:
                    try:
                        return await self._over(line, question, timeout)
                    except (OSError, EOFError, ValueError) as lost:
                        # It may have been closed since the last answer: a new one has no excuse.
                        if isinstance(lost, TimeoutError) or not repeatable:
                            raise
                        self.drop()
            left = timeout - (asyncio.get_running_loop().time() - began)
            async with asyncio.timeout(left), self._turn:
                if self._line is None or not self._line.free:
                    self._line = await self._open()
                return await self._over(self._line, question, timeout)
        except TimeoutError:
            self.drop()
            raise NoAnswer(f"no answer within {timeout:g} s") from None
        except NotSent as trouble:
            raise NoAnswer(trouble.word) from None
        except (OSError, EOFError, ValueError) as trouble:
            self.drop()
            raise NoAnswer(failure_text(trouble, self._tls)) from None
        except asyncio.CancelledError:
            self.drop()
            raise

    def drop(self) -> None:
        line, self._line = self._line, None
        if line is not None:
            # Whoever waits for an answer is told that there will be none.
            line.connection_lost(None)

    async def _open(self) -> _Line:
        """Connect; raises OSError, and NoHandshake where somebody is there."""
        loop, terms = asyncio.get_running_loop(), self._tls
        line = _Line(Reader(), place_of(self._address, self._port))
        if terms is None:
            await loop.create_connection(lambda: line, self._address, self._port)
        else:
            await connect_secured(line, terms, self._address, self._port)
        return line

    async def _over(self, line: _Line, question: HttpRequest, seconds: float) -> Answer:
        """Ask over an open connection; raises OSError, EOFError, ValueError."""
        told: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        data = self._requests.encoded(line.place, question)
        line.expect(question.method)
        until = line.clock() + seconds
        line.begin(data, _in_full, partial(settle, told), until)
        answer: Answer = await told
        if self._requests.closes(line.place, question):
            line.abort()
        return answer


def _in_full(data: bytes) -> bool:
    """Take no answer before it has been read."""
    return False


class _Line(Exchange):
    """An exchange that says why it has no answer as the system says it."""

    _over = False

    def expect(self, method: str) -> None:
        """Expect the answer to a request of some method."""
        if method != "GET":
            cast("Reader", self.reader).expect(method)

    def eof_received(self) -> None:
        self._over = True
        super().eof_received()

    def connection_lost(self, trouble: Exception | None) -> None:
        if isinstance(trouble, UncleanClose):
            self._end(self._cut_answer() or EOFError())
        else:
            self._end(trouble or EOFError())

    def _end(self, result: object) -> None:
        if isinstance(result, LostEarly):
            result = ValueError(result.word)
        elif isinstance(result, Unanswered):
            result = EOFError() if self._over else ValueError(str(result))
        super()._end(result)
