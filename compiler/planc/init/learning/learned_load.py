"""A learned load: the writes that a load can repeat, and the reads and rows that show each one."""

import itertools
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from urllib.parse import unquote

from planc.init.binding.acknowledgements import Acknowledgement, State
from planc.init.binding.steps import BoundRequests, Step
from planc.init.learning.stores.footprints import Footprint
from planc.init.recording.survey.request_templates import Place


class Obstacle(StrEnum):
    """Why a load does without a write that the application has not refused."""

    DISRUPTIVE = "it may end the session or empty the database"
    CHANGES_ACCOUNT = "it may change the account"
    UNTRACEABLE = "it takes no unique text, and names no recorded record"
    TOO_MANY = "one recording adds only so much; record it by itself"
    SECOND_LOGIN = "a load logs in at only one port"
    NEEDS_SET_UP = "it needs the response to a sign-up, which comes only once"
    TWINS = "it needs two records of one kind"
    LINK = "it is a link that may change data"
    NO_EFFECT = "no table and no recorded read shows its effect to another client"


@dataclass(frozen=True)
class ReadBack:
    """A read that shows the effect of each replay of a write."""

    step: Step
    number_of: int | None
    """The step whose number the response contains. The status of a job has none."""
    states: tuple[State, ...] = ()
    """What else it shows."""
    is_removed: bool = False
    """Whether the write makes it stop showing that."""
    absent_status: int = 404
    is_late: bool = False
    """Whether the states were seen to come after the response, as the result of a job does."""
    values: frozenset[str] = frozenset()
    """The values in its response for the first replay, which show the table that it reads."""


@dataclass(frozen=True)
class Pages:
    """The field of a query that selects a page, and its values for the first pages."""

    name: str
    values: range


@dataclass(frozen=True)
class Listing:
    """A read without a key that lists the records of a write."""

    step: Step
    number_of: int
    query: str = ""
    """What makes it return more rows."""
    column: Place | None = None
    """Where the JSON has the rows' texts, without the index. It is None for other lists."""
    row: str = ""
    """The text of one row, with `NUMBER`."""
    is_whole: bool = False
    shows_latest: bool = False
    """Whether it shows a new record without `query`, however many there are."""
    is_removed: bool = False
    has_room: bool = False
    """Whether it does so at least on a fresh system."""
    pages: Pages | None = None

    @property
    def is_probed(self) -> bool:
        return self.shows_latest or self.has_room


@dataclass(eq=False)
class Write:
    step: Step
    acknowledgement: Acknowledgement
    footprint: Footprint = field(default_factory=Footprint)
    reads: list[ReadBack] = field(default_factory=list)
    listing: Listing | None = None
    reaches: frozenset[str] = frozenset()
    """The services that received packets when it was sent."""
    failed: dict[str, str] = field(default_factory=dict)
    """The claims of the checks that failed without faults, each with what was measured."""

    @property
    def is_checked(self) -> bool:
        is_listed = self.listing and self.listing.is_whole
        return bool(self.footprint.marks or self.reads or is_listed)

    @property
    def is_late(self) -> bool:
        return any(e.is_late for e in self.footprint.marks) or any(e.is_late for e in self.reads)

    def withhold(self, is_private: Callable[[str], bool]) -> None:
        """Stop expecting private values in responses, such as a key in the path of a redirect."""
        answer = self.acknowledgement
        if is_private(unquote(answer.location)):
            parts = answer.location.split("/")
            start = itertools.takewhile(lambda each: not is_private(unquote(each)), parts)
            self.acknowledgement = Acknowledgement(answer.redirect, "/".join([*start, ""]))
        elif is_private(answer.phrase):
            self.acknowledgement = replace(answer, phrase="")
        else:
            self.acknowledgement = replace(answer, signs=_public(answer.signs, is_private))
        if self.listing and is_private(self.listing.row):
            self.listing = replace(self.listing, column=None, row="")
        for at, read in enumerate(self.reads):
            self.reads[at] = replace(read, states=_public(read.states, is_private))


def _public(states: Sequence[State], is_private: Callable[[str], bool]) -> tuple[State, ...]:
    return tuple(State(e.place, None) if is_private(str(e.value)) else e for e in states)


@dataclass
class LearnedLoad:
    """The result for the requests of one session."""

    bound: BoundRequests = field(default_factory=BoundRequests)
    writes: list[Write] = field(default_factory=list)
    """Those whose effect can be checked."""
    reads: dict[int, frozenset[str]] = field(default_factory=dict)
    """The reads that need no write, each with the services that it reaches."""
    filled: set[int] = field(default_factory=set)
    """Those that list something before any write. Some servers answer an error with `[]`."""
    left_out: list[tuple[str, str]] = field(default_factory=list)
    """The label of each other write, with the reason."""
    doubts: list[str] = field(default_factory=list)
    """What a healthy application would probably have shown, and this one did not."""
    has_cookies: bool = False
    slowest: float = 0.0
    """The longest time that a write took, in seconds."""
    job_seconds: float = 0.0

    @property
    def checked_steps(self) -> list[int]:
        """The writes, and the reads that show them."""
        reads = (read for each in self.writes for read in (*each.reads, each.listing) if read)
        return [*(each.step.index for each in self.writes), *(each.step.index for each in reads)]
