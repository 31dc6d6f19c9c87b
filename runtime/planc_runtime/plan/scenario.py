"""Scenario declarations, their decorators, and the interface that a scenario's body uses.

The decorators produce a plain function that pytest collects. The engine is imported only when that
function is called. `Scenario` and `Timeline` are protocols, so a generated module can be imported
without the engine that implements them.
"""

import inspect
import linecache
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import takewhile
from typing import Any, Protocol

from planc_runtime.history.windows import Window
from planc_runtime.interfaces.targets import Pods, Release
from planc_runtime.plan.declarations.entities import (
    Client,
    Cluster,
    Mock,
    Nodes,
    NormalLinks,
    Plan,
    Schedule,
    Service,
    StateMachine,
    Suite,
    Workload,
)
from planc_runtime.plan.declarations.lifecycle_settings import Dependency
from planc_runtime.plan.expressions.compound_expr import Items
from planc_runtime.plan.expressions.expr import Expr, NamedValue, let, value_of
from planc_runtime.plan.location import SourceLocation, caller_location
from planc_runtime.plan.scenario_requirements import ScenarioRequirements, requirements
from planc_runtime.plan.statements.actions import Action
from planc_runtime.plan.statements.variables import Variable
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.allowances import Allowance
from planc_vocabulary.module_header import generated_from
from planc_vocabulary.scenario_facts import Facts, Feature, facts_in
lazy from planc_runtime.plan.modules.bytecode_facts import (
    facts_of,
    own_clusters,
    result_is_assigned,
    user_code_of,
)
lazy from planc_runtime.plan.statements.overlaps import BlockEntry


class MarkedRow(tuple[Any, ...]):
    """The values of a row that has its own tags or known bug."""

    tags: tuple[str, ...]
    xfail: str


@dataclass(frozen=True, eq=False)
class ScenarioDeclaration:
    plan: Plan
    title: Any
    body: Callable[..., Awaitable[None]]
    clusters: tuple[Cluster, ...] = ()
    mocks: tuple[Mock, ...] = ()
    covers: tuple[str, ...] = ()
    catches: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()
    severity: str | None = None
    timeout: Any = None
    seed: int | None = None
    only_on: tuple[str, ...] = ()
    skip_on: Mapping[str, str] = field(default_factory=dict)
    mortal: bool = False
    """True if nodes are allowed to exit on their own."""
    parameters: tuple[tuple[tuple[str, ...], tuple[tuple[Any, ...], ...]], ...] = ()
    """Names and rows of each `cases` and `for`, outermost first."""
    units: Mapping[str, str] = field(default_factory=dict)
    """The unit of each parameter that has one: "s", "ratio", "bytes", "/s" or "bit/s"."""
    location: SourceLocation | None = None
    simulator: int | None = None
    idle_faults: bool = False
    """True if a fault without an effect does not make the scenario inconclusive."""
    allows: tuple[Allowance, ...] = ()
    fault_targets: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """See `scenario`."""
    stress: bool | None = None
    """The scenario's `stress` setting, or else the plan's. None leaves it to the backend."""
    stated_facts: Facts | None = None
    """The facts that the compiler has emitted."""
    xfail: str = ""
    """The known bug because of which the scenario is expected to fail."""
    builds: tuple[Service, ...] = ()
    """See `scenario`."""
    variables: tuple[str, ...] = ()
    """See `scenario`."""
    fixtures: Mapping[str, Any] = field(default_factory=dict)
    """The values of `fixture_names` in one test."""
    known_bugs: tuple[str, ...] = ()
    """See `scenario`."""
    parts: tuple[str, ...] = ()
    """See `scenario`."""
    user_code: tuple[str | Client, ...] = ()
    """See `scenario`."""

    @property
    def all_tags(self) -> tuple[str, ...]:
        """The tags of its plan, followed by its own."""
        return tuple(dict.fromkeys((*self.plan.tags, *self.tags)))

    @property
    def columns(self) -> list[str]:
        return [*names for names, _ in self.parameters]

    @property
    def fixture_names(self) -> list[str]:
        """The parameters of an edited body that pytest must supply."""
        return [
            each.name
            for each in list(inspect.signature(self.body).parameters.values())[1:]
            if each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY)
            if each.default is each.empty and each.name not in self.columns
        ]

    def for_row(self, row: Sequence[Any]) -> ScenarioDeclaration:
        """Return the scenario as if it had the marks of one of its rows."""
        if not isinstance(row, MarkedRow):
            return self
        return replace(self, tags=(*self.tags, *row.tags), xfail=row.xfail or self.xfail)

    def with_fixtures(self, values: Mapping[str, Any]) -> ScenarioDeclaration:
        fixtures = {name: values[name] for name in self.fixture_names}
        return replace(self, fixtures=fixtures) if fixtures else self

    @cached_property
    def facts(self) -> Facts:
        if self.stated_facts is not None:
            return self.stated_facts
        # Not at import time, because a hand-written body may use names that are defined below it.
        return facts_of(self.body)

    @cached_property
    def requirements(self) -> ScenarioRequirements:
        if self.stated_facts is not None:
            return requirements(self.facts, self.user_code)
        return requirements(self.facts, (*self.user_code, *user_code_of(self.body)))

    @cached_property
    def cluster_names(self) -> frozenset[str]:
        """The names of all its clusters, including those that its body declares."""
        names = frozenset(each.name for each in self.clusters)
        if Feature.OWN_CLUSTER not in self.facts.features:
            return names
        return names | own_clusters(self.body)

    def must_succeed(self, may_fail: bool) -> bool:
        """Return whether a failed step ends the scenario. Only the step's method may call this."""
        if may_fail or self.stated_facts is not None:
            return not may_fail
        return not result_is_assigned(depth=3)

    @property
    def function(self) -> str:
        return self.body.__name__


