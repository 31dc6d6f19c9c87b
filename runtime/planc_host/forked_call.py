"""A call of a function in a fork, which ends with the call.

Whatever the function leaves behind, such as threads, exit handlers or a changed view of the files,
ends with the fork. Only its result or its exception comes back, as a pickle.
"""

import os
import pickle
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from enum import Enum, auto
from types import FrameType
from typing import IO, Any

from planc_host.held_stops import is_stop_held
from planc_host.system_calls.forks import fork_quietly
from planc_host.system_calls.processes import KILL, STOP_SIGNALS, wait_for_pipe

INTERRUPT = signal.SIGUSR1
"""A fork ignores the signals to its parent's group, so that each interrupt reaches it only once."""
_SIGNAL_CHECK_INTERVAL = 0.2


class ForkDied(Exception):
    """The fork has ended without a result, as after a crash in C code."""

    def __init__(self, status: int) -> None:
        code = os.waitstatus_to_exitcode(status)
        super().__init__(f"exit status {code}" if code >= 0 else f"signal {-code}")
        self.was_killed = code == -KILL


class _Kind(Enum):
    CALLS = auto()
    RETURNED = auto()
    RAISED = auto()


class _Channel:
    """One end of the pipes between a fork and its parent."""

    of_fork: _Channel | None = None

    def __init__(self, incoming: int, outgoing: int, shared: Sequence[Callable[..., Any]]) -> None:
        self._incoming: IO[bytes] = open(incoming, "rb")  # noqa: SIM115
        self._outgoing: IO[bytes] = open(outgoing, "wb")  # noqa: SIM115
        self.shared = shared
        self.lock = threading.Lock()

    def send(self, kind: _Kind, content: Any) -> None:
        self._outgoing.write(pickle.dumps((kind, content), pickle.HIGHEST_PROTOCOL))
        self._outgoing.flush()

    def receive(self) -> tuple[_Kind, Any]:
        """Raises EOFError if the other process has ended."""
        try:
            kind, content = pickle.load(self._incoming)
        except pickle.UnpicklingError:
            raise EOFError from None
        return kind, content

    def receive_interruptibly(self) -> tuple[_Kind, Any]:
        """Also handle a signal that arrives just before the wait, or in another thread."""
        # The two ends take turns, so no message waits in the buffer.
        while not wait_for_pipe(self._incoming.fileno(), _SIGNAL_CHECK_INTERVAL):
            pass
        return self.receive()

    def answer(self, work: Callable[[], object]) -> None:
        try:
            self.send(_Kind.RETURNED, work())
        except BaseException as error:
            self.send(_Kind.RAISED, _portable(error))

    def close(self) -> None:
        self._incoming.close()
        with suppress(OSError):
            self._outgoing.close()


def call_in_fork[T](work: Callable[[], T], *, callbacks: Sequence[Callable[..., Any]] = ()) -> T:
    """Return or raise what `work` does. Raises ForkDied, and OSError if there can be no fork.

    A signal whose handler raises an exception here, such as Ctrl-C, interrupts the fork, and its
    exception is raised once the fork has ended. A stop that is held here interrupts it too.
    `callbacks` are the functions without an importable name that `work` may pass to `in_parent`.
    """
    (from_fork, to_parent), (from_parent, to_fork) = os.pipe(), os.pipe()
    ours = _Channel(from_fork, to_fork, callbacks)
    theirs = _Channel(from_parent, to_parent, callbacks)
    forks: list[int] = []
    try:
        with _passing_on_interrupts(forks) as missed:
            _fork(forks, lambda: _work_in_fork(work, ours, theirs))
            if missed:
                os.kill(forks[0], INTERRUPT)
            theirs.close()
            ending = _serve(ours)
            status = os.waitpid(forks[0], 0)[1]
            forks.clear()
    finally:
        for each in forks:
            os.kill(each, KILL)
            os.waitpid(each, 0)
        ours.close()
        theirs.close()
    if ending is None:
        raise ForkDied(status)
    result: T = _outcome(*ending)
    return result


