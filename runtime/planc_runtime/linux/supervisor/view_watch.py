"""The part of a node supervisor that makes its program's view behave like a plain file system."""

import os
from collections.abc import Callable, Collection
from typing import NamedTuple

from planc_host.file_view.hindrances import Interruption
from planc_host.file_view.layout import Layout
from planc_host.file_view.repairs import Repairs
from planc_host.system_calls import namespaces
from planc_runtime.linux.confinement.interruptions import InterruptionWatch
from planc_runtime.linux.host_faults.injector import HostFaultInjector
from planc_runtime.linux.process import procfs
from planc_runtime.linux.sharing.signals import SignalWatch
from planc_runtime.linux.supervisor import coverage_flush
from planc_runtime.linux.supervisor.view_calls import ViewCalls, rules_for
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule


class WatchedView(NamedTuple):
    layout: Layout
    store: int
    groups: Collection[int]

    @property
    def rules(self) -> tuple[SyscallRule, ...]:
        return rules_for(self.layout) + syscall_sets.SIGNALS


class ViewWatch:
    """`send` gets the events `hindered` and `interruptible`."""

    def __init__(
        self,
        view: WatchedView,
        injector: HostFaultInjector,
        others: tuple[SyscallRule, ...],
        send: Callable[..., None],
    ) -> None:
        self._broker, self._others, self._send = injector.broker, others, send
        self._names = syscall_sets.numbers(view.rules)
        self._signals = SignalWatch(self, "a program", coverage_flush.SIGNAL)
        self._interruptions, self._reported = InterruptionWatch(), Interruption.NONE
        repairs = Repairs(*view, _processes, lambda text: send(event="hindered", text=text))
        ViewCalls(self._broker, repairs, injector.note_unsynced_arrival)
        if not view.layout.has_all_owners and os.geteuid():
            # The program has none of the capabilities of the user namespace.
            namespaces.use_capabilities(False)
        self._next, self._broker.gate = self._broker.gate, self._screen

    def _screen(self, call: Call) -> None:
        """Keep the handlers of faults from seeing calls that they have not asked for."""
        if self._interruptions.interrupted_program(call):
            self._report(Interruption.SEEN)
        name = self._names.get(call.number)
        if any(e.call == name and e.concerns(call.arguments) for e in syscall_sets.SIGNALS):
            self._signals.allows(str(name), call.arguments, call.thread)
        if name is None or any(e.call == name and e.concerns(call.arguments) for e in self._others):
            self._next(call)
        else:
            self._broker.respond(call)

    def note_interruptible(self, clause: str) -> None:
        """A handler without a source of frequent signals says too little."""

    def refuse_guard(self, reason: str) -> bool:
        self._report(Interruption.POSSIBLE)
        return True

    def _report(self, interruption: Interruption) -> None:
        if interruption > self._reported:
            self._reported = interruption
            self._send(event="interruptible", interruption=int(interruption))


def _processes() -> list[int]:
    """Return the programs of all nodes, or in a sandbox those of this one."""
    return [each.pid for each in procfs.descendants(os.getppid() or os.getpid())]