class Timeline(Protocol):
    """The statements that are available in a `run` or `over` block."""

    def at(self, seconds: Any, *actions: Action) -> None:
        """Schedule actions at an offset in seconds from the start of the block."""

    def do(self, *actions: Action) -> None:
        """Schedule actions at the start of the block."""

    def always(self, condition: Any, *, xfail: str = "") -> None:
        """Expect a condition to hold in every observation until the block ends."""

    def never(self, condition: Any, *, xfail: str = "") -> None:
        """Expect a condition to hold in no observation until the block ends."""


class Scenario(Protocol):
    """The statements of a scenario. A failed step ends it; a failed expectation does not.

    `xfail` marks one check as a known bug, and gives the reason.
    """

    def run(
        self,
        *workloads: Workload | Suite,
        seconds: Any = None,
        rate: Any = None,
        until: Any = None,
        xfail: str = "",
    ) -> AbstractAsyncContextManager[Timeline]:
        """Run workloads. Leaving the block waits for its duration to pass, then heals its faults.

        With `until`, the block ends as soon as the condition holds, and raises StepFailed if it
        never does.
        """

    def over(self, seconds: Any) -> AbstractAsyncContextManager[Timeline]:
        """Open a timeline without load."""

    async def do(self, action: Action) -> None:
        """Execute an action and wait for its duration."""

    async def call(
        self,
        client: Client,
        op: str,
        *args: Any,
        on: Any = None,
        origin: Any = None,
        may_fail: bool = False,
        **clauses: Any,
    ) -> Expr:
        """Call an operation. Raises StepFailed if it does not end ok, unless it `may_fail`."""

    async def http(
        self,
        method: Any,
        url: Any,
        *,
        headers: Mapping[str, Any] | None = None,
        json: Any = None,
        body: Any = None,
        timeout: Any = None,  # noqa: ASYNC109
        origin: Any = None,
        may_fail: bool = False,
    ) -> Expr:
        """Send an HTTP request. The result has status, headers, json, text and latency."""

    async def exec(
        self, text: Any, on: Any = None, *, may_fail: bool = False, **clauses: Any
    ) -> Expr:
        """Run a program; the result has exit, output, errors."""

    async def python(self, ref: str, *args: Any) -> Expr:
        """Call a user function."""

    async def cluster(
        self,
        name: str,
        *members: Nodes,
        set: Mapping[str, Any] | None = None,
        links: NormalLinks | None = None,
        retransmit: Any = None,
        after_ready: Callable[[Expr], Any] | None = None,
        depends: Sequence[Dependency] = (),
        aliases: Sequence[str] = (),
        pods: Pods | None = None,
        release: Release | None = None,
        addresses: Sequence[Any] = (),
        node_aliases: Sequence[Sequence[str]] = (),
    ) -> Cluster:
        """Start a cluster that is local to this scenario."""

    async def wait(self, seconds: Any) -> None:
        """Wait for a number of seconds."""

    async def wait_until(self, condition: Any, within: Any) -> None:
        """Wait for a condition. Raises StepFailed if it does not become true in time."""

    def mark(self, name: Any) -> None:
        """Record a named mark at the current time."""

    async def eventually(self, condition: Any, within: Any, *, xfail: str = "") -> None:
        """Expect a condition to become true within a number of seconds."""

    async def stays(self, condition: Any, seconds: Any, *, xfail: str = "") -> None:
        """Expect a condition to hold for a number of seconds from now."""

    def always(self, condition: Any, *, xfail: str = "") -> Awaitable[None]:
        """Expect a condition to hold until the scenario ends. Await its first observation."""

    def never(self, condition: Any, *, xfail: str = "") -> Awaitable[None]:
        """Expect a condition not to hold until the scenario ends. Await its first observation."""

    async def abort_when(self, condition: Any) -> None:
        """Stop the load, heal all faults and end the scenario as soon as a condition holds."""

    async def expect(
        self, expectation: Any, window: Window | None = None, *, xfail: str = ""
    ) -> None:
        """Check an expectation."""

    async def explore(self, machine: StateMachine, steps: Any, *, xfail: str = "") -> None:
        """Explore a state machine with a random walk of legal and illegal events."""

    async def explore_together(self, *entries: BlockEntry, seconds: float | None = None) -> None:
        """Make the calls overlap and stop half-way, and expect no harm in the database."""

    async def play(
        self,
        schedule: Schedule,
        client: Client,
        at: Any = None,
        showing: Any = None,
        *,
        xfail: str = "",
    ) -> None:
        """Run the interleavings of a schedule, and expect exactly the anomalies in `showing`."""

    def let(self, name: str, value: Any) -> Expr:
        """Name a value."""

    def require_parts(self, names: str, value: Any) -> None:
        """Check that the value of a file's `let a, b` has an item for each name."""

    async def fetch(self, name: str, value: Any) -> Expr:
        """Name a value for which the nodes must be asked, such as a metric."""

    async def each(self, values: Any, *, only_checks: bool = False) -> Sequence[Expr]:
        """Evaluate a list now and return its values.

        A loop with `only_checks` passes if a filter has left no value, as `all` does.
        """

    def find_largest(self, name: str, values: Any, unit: str = "") -> AsyncIterator[Expr]:
        """Search for the largest value for which the body's expectations hold."""

    def generated(
        self,
        name: str,
        count: Any,
        *,
        like: Any = None,
        unlike: Any = None,
        python: str | None = None,
    ) -> AsyncIterator[AbstractAsyncContextManager[Expr]]:
        """Run the body with values that a schema accepts or rejects, or that Python generates."""

    async def when(self, condition: Any) -> bool:
        """Return whether a condition holds now."""

    def times(self, n: Any) -> Iterator[int]:
        """Count from 0 to n - 1."""

    def repeat_until(self, condition: Any, within: Any) -> AsyncIterator[int]:
        """Count until a condition holds. Raises StepFailed if it is false after `within`."""

    def within(self, seconds: Any) -> AbstractAsyncContextManager[None]:
        """Interrupt the statements of the block, and raise StepFailed, after some seconds."""

    async def pick(self, count: Any, *weights: Any) -> Sequence[int]:
        """Return the positions of some choices, which are selected randomly by weight."""

    async def steps(self, body: Body, *arguments: Any) -> None:
        """Run shared steps that need the scenario, such as a `run`."""

    def part(self, title: str) -> AbstractAsyncContextManager[None]:
        """Give the statements of the block a verdict of their own."""

    def after_scenario(self, action: Action, *, needs: Sequence[Variable] = ()) -> None:
        """Add a step to the clean-up. It is left out if a variable that it needs has no value."""

    def keep(self, variable: Variable, value: Expr) -> None:
        """Give a value to a variable of the clean-up."""

    async def refresh(self, value: Any) -> None:
        """Poll what a value reads, before a statement that cannot wait for that itself."""


