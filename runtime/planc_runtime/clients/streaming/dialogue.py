"""Dialogue of one connection: the messages that open it, and the heartbeats that keep it alive.

graphql-ws, Socket.IO and STOMP all need one. A dialogue only observes the messages that arrive, so
it cannot hide one from a subscriber.
"""

import asyncio
from collections import deque
from collections.abc import Callable

from planc_runtime.clients.errors import NoResponse
from planc_runtime.clients.spec import Condition, DialogueSpec, Scope, Send, Wait
from planc_runtime.interfaces.reply_class import ReplyClass


class Unanswered(NoResponse):
    """The server did not send the message for which a dialogue waits."""

    error_class = ReplyClass.TIMEOUT

    def __init__(self, step: Wait) -> None:
        self.word = f"timeout: no message of the dialogue had `{step.text}`"
        super().__init__(self.word)


class Dialogue:
    def __init__(
        self,
        spec: DialogueSpec,
        arguments: Scope,
        send: Callable[[str], None],
        abort: Callable[[Exception], None],
    ) -> None:
        """`abort` ends the connection with an error, and must call `stop`."""
        self._arguments = self._names = arguments
        self._send = send
        self._abort = abort
        self._answers = [e for e in spec.steps if isinstance(e, Send) and e.when is not None]
        self._pending = deque(e for e in spec.steps if isinstance(e, Wait) or e.when is None)
        self._timers: dict[Send, asyncio.TimerHandle] = {}
        self._stopped = False
        self.over = asyncio.Event()
        """Set after the last step, or when the connection has ended."""

    @property
    def awaited(self) -> Wait | None:
        """The step that is waiting for its message."""
        return step if self._pending and isinstance(step := self._pending[0], Wait) else None

    def advance(self) -> None:
        """Run the steps up to the next one that waits."""
        while self._pending and isinstance(step := self._pending[0], Send):
            self._pending.popleft()
            if step.every is None:
                self._say(step, self._names)
            else:
                self._schedule(step, self._names)
        if not self._pending:
            self.over.set()

    def observe(self, fields: Scope) -> None:
        """React to a message."""
        names = {**fields, **self._arguments}
        for step in self._answers:
            if step.when is not None and _holds(step.when, names):
                self._say(step, names)
        if (awaited := self.awaited) is not None and _holds(awaited.until, names):
            self._pending.popleft()
            self._names = names
            self.advance()

    def stop(self) -> None:
        self._stopped = True
        for timer in self._timers.values():
            timer.cancel()
        self.over.set()

    def _say(self, step: Send, names: Scope) -> None:
        try:
            self._send(step.message(names))
        except Exception as error:  # This runs in a callback of the event loop, which would log it.
            self._abort(error)

    def _schedule(self, step: Send, names: Scope) -> None:
        def repeat() -> None:
            self._say(step, names)
            self._schedule(step, names)

        if step.every is not None and not self._stopped:
            self._timers[step] = asyncio.get_running_loop().call_later(step.every, repeat)


def _holds(condition: Condition, names: Scope) -> bool:
    try:
        return bool(condition(names))
    except LookupError, TypeError, ValueError, ArithmeticError:
        return False  # Messages of other kinds lack the fields that it reads.
