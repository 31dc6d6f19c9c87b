"""Record of the steps that ended without service, by which a plan can expect an outage."""

from collections.abc import Hashable
from dataclasses import dataclass, field

from planc_runtime.interfaces.reply_class import REFUSED, SERVED, ReplyClass
from planc_runtime.plan.location import SourceLocation

_OF_THE_REQUEST = (*range(400, 500), 501, "UNAUTHENTICATED", "UNIMPLEMENTED", "RESOURCE_EXHAUSTED")
"""The statuses that a healthy service gives to one request or one client."""


def is_refusal(found: ReplyClass, status: object) -> bool:
    """Return whether a healthy service may reply so to every request of some kind."""
    return found in REFUSED or status in _OF_THE_REQUEST


@dataclass(frozen=True, slots=True)
class StepEnding:
    location: SourceLocation
    invoked: float
    machine: str | None
    """The host of the node that got the request. None if that is unknown."""
    reply_class: ReplyClass
    status: object = None

    @property
    def shows_outage(self) -> bool:
        return not is_refusal(self.reply_class, self.status)


@dataclass(slots=True)
class FailedSteps:
    last: dict[Hashable, StepEnding] = field(default_factory=dict)
    """The last step of each kind, if it got no service."""

    def record(self, kind: Hashable, ending: StepEnding) -> None:
        if ending.reply_class in SERVED:
            self.last.pop(kind, None)
        else:
            self.last[kind] = ending
