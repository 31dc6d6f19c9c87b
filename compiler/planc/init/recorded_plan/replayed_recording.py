"""A recording, with what its replays have shown about each request."""

import re
from dataclasses import dataclass, field
from enum import Enum, auto

from planc.init.binding.offers import Page
from planc.init.binding.steps import (
    BoundRequests,
    Credential,
    Given,
    MadeUp,
    Slot,
    Step,
    Unique,
)
from planc.init.recorded_plan.running_stack import Effect, Stores


class Purpose(Enum):
    READ = auto()
    WRITE = auto()
    SESSION_WRITE = auto()
    """It changes only a table of sessions, as one step of a checkout may."""
    LOGIN = auto()
    """It opens or closes a session."""


@dataclass(eq=False)
class ReplayedRequest:
    step: Step
    user: int | None
    """The number of its cookie jar, or None if its client ignores cookies."""
    purpose: Purpose
    leads_back: bool = False
    """Whether it was redirected to its `Referer`, which a plan does not send."""
    refusal: str = ""
    """Why it does not replay."""
    page: Page | None = None
    """The response to its last accepted replay."""
    effect: Effect = frozenset()
    bookkeeping: frozenset[str] | None = None
    """The tables in which a read only counts or logs. It is None if a repetition was refused."""
    must_wait: bool = False
    """Whether it needs the late work of an earlier write."""
    slow_jobs: dict[str, int] = field(default_factory=dict)
    """The seconds within which its job changes each table, if a plan has to declare them."""
    own_pages: list[int] = field(default_factory=list)
    """The reads that go with each attempt, because their tokens work only once."""
    bound_path: list[str | Slot] = field(default_factory=list)
    """The path before its constants were spelled out. A load varies some of them."""
    is_form: bool = False
    """Whether it submits a form, whose page is among `own_pages`."""
    button: str = ""
    """The label of the button that has submitted that form."""
    is_listed: bool = True
    """Whether it has a line of its own. Otherwise it is part of a form, or is not sent."""
    proven_ids: set[Slot] = field(default_factory=set)
    """The ids whose origin a replay has distinguished from the other records with that id."""

    @property
    def guessed_ids(self) -> dict[Slot, Given]:
        """The ids that it takes from a response only because the numbers were equal."""
        origins = {slot: slot.origin for slot in self.step.slots if slot not in self.proven_ids}
        return {slot: e for slot, e in origins.items() if isinstance(e, Given) and e.is_guess}


@dataclass
class ReplayedRecording:
    bound: BoundRequests
    requests: list[ReplayedRequest]
    notes: list[str]
    stores: Stores = field(default_factory=Stores)
    templates: dict[Given, Given] = field(default_factory=dict)
    """For each pattern with a made-up text, the one with the number of a load in its place."""

    varied: dict[Slot, Unique] = field(default_factory=dict)
    """The made-up texts to which its plan adds a unique number."""
    actions: ReplayedRecording | None = None
    """A copy with one listed request for each action of a user, unless that is no different."""

    @property
    def writes(self) -> list[ReplayedRequest]:
        return [request for request in self.requests if request.purpose is not Purpose.READ]

    @property
    def has_write(self) -> bool:
        """Whether a request does more than read or log in. A `GET` may change a record too."""
        changed = {e.table for r in self.requests if r.purpose is Purpose.READ for e in r.effect}
        is_declared = any(each.purpose is not Purpose.LOGIN for each in self.writes)
        return is_declared or bool(changed.difference(self.stores.session_tables))

    @property
    def refused_writes(self) -> list[ReplayedRequest]:
        return [request for request in self.writes if request.refusal]

    @property
    def secrets(self) -> dict[str, str]:
        """The recorded secrets by their variables, including those that no request needs."""
        return {secret.variable: secret.recorded for secret in self.bound.credentials}

    @property
    def private_words(self) -> set[str]:
        """The words of the values that a plan must not have, except those of its routes."""
        slots = (e for e in self.bound.slots if isinstance(e.origin, MadeUp | Credential))
        parts = (part for step in self.bound.steps for part in step.path if isinstance(part, str))
        return {*words_of(slot.recorded) for slot in slots}.difference(parts)

    def request_at(self, index: int) -> ReplayedRequest:
        return next(request for request in self.requests if request.step.index == index)


def words_of(value: object) -> set[str]:
    return set(re.findall(r"[^\W_]+", str(value).lower()))
