"""Table of the rules that are part of a word's definition, and therefore are no excuses.

A reader who knows the word needs no further rule to predict the verdict. planc still notes each
pass that rests on one, so they have rows in `excuses` and `recovery_exemptions`.
"""

from typing import NamedTuple

from planc_vocabulary import excuses
from planc_vocabulary import recovery_exemptions as exemptions


class Definition(NamedTuple):
    word: str
    section: str
    """The section of the reference that states the rule."""


_DISK_FAULTS = "faults.md#faults-of-disks-and-resources"
_RECOVERY = Definition("recovery", "recovery.md#when-recovery-is-not-checked")

DEFINITIONS: dict[str, Definition] = {
    excuses.ABSENT_KEY.name: Definition("*served*", "http.md#absent-keys"),
    excuses.DECLINED_REQUEST.name: Definition("*served*", "operations.md#reply-classes"),
    excuses.UNTIMED_REQUEST.name: Definition("`latency`", "measures.md#measures-of-operations"),
    excuses.STRESS_ERRORS.name: Definition("the stress run", "passes.md#the-stress-run"),
    excuses.ALLOWED_STOPS.name: Definition("`allow stopped-flows`", "http.md#deadlines"),
    excuses.CATCH_UP.name: Definition("a final read", "passes.md#final-reads"),
    excuses.SESSION_EXPIRY.name: Definition("`per session`", "clients.md#lease-for"),
    excuses.SECOND_LOGIN.name: Definition("`auth call`", "http.md#rejected-sessions"),
    excuses.SUITE_AS_LOAD.name: Definition("a test command as a load", "clients.md#check-or-load"),
    excuses.FATAL_FAULT.name: Definition("a fault of resources", "services.md#when-a-node-exits"),
    excuses.LATE_WAIT.name: Definition("`wait until`", "passes.md#a-busy-host"),
    exemptions.NEVER_HEALED.name: Definition("`for good`", _RECOVERY.section),
    exemptions.DAMAGED_FILES.name: Definition("a fault that damages files", _DISK_FAULTS),
    exemptions.SYNC_IN_DOUBT.name: Definition("`fail fsync`", _DISK_FAULTS),
    exemptions.EXITED.name: Definition("`mortal`", "services.md#when-a-node-exits"),
    exemptions.ALLOWED.name: Definition("`allow outage`", "recovery.md#an-intended-outage"),
    exemptions.NO_LOAD.name: _RECOVERY,
    exemptions.NEVER_WORKED.name: Definition("recovery", "recovery.md#what-did-not-work-before"),
    exemptions.FAILS_WITHOUT_FAULT.name: Definition("recovery", "recovery.md#in-a-hunt"),
}
"""The definition for each name of a rule."""
