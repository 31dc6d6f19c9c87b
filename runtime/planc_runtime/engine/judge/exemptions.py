"""The rules by which a service need not work again. `recovery_exemptions` has their texts.

The check of the recovery asks here before it probes, so that it does not wait for what is exempt.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from planc_runtime.engine.record.recovery import (
    AllowedOutage,
    LaterRestart,
    ProbeReply,
    Situation,
    SuspectOperation,
    Untestable,
    Upstream,
    UpstreamFault,
)
from planc_vocabulary import recovery_exemptions as table
from planc_vocabulary.recovery_exemptions import Checked, Exemption
from planc_vocabulary.result_kinds import Excused

_OF_FINDINGS = {
    "fails without a fault": table.NEVER_WORKED,
    "lacks a session": table.NO_SESSION,
    "results expire": table.RESULTS_EXPIRE,
    "tests fail": table.FAILS_WITHOUT_FAULT,
    "avoided follower": table.FOLLOWER,
    "no load": table.NO_LOAD,
}


@dataclass(frozen=True, slots=True)
class Excuse:
    """An exemption with its cause in one run."""

    exemption: Exemption
    line: str = ""
    node: str = ""

    def used_for(self, subject: str) -> Excused:
        reason = self.exemption.reason.format(line=self.line, node=self.node)
        return Excused(self.exemption.name, 1, f"recovery of {subject} was not checked: {reason}")


def exemption(situation: Situation) -> Excuse | None:
    """Return why a situation need not end in a recovery."""
    match situation:
        case Upstream():
            return _first(_of_upstream(situation), situation.checked)
        case AllowedOutage(line=line):
            return _first([Excuse(table.ALLOWED, line)] if line else [], situation.checked)
        case SuspectOperation():
            return _of_operation(situation)
        case ProbeReply():
            return _of_reply(situation)
        case LaterRestart(restart=line, nodes=nodes):
            is_suspect = situation.is_overdue or situation.was_cure
            return None if is_suspect else Excuse(table.RESTARTED, line, nodes)
        case Untestable():
            # A stored run can have a finding that only an earlier release has exempted.
            row = _OF_FINDINGS.get(situation.finding)
            return Excuse(row, situation.line, situation.names) if row else None


def excuse_for_stress_run(situation: Situation, subject: str) -> Excused | None:
    """Return the excuse of a declared run that also covers the same outage in its stress run.

    A stress run may send an operation only after the first fault.
    """
    found = exemption(situation)
    is_new = found is not None and found.exemption is table.NEVER_WORKED
    return found.used_for(subject) if found and is_new else None


def _first(excuses: Iterable[Excuse], checked: Checked) -> Excuse | None:
    return next((each for each in excuses if checked in each.exemption.covers), None)


def _caused(row: Exemption, faults: Iterable[UpstreamFault]) -> Iterator[Excuse]:
    return (Excuse(row, each.line, each.nodes) for each in faults if each.kind in row.faults)


def _of_upstream(upstream: Upstream) -> Iterator[Excuse]:
    faults = upstream.faults
    yield from _caused(table.DAMAGED_FILES, faults)
    yield from _caused(table.NEVER_HEALED, (each for each in faults if each.is_unhealed))
    yield from _caused(table.SYNC_IN_DOUBT, (each for each in faults if each.is_unsynced))
    yield from (Excuse(table.EXITED, node=each) for each in upstream.exited)


def _of_operation(operation: SuspectOperation) -> Excuse | None:
    if operation.has_always_failed:
        return Excuse(table.NEVER_WORKED)
    if operation.finds_nothing:
        return Excuse(table.FINDS_NOTHING)
    if operation.deposed:
        return Excuse(table.FOLLOWER, node=operation.deposed)
    if not operation.others_work or operation.is_read_only:
        return None
    # Errors that were usual before the faults may be this service's way to refuse.
    if operation.depends_on_state and (operation.may_block or operation.had_errors):
        return Excuse(table.DEPENDS_ON_STATE)
    return None


def _of_reply(reply: ProbeReply) -> Excuse | None:
    if reply.is_untried and reply.is_refusal and not reply.may_lack_session:
        return Excuse(table.NEVER_WORKED)
    if reply.is_due_to_state:
        return Excuse(table.DEPENDS_ON_STATE)
    if reply.deposed:
        return Excuse(table.FOLLOWER, node=reply.deposed)
    if reply.is_usual:
        return Excuse(table.USED_UP)
    if reply.upstream is not None:
        # A node can exit while it is probed.
        return exemption(reply.upstream)
    if reply.is_refusal and reply.depends_on_state:
        return Excuse(table.DEPENDS_ON_STATE)
    return Excuse(table.THROTTLED) if reply.is_throttled else None