def in_parent[*A, R](function: Callable[[*A], R], *arguments: *A) -> R:
    """Call a function in the process that has started this fork, or here if there is none."""
    if (channel := _Channel.of_fork) is None:
        return function(*arguments)
    name = channel.shared.index(function) if function in channel.shared else function
    with channel.lock, _blocking(INTERRUPT):
        channel.send(_Kind.CALLS, (name, arguments))
        ending = channel.receive()
    result: R = _outcome(*ending)
    return result


def _fork(forks: list[int], run: Callable[[], None]) -> None:
    """The fork begins with its stop signals blocked, and never returns from here."""
    _flush_output()
    with _blocking(*STOP_SIGNALS, INTERRUPT):
        if child := fork_quietly():
            forks.append(child)
            if is_stop_held():
                os.kill(child, INTERRUPT)
            return
        try:
            run()
        finally:
            os._exit(0)


def _work_in_fork(work: Callable[[], object], of_parent: _Channel, channel: _Channel) -> None:
    def interruptible() -> object:
        try:
            signal.pthread_sigmask(signal.SIG_UNBLOCK, (*STOP_SIGNALS, INTERRUPT))
            return work()
        finally:
            signal.signal(INTERRUPT, signal.SIG_IGN)
            _flush_output()

    of_parent.close()
    _Channel.of_fork = channel
    signal.signal(INTERRUPT, signal.default_int_handler)
    for number in STOP_SIGNALS:
        if callable(signal.getsignal(number)):
            # Unlike SIG_IGN, a handler does not pass on to the programs that the fork starts.
            signal.signal(number, lambda *_: None)
    channel.answer(interruptible)


def _flush_output() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(OSError, ValueError, AttributeError):
            stream.flush()


def _serve(channel: _Channel) -> tuple[_Kind, Any] | None:
    """Answer the calls of the fork, and return its last message unless it has died."""
    with suppress(EOFError, BrokenPipeError):
        while (message := channel.receive_interruptibly())[0] is _Kind.CALLS:
            name, arguments = message[1]
            function = channel.shared[name] if isinstance(name, int) else name
            channel.answer(lambda: function(*arguments))  # noqa: B023
        return message
    return None


def _outcome(kind: _Kind, content: Any) -> Any:
    if kind is _Kind.RAISED:
        raise content
    return content


class _Raised:
    """An exception as a pickle. Its traceback becomes a note, and its constructor is not called."""

    def __init__(self, error: BaseException) -> None:
        self._error = error

    def __reduce__(self) -> tuple[Any, ...]:
        error = self._error
        return _revived, (type(error), error.args, vars(error))


def _revived(kind: type[BaseException], arguments: Any, fields: dict[str, Any]) -> BaseException:
    error = kind.__new__(kind, *arguments)
    vars(error).update(fields)
    return error


def _portable(error: BaseException) -> object:
    text = "".join(traceback.format_exception(error)).rstrip()
    if not isinstance(error, KeyboardInterrupt):
        error.add_note(f"In a fork:\n{text}")
    for form in (error, _Raised(error)):
        with suppress(Exception):
            if str(pickle.loads(pickle.dumps(form))) == str(error):
                return form
    return RuntimeError(text)


@contextmanager
def _passing_on_interrupts(forks: Sequence[int]) -> Iterator[list[int]]:
    """Keep the exceptions of signal handlers until the block ends, and interrupt the fork.

    Yield the signals that raised before the fork was known, as when another thread took them.
    """
    raised: list[BaseException] = []
    missed: list[int] = []

    def handle(number: int, frame: FrameType | None) -> None:
        try:
            handlers[number](number, frame)
        except BaseException as error:
            raised.append(error)
            if not forks:
                missed.append(number)
        if raised or is_stop_held():
            for each in forks:
                os.kill(each, INTERRUPT)

    is_main = threading.current_thread() is threading.main_thread()
    numbers = (*STOP_SIGNALS, INTERRUPT, signal.SIGALRM) if is_main else ()
    handlers: dict[int, Any] = {e: h for e in numbers if callable(h := signal.getsignal(e))}
    for number in handlers:
        signal.signal(number, handle)
    try:
        yield missed
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
    if raised:
        raise raised[0]


@contextmanager
def _blocking(*numbers: int) -> Iterator[None]:
    before = signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
