"""A request and the start of its response, as a failure quotes them."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from enum import StrEnum

from planc_runtime.errors import Inconclusive, PlancError, StepFailed

EXAMPLES = 2
"""The number of examples that a failure prints."""


class Origin(StrEnum):
    """Who has sent a request."""

    LOAD = "load"
    SUBSCRIBER = "subscriber"
    PLANC = "planc"
    """A final read, a probe, or another request that the plan does not have."""


@dataclass(frozen=True, slots=True)
class Exchange:
    """It explains a verdict, and never decides one."""

    request: str
    response: str
    node: str = ""
    count: int = 1
    """The number of responses of this kind. The request and the node are those of the first."""
    first: float | None = None
    """The time of the first response. It is None for a step."""
    last: float | None = None
    is_routine: bool = False
    """True if no response arrived, or if a healthy application says no in this way."""
    output: str = field(default="", compare=False)
    """What a command wrote, if `response` has only a part of it."""
    origin: Origin | None = None
    """It is None for a step."""


Quote = Callable[[], Exchange]
"""Formats an exchange on demand, because few are ever shown."""


def examples_of(quotes: Iterable[Quote]) -> list[Exchange]:
    return list(dict.fromkeys(quote() for quote in quotes))[:EXAMPLES]


class QuotingError(PlancError):
    """An error with the exchanges that show why it was raised."""

    def __init__(self, message: str, *quotes: Quote, help: str = "") -> None:
        super().__init__(message, help=help)
        self.quotes = quotes
        self.role_readings: list[str] = []
        """For a condition on roles, the `role` lines and what they have read from each node."""


class RequestFailed(QuotingError, StepFailed):
    """A step failed because of a response, or for lack of one."""


class NeverWorked(QuotingError, Inconclusive):
    """An operation of a load has only failed, although no fault has been injected."""

    def __init__(self, message: str, *quotes: Quote, help: str = "", summary: str = "") -> None:
        super().__init__(message, *quotes, help=help)
        self.summary = summary
        """What the plan's other scenarios say about it."""


def examples_in(error: BaseException | None) -> list[Exchange]:
    return examples_of(error.quotes) if isinstance(error, QuotingError) else []