Body = Callable[..., Awaitable[None]]
PARAMETERS = "planc_parameters"
DECLARATION = "planc_scenario"


def allow(rule: str, *, of: str | None = None, on: str | None = None) -> Allowance:
    """Accept an "outage" or "stopped-flows", or only those of one operation or workload."""
    return Allowance(rule, of, on)


def scenario(
    plan: Plan,
    title: Any,
    *,
    clusters: Sequence[Cluster] = (),
    mocks: Sequence[Mock] = (),
    covers: Sequence[str] = (),
    catches: Sequence[str] = (),
    tags: Sequence[str] = (),
    severity: str | None = None,
    timeout: Any = None,
    seed: int | None = None,
    simulator: int | None = None,
    stress: bool | None = None,
    only_on: Sequence[str] = (),
    skip_on: Mapping[str, str] | None = None,
    xfail: str = "",
    known_bugs: Sequence[str] = (),
    mortal: bool = False,
    idle_faults: bool = False,
    allows: Sequence[Allowance] = (),
    units: Mapping[str, str] | None = None,
    user_code: Sequence[str | Client] = (),
    fault_targets: Mapping[str, Sequence[str]] | None = None,
    builds: Sequence[Service] = (),
    variables: Sequence[str] = (),
    parts: Sequence[str] = (),
) -> Callable[[Body], Callable[..., None]]:
    """Turn a body into a test. `timeout` is in seconds of the controller's clock.

    `user_code` lists the Python functions and clients that it may run.
    `fault_targets` has the clusters and nodes (`CLUSTER.NODE`) to
    which a kind of fault is confined, so that other pods get no agent for it. `builds` lists the
    services that the body starts, so that their build commands run before the first node.
    `variables` lists the environment variables that its clients cannot do without.
    `xfail` marks the whole scenario as a known bug. `known_bugs` lists the reasons of the marks on
    its checks, so that `planc mutate` can leave it out. `parts` lists the titles of its parts, so
    that the reports can name those that did not run.
    """
    location = caller_location()

    def decorate(body: Body) -> Any:
        declaration = ScenarioDeclaration(
            plan,
            title,
            body,
            clusters=tuple(clusters),
            mocks=tuple(mocks),
            covers=tuple(covers),
            catches=tuple(catches),
            tags=tuple(tags),
            severity=severity,
            timeout=timeout,
            seed=seed,
            simulator=simulator,
            stress=plan.stress if stress is None else stress,
            only_on=tuple(only_on),
            skip_on=skip_on or {},
            xfail=xfail,
            known_bugs=tuple(known_bugs),
            mortal=mortal,
            idle_faults=idle_faults,
            allows=tuple(allows),
            parameters=getattr(body, PARAMETERS, ()),
            units=units or {},
            location=location,
            fault_targets=fault_targets or {},
            builds=tuple(builds),
            variables=tuple(variables),
            parts=tuple(parts),
            stated_facts=_stated_facts(location),
            user_code=tuple(user_code),
        )
        return _as_test(declaration)

    return decorate


