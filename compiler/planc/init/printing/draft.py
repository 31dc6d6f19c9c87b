"""The parts of a generated plan other than its scenarios, as plan text."""

import itertools
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any

from planc.init.learning.learned_load import LearnedLoad, Write
from planc.init.recording.exchanges import REDIRECTS, EntryPoint
from planc.init.starting.stack_names import StackNames
from planc.syntax import nodes as n
from planc.syntax.printer import literal, printed
from planc.syntax.printer.generated_nodes import GENERATED
from planc.syntax.printer.generated_nodes import name as name_node


def free_name(proposal: str, qualifiers: Sequence[str], is_free: Callable[[str], bool]) -> str:
    """Return a proposal, or else a variant that says how it differs. A number says nothing."""
    endings = itertools.chain(qualifiers, ["again", "once_more"], itertools.count(4))
    return next(filter(is_free, itertools.chain([proposal], (f"{proposal}_{e}" for e in endings))))


@dataclass
class Client:
    """Operations under distinct names."""

    name: str
    protocol: str
    """What follows `over`."""
    group: str
    settings: list[str] = field(default_factory=list)
    texts: dict[str, str] = field(default_factory=dict)
    """The text of each operation after its name, by name."""

    @classmethod
    def at(
        cls, entry_point: EntryPoint, name: str, names: StackNames, *, is_grpc: bool = False
    ) -> Client:
        protocol = f"{'grpc' if is_grpc else 'http'} on port {entry_point.port}"
        settings = [] if is_grpc else [f"header Host {literal(entry_point.host)}"]
        return cls(names.unique(name), protocol, names.group(entry_point.service), settings)

    def accept_redirects(self, statuses: set[int]) -> None:
        if redirects := sorted(statuses & REDIRECTS):
            self.settings.append(f"ok on {', '.join(map(str, redirects))}")

    def declare(self, proposal: str, text: str, qualifiers: Sequence[str] = ()) -> str:
        """Return the name that the operation got."""
        name = free_name(proposal, qualifiers, lambda each: self.texts.get(each, text) == text)
        self.texts[name] = text
        return name

    def request(
        self,
        proposal: str,
        parameters: Sequence[str],
        action: n.Action,
        qualifiers: Sequence[str] = (),
        **clauses: Any,
    ) -> str:
        """Declare a request. A parameter may have a role, as in `other n`.

        `clauses` are fields of the operation's node, such as `returns`.
        """
        words = [each.rpartition(" ") for each in parameters]
        names = tuple(name_node(each) for _, _, each in words)
        roles = tuple(name_node(role) if role else None for role, _, _ in words)
        node = n.Operation(GENERATED, name_node(proposal), names, action, roles, **clauses)
        return self.declare(proposal, printed(node).removeprefix(proposal), qualifiers)

    def flow(
        self, name: str, numbers: Sequence[str], steps: Sequence[str], returns: str = ""
    ) -> str:
        parameters = ", ".join(f"other {each}" for each in numbers)
        end = f"}} returns {returns}" if returns else "}"
        return self.declare(name, "\n".join([f"({parameters}) flow {{", *steps, end]))

    def call(self, name: str, *arguments: str) -> str:
        return f"call {self.name}.{name}({', '.join(arguments)}) on {self.group}"

    def lines(self) -> Iterator[str]:
        yield f"client {self.name} over {self.protocol} {{"
        yield from (f"  {each}" for each in self.settings)
        yield from (f"  {name}{text}" for name, text in self.texts.items() if "\n" not in text)
        if flows := [f"  {name}{text}" for name, text in self.texts.items() if "\n" in text]:
            yield from ("", *flows)
        yield from ("}", "")


@dataclass(frozen=True)
class Workload:
    name: str
    client: Client
    weights: Mapping[str, int]
    clients: int
    think: float

    def lines(self) -> Iterator[str]:
        total = sum(self.weights.values())
        shares = {name: 100 * each // total for name, each in self.weights.items()}
        shares[next(iter(shares))] += 100 - sum(shares.values())
        yield f"workload {self.name} on {self.client.group} {{"
        # Without indentation, `client` would begin the next declaration.
        yield from (f"  client {self.client.name}", f"clients {self.clients}")
        yield f"think {100 * round(10 * self.think)}ms"
        yield from (f"mix {', '.join(f'{name} {each}%' for name, each in shares.items())}", "}", "")


@dataclass(frozen=True)
class Probe:
    """A call that must succeed after each incident."""

    text: str
    learned_load: LearnedLoad | None = None
    step: int = 0

    def __str__(self) -> str:
        return self.text


class Moment(Enum):
    START = auto()
    """One at a time before the load, while a list has room and no other write refreshes it."""
    RECOVERY = auto()
    WAIT = auto()
    """Before the final checks, which then need not wait for jobs."""
    END = auto()


@dataclass(frozen=True)
class Check:
    text: str
    """A condition to await at the start or after an incident, and otherwise a statement."""
    learned_load: LearnedLoad
    write: Write
    claim: str
    """What it says about the write, as a phrase that identifies it among the write's checks."""
    moment: Moment = Moment.END

    @property
    def failure(self) -> str:
        """What it measured without any fault, if it failed there."""
        return self.write.failed.get(self.claim, "")

    def __str__(self) -> str:
        return self.text


Line = str | Probe | Check
"""A line of a plan. A probe or a check keeps its type, so that a result leads back to it."""


@dataclass(frozen=True)
class ListedWrite:
    """A creation and its list, as calls that take the number `n`."""

    write: str
    count: str
    """It returns how often the list has the record."""
    services: frozenset[str]
    """Those that the list reaches, except the ones with the write's footprint."""


@dataclass
class Draft:
    uses: list[str] = field(default_factory=list)
    clients: list[Client] = field(default_factory=list)
    workloads: list[Workload] = field(default_factory=list)
    set_up: list[str] = field(default_factory=list)
    probes: list[Probe] = field(default_factory=list)
    listed: list[ListedWrite] = field(default_factory=list)
    checks: list[Check] = field(default_factory=list)
    variables: dict[str, str] = field(default_factory=dict)
    """The variables of the environment that it needs, each with its recorded value."""
