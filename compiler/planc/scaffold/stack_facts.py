"""What `planc init` knows about a stack, from running it or else from its files."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass, field

from planc.scaffold.request_templates import Place, Request
from planc_vocabulary.compose.stack import Stack

HEALTH = re.compile(r"(?i)health|live|ready|ping|version|metrics")
NEEDS_LOGIN = (401, 403)
MAX_ENTRIES, MAX_WRITES, MAX_READS = 3, 4, 6
"""The limits that keep a plan short. Those of the operations are for each entry point."""


@dataclass(frozen=True)
class Completion:
    """The field by which a record shows that the work which its write has caused is done."""

    place: Place
    value: object
    """None stands for any value."""
    seconds: float
    """The time that the stack needs for each record."""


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

    @property
    def requests(self) -> list[Request]:
        return [request for each in self.operations for request in (each.request, *each.steps)]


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
