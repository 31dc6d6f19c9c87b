"""Record of the steps that ended without service, by which a plan can expect an outage."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass, field

from planc_runtime.interfaces.reply_class import REFUSED, SERVED, ReplyClass
from planc_runtime.plan.location import SourceLocation

_OF_THE_REQUEST = (*range(400, 500), 501, "UNAUTHENTICATED", "UNIMPLEMENTED", "RESOURCE_EXHAUSTED")
"""The statuses that a healthy service gives to one request or one client."""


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
        return self.reply_class not in REFUSED and self.status not in _OF_THE_REQUEST


@dataclass(slots=True)
class FailedSteps:
    last: dict[Hashable, StepEnding] = field(default_factory=dict)
    """The last step of each kind, if it got no service."""

    def record(self, kind: Hashable, ending: StepEnding) -> None:
        if ending.reply_class in SERVED:
            self.last.pop(kind, None)
        else:
            self.last[kind] = ending
