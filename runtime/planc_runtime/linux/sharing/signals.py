"""Watch for signals that would make a guarded system call fail with EINTR.

Until the supervisor has received a call, any handler without SA_RESTART interrupts it, and programs
do not expect that of `rename` or `mkdir`. A handler alone says little: nginx and bash have some for
timers that they never start. So a source of frequent signals must be set up as well.
"""

import signal
from typing import Protocol

from planc_runtime.linux.syscalls.caller_state import Caller, signed

_FLAGS, _RESTART, _IGNORE = 8, 0x1000_0000, 1
"""The offset of the flags in the kernel's struct sigaction, SA_RESTART and SIG_IGN."""
_OF_TIMERS = frozenset({signal.SIGALRM, signal.SIGVTALRM, signal.SIGPROF})
_FINAL = frozenset({
    signal.SIGINT, signal.SIGQUIT, signal.SIGILL, signal.SIGTRAP, signal.SIGABRT, signal.SIGBUS,
    signal.SIGFPE, signal.SIGSEGV, signal.SIGPIPE, signal.SIGSYS,
})  # fmt: skip
"""These end a program, or come from the thread itself."""
_ON_REQUEST = frozenset({signal.SIGTERM, signal.SIGHUP, signal.SIGWINCH})
"""Most servers handle these, and get them only when someone stops or reloads them."""
_REAL_TIME = frozenset(range(34, 65)) - {62}
"""The JVM sends 62 only to a thread that is blocked on a channel that is being closed."""
_SETS_OWNER = (8, 10, 15)
"""F_SETOWN, F_SETSIG and F_SETOWN_EX."""
_FEW_ALARMS = 10


def may_interrupt_work(arguments: tuple[int, ...], thread: int) -> bool:
    """Return whether `rt_sigaction` installs a handler that can interrupt a working program."""
    is_rare = signed(arguments[0]) in _FINAL | _ON_REQUEST
    return not is_rare and _lacks_restart(Caller(thread), arguments[1])


def _lacks_restart(caller: Caller, action: int) -> bool:
    is_handler = (caller.number(action) or 0) > _IGNORE
    return is_handler and not (caller.number(action + _FLAGS) or 0) & _RESTART


class SignalListener(Protocol):
    """See `Tenancy`."""

    def note_interruptible(self, clause: str) -> None: ...

    def refuse_guard(self, reason: str) -> bool: ...


class SignalWatch:
    """The watch over the programs of one node supervisor."""

    def __init__(self, tenancy: SignalListener, who: str, last: int) -> None:
        """`last` is the signal that the supervisor sends just before it kills."""
        self._tenancy, self._who, self._final = tenancy, who, _FINAL | _ON_REQUEST | {last}
        self._interrupting: set[int] = set()
        self._frequent = set(_REAL_TIME)
        self._alarms: dict[int, int] = {}
        """How often each thread that has installed a handler for timers has set one."""

    def allows(self, call: str, arguments: tuple[int, ...], thread: int) -> bool:
        """Observe one of `syscall_sets.SIGNALS`. Return False if the run is evicted."""
        try:
            self._observe(call, arguments, thread)
        except OSError, OverflowError:
            return True
        if not (found := self._interrupting & self._frequent):
            return True
        return self._tenancy.refuse_guard(f"{self._clause(min(found))}, and gets it often")

    def _observe(self, call: str, arguments: tuple[int, ...], thread: int) -> None:
        first, second, third, *_ = arguments
        caller = Caller(thread)
        if call == "rt_sigaction":
            if _lacks_restart(caller, second):
                self._add_handler(signed(first), thread)
        elif call == "fcntl":
            if signed(second) in _SETS_OWNER and not caller.blocks(signal.SIGIO):
                self._frequent.add(signal.SIGIO)
        elif setting := second if call == "setitimer" else third:
            if thread in self._alarms:
                self._alarms[thread] += 1
            # Both structs begin with the period.
            if any(caller.memory(setting, 16)) or self._alarms.get(thread, 0) > _FEW_ALARMS:
                self._frequent |= _OF_TIMERS

    def _add_handler(self, number: int, thread: int) -> None:
        if number in _OF_TIMERS:
            self._alarms.setdefault(thread, 0)
        if number not in self._final and number not in self._interrupting:
            self._interrupting.add(number)
            self._tenancy.note_interruptible(self._clause(number))

    def _clause(self, number: int) -> str:
        name = next((e.name for e in signal.Signals if e == number), f"signal {number}")
        return f"{self._who} handles {name} without SA_RESTART"