def _stated_facts(location: SourceLocation) -> Facts | None:
    """Read the comments with facts, unless the module lacks the header and so may be edited."""
    if not generated_from(location.file):
        return None
    linecache.checkcache(location.file)
    lines = linecache.getlines(location.file)
    below = map(lines.__getitem__, range(location.line, len(lines)))
    return facts_in(takewhile(lambda line: not line.startswith("@planc.scenario("), below))


class Runner:
    """Hook that runs a scenario when its test function is called. `planc_runtime.api` sets it.

    The indirection keeps this package from importing the engine.
    """

    run: Callable[[ScenarioDeclaration, Mapping[str, Any]], None]


def _as_test(declaration: ScenarioDeclaration) -> Any:
    def run(**values: Any) -> None:
        own = declaration.with_fixtures(values)
        Runner.run(own, {name: each for name, each in values.items() if name not in own.fixtures})

    body = declaration.body
    names = [*declaration.columns, *declaration.fixture_names]
    kind = inspect.Parameter.POSITIONAL_OR_KEYWORD
    test: Any = run
    test.__name__, test.__qualname__ = body.__name__, body.__qualname__
    test.__module__, test.__doc__ = body.__module__, body.__doc__
    # pytest reports the location of the code object, and readers need that of the body.
    test.__code__ = test.__code__.replace(
        co_filename=body.__code__.co_filename, co_firstlineno=body.__code__.co_firstlineno
    )
    test.__signature__ = inspect.Signature([inspect.Parameter(n, kind) for n in names])
    if marks := getattr(body, "pytestmark", None):
        test.pytestmark = marks
    setattr(test, DECLARATION, declaration)
    return test


