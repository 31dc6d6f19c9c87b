"""Top-level classes of the compiler's semantic model: plans, libraries and scenarios."""

import re
from functools import lru_cache

from planc.model.base import Item, Part
from planc.model.declarations import AnyDeclaration, Cluster, Mock
from planc.model.expressions import Expression
from planc.model.statements import Statement
from planc_vocabulary.allowances import OF_REQUESTS, Allowance


class StoredRow(Part):
    """The origin of a row of `cases from`."""

    place: str
    """The file and the line: "plans/orders.csv:3"."""
    json: str
    """Its values by column."""


class RowDetails(Item):
    """What a row of a table has besides its values."""

    tags: tuple[str, ...] = ()
    xfail: str = ""
    stored: StoredRow | None = None


class Cases(Item):
    columns: tuple[str, ...]
    rows: tuple[tuple[Expression, ...], ...]
    details: tuple[RowDetails, ...] = ()
    """One for each row."""
    file: str = ""
    """The file of `cases from`, relative to the project root."""


class Loop(Item):
    """`for size in [3, 5, 7]` after a scenario's title: one test for each value."""

    name: str
    values: Expression


WORKER_NOT_STARTED = "worker-not-started"
"""The name of a warning of the compiler, which an `allow` in a scenario accepts."""
IDLE_FAULTS = "idle-faults"
"""The name after `allow` that concerns the verdict, and is not a lint rule."""
OF_SCENARIOS = (IDLE_FAULTS, WORKER_NOT_STARTED, *OF_REQUESTS)
"""What an `allow` accepts only in a scenario, besides the lint rules."""
ACCEPTED_CHANGE = re.compile(r"change(?:-[0-9a-f]{10})+")
"""The rule of an `allow` that accepts changes of `planc diff`, with one digest for each."""
"""The names after `allow` with which `planc diff` accepts one change."""


class Suppression(Item):
    """`allow RULE "reason"`, which accepts a lint finding or a result."""

    rule: str
    reason: str
    operation: str | None = None
    workload: str | None = None

    @property
    def allowance(self) -> Allowance:
        return Allowance(self.rule, self.operation, self.workload)


class TitledPart(Item):
    """The title of those statements of a scenario that are in its span. See `titled_parts`."""

    title: str


class Scenario(Item):
    title: Expression
    """A string, or a template over the columns and loops."""
    name: str
    """The title as written, including braces. It is unique within the plan."""
    configuration: str = ""
    """The values of the plan's parameters, such as "tls = true". The title ends with them."""
    loops: tuple[Loop, ...] = ()
    cases: Cases | None = None
    covers: tuple[str, ...] = ()
    catches: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()
    severity: str | None = None
    timeout: float | None = None
    seed: int | None = None
    simulator: int | None = None
    stress: bool | None = None
    only_on: tuple[str, ...] = ()
    skip_on: tuple[tuple[str, str], ...] = ()
    """Backend and reason."""
    xfail: str = ""
    """The known bug because of which it is expected to fail."""
    mortal: bool = False
    """Whether its nodes may exit without a fault."""
    allows: tuple[Suppression, ...] = ()
    clusters: tuple[str, ...] = ()
    """Keys of the file-level clusters that it uses, in order of first use."""
    mocks: tuple[str, ...] = ()
    own_clusters: tuple[Cluster, ...] = ()
    own_mocks: tuple[Mock, ...] = ()
    """The mocks that it declares. They are also among `mocks` and the plan's declarations."""
    capabilities: tuple[str, ...] = ()
    """The capabilities that a backend must have, sorted."""
    unpacked_lets: tuple[str, ...] = ()
    """Keys of the file-level `let a, b` whose number of items only a run can check."""
    parts: tuple[TitledPart, ...] = ()
    body: tuple[Statement, ...]

    @property
    def allows_idle_faults(self) -> bool:
        """Whether it can pass although a fault was applied without having an effect."""
        return any(each.rule == IDLE_FAULTS for each in self.allows)

    @property
    def allows_of_requests(self) -> list[Suppression]:
        """The lines that accept an outage or stopped flows."""
        return [each for each in self.allows if each.rule in OF_REQUESTS]


class Library(Part):
    """One .plan file that begins with `library`."""

    path: str
    """Relative to the project root, with forward slashes."""
    title: str
    uses: tuple[str, ...] = ()
    """The sorted paths of all other files that it depends on."""
    declarations: tuple[AnyDeclaration, ...]
    """Its own declarations and those that they need from libraries, in dependency order."""


class Plan(Part):
    """One .plan file that begins with `plan`, with the library declarations that it uses."""

    path: str
    """Relative to the project root, with forward slashes."""
    line: int
    title: str
    owner: str = ""
    tags: tuple[str, ...] = ()
    severity: str = "medium"
    about: str = ""
    seed: int | None = None
    simulator: int | None = None
    stress: bool | None = None
    allows: tuple[Suppression, ...] = ()
    uses: tuple[str, ...] = ()
    """The sorted paths of all other files that the plan depends on."""
    superseded: tuple[str, ...] = ()
    """The keys of the clusters among its declarations that an extension replaces."""
    configurations: tuple[tuple[tuple[str, str], ...], ...] = ()
    """The name and the text of each parameter of each configuration, if it has a `for`."""
    compose_files: tuple[str, ...] = ()
    """The sorted paths of the Compose files that it reads."""
    declarations: tuple[AnyDeclaration, ...]
    """Its own declarations and those that it uses from libraries, in dependency order."""
    scenarios: tuple[Scenario, ...]

    def stress_of(self, scenario: Scenario) -> bool | None:
        """Return the `stress` setting that applies. None leaves it to the backend."""
        return self.stress if scenario.stress is None else scenario.stress

    def declaration(self, key: str) -> AnyDeclaration:
        """Return the declaration with this key, which must exist."""
        return _by_key(id(self), self)[key]

    def find(self, key: str) -> AnyDeclaration | None:
        """Return the file-level declaration with this key, or None."""
        return _by_key(id(self), self).get(key)


@lru_cache(maxsize=4)
def _by_key(identity: int, plan: Plan) -> dict[str, AnyDeclaration]:
    """The identity keeps the cache from comparing two whole plans at each lookup."""
    return {each.key: each for each in plan.declarations}
