"""The ports through which traffic enters a stack, with what the survey has found at each."""

from dataclasses import dataclass, field

from planc.init.recording.exchanges import EntryPoint, Exchange
from planc.init.recording.survey.request_templates import ExampleRequest

NEEDS_LOGIN = (401, 403)
MAX_ENTRIES, MAX_WRITES, MAX_READS = 3, 4, 6
"""The limits that keep a plan short. Those of the operations are for each entry point."""


@dataclass
class SurveyedPort:
    service: str
    port: int
    host: str = "localhost"
    """The Host header. Many servers accept only the name under which their port is published."""
    prefix: str = ""
    """The path below which a proxy that is left out would send requests here."""
    protocol: str = "http"
    exchanges: list[Exchange] = field(default_factory=list)
    """One session without the failed attempts, as a person would have recorded it."""
    exercised: set[str] = field(default_factory=set)
    """The labels of the operations in that session, such as `GET /notes/{id}`."""
    rejected: list[tuple[ExampleRequest, int]] = field(default_factory=list)
    """The requests that did not succeed, each with its status, or 0 without a response."""
    omitted: list[str] = field(default_factory=list)
    """One phrase for each further operation that the session lacks."""
    doubts: list[str] = field(default_factory=list)
    """What a healthy service would probably have shown, and this one did not."""

    @property
    def entry_point(self) -> EntryPoint:
        return EntryPoint(self.service, self.port, self.host)

    @property
    def is_locked(self) -> bool:
        return any(status in NEEDS_LOGIN for _, status in self.rejected)

    @property
    def known(self) -> int:
        """The number of its operations that the survey knows of."""
        return len(self.exercised | {each.label for each, _ in self.rejected} | {*self.omitted})


@dataclass
class Guesses:
    """The result of the survey."""

    entries: list[SurveyedPort] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
