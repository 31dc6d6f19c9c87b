"""A fault that lasts as long as a `with` block of a user's test.

The test proves something only if it sends a request while the fault is active, which is tracked
here.
"""

import asyncio
from collections.abc import Collection
from dataclasses import dataclass, field

from planc_runtime.errors import CannotRun
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.remote.tunnel import Contact
from planc_vocabulary.faults import FAULTS

OUTAGE = 1.0
"""Seconds from the block's first request until a restarted node starts. A client that retries until
the node is back would otherwise never leave the block."""


@dataclass
class FaultBlock:
    text: str
    faults: ActiveFaults
    actions: Collection[object]
    """The fault actions of its statement."""
    connections: Collection[int] = ()
    """The test's connections to the targets, when the injection began. One that is gone at the end
    may have shown the fault to the test."""
    contact: Contact = Contact.NONE
    """The best evidence that the test has used the cluster while the fault was active."""
    was_late: bool = False
    """Whether the test has used the cluster after the fault had ended."""
    _has_begun: asyncio.Event = field(default_factory=asyncio.Event)
    _restart: asyncio.Task[None] | None = None

    def require_lasting(self) -> None:
        """Raise CannotRun if the fault is over before the block begins."""
        if not self.actions:
            raise CannotRun("the statement injects no fault", help="pass it to `run` instead")
        if (ended := self._first_ended()) is None:
            return
        advice = "pass it to `run` if the test checks only what comes after it"
        if isinstance(ended.statement, Fault) and ended.statement.seconds is not None:
            advice = "leave out the duration, because the fault lasts as long as the block"
        elif FAULTS[ended.kind].category == "node":
            advice += "; for requests during an outage, write `restart NODE` or `crash NODE` alone"
        raise CannotRun(f"`{ended.record.name}` ended before the block began", help=advice)

    def restart_later(self) -> None:
        """End the fault soon after the block's first request."""
        self._restart = asyncio.create_task(self._heal_after_outage())

    def touch(self, contact: Contact) -> None:
        """Record that the test uses the cluster now."""
        self._has_begun.set()
        if contact > self.contact:
            if self._first_ended() is None:
                self.contact = contact
            else:
                self.was_late |= contact is Contact.CERTAIN

    async def close(self) -> None:
        """Leave the healing to the caller. Raises the PlancError of a restart that has failed."""
        if self._restart is not None:
            self._restart.cancel()
            await asyncio.wait([self._restart])  # A start that has begun is not interrupted.
            if not self._restart.cancelled():
                self._restart.result()

    @property
    def hosts(self) -> set[str]:
        return {node.machine for each in self._own() for node in each.nodes}

    @property
    def is_restart(self) -> bool:
        return self._restart is not None

    def problem(self) -> str | None:
        """Return why the test cannot pass, if it certainly sent no request during the fault."""
        # A fault that was not applied has a problem of its own.
        is_applied = any(each.record.hold is InjectionStatus.INSTALLED for each in self._own())
        if self.contact is not Contact.NONE or not is_applied:
            return None
        if self.was_late:
            return (
                f"`{self.text}` ended before the block sent its first request\n"
                "help: send the requests before the statement that ends the fault"
            )
        afterwards = "" if self.is_restart else ', and then `run("heal")`'
        return (
            f"the test sent nothing to the cluster during `{self.text}`\n"
            "help: send the requests inside the block; to check only what comes after the fault, "
            f"pass it to `run`{afterwards}"
        )

    def warning(self) -> str | None:
        """Return the doubt about a block whose requests the fault may not have affected."""
        if self.contact is Contact.POSSIBLE:
            return (
                f"planc saw no request during `{self.text}`, so the test may not have met it; "
                "send a request from Python inside the block, or check the outage with `run`"
            )
        cuts = (e for e in self._own() if not FAULTS[e.kind].lasts and _leaves_damage(e))
        if self.contact and any(FAULTS[each.kind].category == "link" for each in cuts):
            return (
                f"`{self.text}` cut only the connections that were open before the block; "
                "pass it to `run` to say so, or cut them `mid reply` to interrupt requests"
            )
        return None

    async def _heal_after_outage(self) -> None:
        await self._has_begun.wait()
        await asyncio.sleep(OUTAGE)
        await self.faults.heal_where(self._own().__contains__)

    def _own(self) -> list[ActiveFault]:
        return [each for each in self.faults.all if any(each.statement is e for e in self.actions)]

    def _first_ended(self) -> ActiveFault | None:
        """Return the first fault of an action whose faults all have no more effect."""
        applied = [each for each in self._own() if each.record.hold is not InjectionStatus.SKIPPED]
        for action in self.actions:
            if isinstance(action, Fault) and action.trigger is not None:
                continue  # It is injected at an I/O step, which shows that the node was in use.
            faults = [each for each in applied if each.statement is action]
            if faults and not any(map(_has_effect, faults)):
                return faults[0]
        return None


def _has_effect(fault: ActiveFault) -> bool:
    return fault.record.end is None or _leaves_damage(fault)


def _leaves_damage(fault: ActiveFault) -> bool:
    """Return whether a fault takes only an instant, but leaves broken files or connections."""
    definition = FAULTS[fault.kind]
    return not definition.lasts and definition.category in ("disk", "link")