def cases(names: Sequence[str], rows: Sequence[Sequence[Any]]) -> Callable[[Body], Body]:
    """Run the scenario once for each row of a table."""
    kept = tuple(row if isinstance(row, MarkedRow) else tuple(row) for row in rows)
    return _parametrized(tuple(names), kept)


def marked_row(*values: Any, tags: Sequence[str] = (), xfail: str = "") -> MarkedRow:
    """Make a row of `cases` whose tests have further tags, or a known bug."""
    row = MarkedRow(values)
    row.tags, row.xfail = tuple(tags), xfail
    return row


def for_values(name: str, values: Any) -> Callable[[Body], Body]:
    """Run the scenario once for each value of a list."""
    return _parametrized((name,), tuple((value,) for value in _members(values)))


def _members(values: Any) -> Sequence[Any]:
    """Return the members of a list that needs no running system. It may be bound by a `let`."""
    while isinstance(values, NamedValue):
        values = values.known
    return values.members if isinstance(values, Items) else tuple(value_of(values, Scope()))


def _parametrized(
    names: tuple[str, ...], rows: tuple[tuple[Any, ...], ...]
) -> Callable[[Body], Body]:
    def decorate(body: Body) -> Body:
        inner = getattr(body, PARAMETERS, ())
        setattr(body, PARAMETERS, ((names, rows), *inner))
        return body

    return decorate


def bound(declaration: ScenarioDeclaration, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the arguments of the body: one test's parameters as named values, and its fixtures."""
    named = {name: e if names_of_clusters(e) else let(name, e) for name, e in parameters.items()}
    return {**named, **declaration.fixtures}


def with_cluster_names(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return a case as its title shows it, with each cluster replaced by its name."""
    return {name: names_of_clusters(each) or each for name, each in parameters.items()}


def names_of_clusters(value: Any) -> str | list[str] | None:
    """Return the name of a cluster or the names in a list of them, by which a case is known."""
    while isinstance(value, NamedValue):
        value = value.known
    if isinstance(value, Items) and all(isinstance(each, Cluster) for each in value.members):
        return [each.name for each in value.members] or None
    return value.name if isinstance(value, Cluster) else None
