"""The interception of system calls that a scenario's faults need, on `local` and `docker`.

A program can notice it: a signal interrupts a call that waits for planc, even one that would never
fail with EINTR otherwise. Nothing is therefore intercepted without a fault that needs it, except
for what `linux.sharing` must see while scenarios run side by side.
"""

from typing import Any

from planc_vocabulary.fault_definition import Calls
from planc_vocabulary.faults import FREEZING, kinds_intercepting, kinds_of
from planc_vocabulary.io_steps import AT_STEP, SQL_STATEMENTS

FILES = kinds_intercepting(Calls.CHANGES) | {AT_STEP}
"""Faults that require all changes to a node's files to be intercepted."""
CLOCKS = kinds_of("clock")
SYNCS = FILES | kinds_intercepting(Calls.SYNCS)
_LIMITS = kinds_intercepting(Calls.REQUESTS)
"""Faults whose effect is a refused request for a resource."""
ANY = SYNCS | _LIMITS | {SQL_STATEMENTS}
_NEED_SIGNALS = CLOCKS | FREEZING | {"throttle_cpu", AT_STEP}
"""Faults that stop a process, as coverage does, or that hold a read, which a signal must end."""


def supported(faults: frozenset[str], capabilities: frozenset[str]) -> frozenset[str]:
    """Return those of `Settings.faults` for which a world can prepare its nodes."""
    return faults & (capabilities | {SQL_STATEMENTS} if AT_STEP in capabilities else capabilities)


def watched(faults: frozenset[str], *, coverage: bool) -> dict[str, Any]:
    """Return the settings of `HostFaultInjector.watch` that are the same for every node."""
    found = dict.fromkeys(faults & _LIMITS, True)
    if faults & SYNCS:
        found["syncs"] = True
    for name, calls in (("writable_opens", Calls.OPENS), ("file_reads", Calls.READS)):
        if faults & kinds_intercepting(calls):
            found[name] = True
    if faults & ANY and not (coverage or faults & _NEED_SIGNALS):
        found["defers_signals"] = True
    return found
