"""What `planc init` knows about a stack, from running it or else from its files."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass, field

from planc.scaffold.request_templates import KEY, Place, Request
from planc_vocabulary.compose.stack import Stack

HEALTH = re.compile(
    r"(?i)(?<![a-z])(health(z|y|[_-]?check(er)?)?|live(z|ness)?|alive|readyz?|readiness|ping|up"
    r"|heartbeat|version|metrics|status|info|docs|redoc)/?$|[/.](health|actuator)[/.]"
)
NEEDS_LOGIN = (401, 403)
MAX_ENTRIES, MAX_WRITES, MAX_READS = 3, 4, 6
"""The limits that keep a plan short. Those of the operations are for each entry point."""


@dataclass(frozen=True)
class State:
    """The value of a field of a record."""

    place: Place
    value: object
    """None stands for any value."""


@dataclass(frozen=True)
class Completion(State):
    """The state by which a record shows that the work which its write has caused is done."""

    seconds: float
    """The time that the stack needs for each record."""
    was_pending: bool
    """Whether a record was seen without that state. Otherwise the write itself may set it."""


@dataclass
class Change:
    """An update or a deletion of a record, and the reads that must show it."""

    request: Request
    is_read_back: bool
    is_listed: bool
    state: State | None = None
    """What the record has, if the request sends no unique value or only marks it as deleted."""
    absent_status: int = 404
    moves_key: bool = False
    """Whether the response has a new id for the record, such as a slug of its new title."""


@dataclass
class Listing:
    """The list that has a row for each record of a write."""

    read: Request
    rows: Place
    field: Place
    """Where a row has `template`, with the number of its write."""
    template: str
    widest: Request | None = None
    """The read with the most rows. With `pages`, `KEY` stands for each of them."""
    pages: range | None = None
    is_whole: bool = False
    """Whether `widest` has all rows in one response."""
    shows_latest: bool = False
    """Whether `read` shows a new record however many there are."""
    has_room: bool = False
    """Whether it does so at least in a fresh stack."""

    @property
    def is_checked(self) -> bool:
        return self.shows_latest or self.has_room


@dataclass(frozen=True)
class Login:
    sign_up: Request | None
    """Creates the account. Without it, `request` has placeholders for the user's credentials."""
    request: Request
    token_place: Place | None
    """Where the response has the token. None if the session is a cookie."""
    scheme: str = "Bearer "
    """What precedes the token in the header `Authorization`."""
    seconds: float = 0.0


@dataclass
class Operation:
    """A request that the plan sends."""

    request: Request
    statuses: range = range(200, 300)
    """The statuses with which it must respond after a fault."""
    reaches: frozenset[str] = frozenset()
    """The services that received packets when it was sent."""
    has_rows: bool = False
    """Whether it lists something in a fresh stack. Some servers answer an error with `[]`."""
    key_place: Place | None = None
    """Where the response has the id of what it created."""
    key_template: str = ""
    """That id, if the request chooses it."""
    steps: list[Request] = field(default_factory=list)
    """The requests that then succeed for that id, in order."""
    read_back: Request | None = None
    """A request whose response contains `marker` once the write has taken effect."""
    marker: str = ""
    completion: Completion | None = None
    """What that response must also show, if the write causes work in the background."""
    stays_pending: bool = False
    """Whether its records seem to await work, which was never seen to end."""
    listing: Listing | None = None
    changes: list[Change] = field(default_factory=list)

    @property
    def is_keyed(self) -> bool:
        """Whether a record has a read of its own."""
        return self.read_back is not None and self.read_back.has(KEY)

    @property
    def has_update(self) -> bool:
        return any(not each.is_read and not each.is_removal for each in self.steps)

    def reads_of(self, change: Change) -> list[Request]:
        """Return the reads that must show a change."""
        reads = [self.read_back] if self.read_back and change.is_read_back else []
        if self.listing and self.listing.is_checked and change.is_listed:
            reads.append(self.listing.read)
        return reads

    @property
    def checked_changes(self) -> list[Change]:
        return [each for each in self.changes if self.reads_of(each)]

    @property
    def unchecked_steps(self) -> list[Request]:
        """The steps that only have to succeed."""
        checked = [self.read_back, *(each.request for each in self.checked_changes)]
        return [each for each in self.steps if each.label not in {e.label for e in checked if e}]

    @property
    def requests(self) -> list[Request]:
        reads = (self.read_back, self.listing.read if self.listing else None)
        return [self.request, *self.steps, *filter(None, reads)]


@dataclass
class Entry:
    """A port through which traffic enters the stack."""

    service: str
    port: int
    host: str = "localhost"
    """The Host header. Many servers accept only the name under which their port is published."""
    prefix: str = ""
    """The path below which a proxy that is left out would send requests here."""
    protocol: str = "http"
    source: str = ""
    """Where the operations come from, as a phrase."""
    operations: list[Operation] = field(default_factory=list)
    rejected: list[tuple[Request, int]] = field(default_factory=list)
    """The requests that did not succeed, each with its status, or 0 without a response."""
    omitted: list[str] = field(default_factory=list)
    """One phrase for each further operation that the plan does not send."""
    slowest: float = 0.0
    """The longest time that one of the operations took, in seconds."""
    login: Login | None = None
    doubts: list[str] = field(default_factory=list)
    """What a healthy service would probably have shown, and this one did not."""

    @property
    def requests(self) -> list[Request]:
        return [request for each in self.operations for request in each.requests]

    @property
    def exercised(self) -> set[str]:
        """The labels of the operations that the plan sends."""
        login = self.login
        account = [login.sign_up, login.request] if login and login.sign_up else []
        return {each.label for each in (*self.requests, *account)}

    @property
    def known(self) -> int:
        return len(self.exercised | {each.label for each, _ in self.rejected} | {*self.omitted})


@dataclass
class StackFacts:
    """Services have their names in the Compose file."""

    is_observed: bool = False
    entries: list[Entry] = field(default_factory=list)
    links: list[tuple[str, str]] = field(default_factory=list)
    """Pairs of a service and one that it connects to."""
    lasting: set[str] = field(default_factory=set)
    """The services to which another one keeps a connection open."""
    published: set[str] = field(default_factory=set)
    """The services that have a published port, even if the plan sends nothing to it."""
    jobs: list[str] = field(default_factory=list)
    """The services that exit by themselves, although no other service waits for that."""
    unsteady: list[str] = field(default_factory=list)
    """The services that exited with an error during the start, and were restarted."""
    start_seconds: dict[str, float] = field(default_factory=dict)
    """The time from the start of each service until the whole stack responded."""
    start_work: dict[str, float] = field(default_factory=dict)
    """The CPU time that each service had used by then, which a busy host does not stretch."""
    missing: dict[str, str] = field(default_factory=dict)
    """The capabilities for faults that the engine lacks, each with the reason."""
    doubts: list[str] = field(default_factory=list)
    """Like those of an entry point."""
    notes: list[str] = field(default_factory=list)

    @property
    def reached(self) -> set[str]:
        return {name for entry in self.entries for e in entry.operations for name in e.reaches}

    @property
    def workers(self) -> list[str]:
        """The services that connect to others, but that nothing connects to."""
        served = {server for _, server in self.links} | self.published
        return list(dict.fromkeys(client for client, _ in self.links if client not in served))


def long_running(stack: Stack, jobs: Collection[str] = ()) -> list[str]:
    """Return the services that stay up. `jobs` are those that exit although nothing awaits that."""
    return [
        name
        for name, each in stack.services.items()
        if each.replicas and not stack.is_job(name) and name not in jobs
    ]
