"""Data model of a scenario with its faults removed, into which `planc hunt` injects generated fault
schedules.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from planc.hunt.plans.syntax_node_helpers import CHECKS
from planc.hunt.plans.written_plan import WrittenPlan
from planc.hunt.scenarios.check_selection import CheckNote
from planc.hunt.scenarios.clean_up import CleanUp
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.sent_operations import SentOperation
from planc.hunt.scenarios.team_actions import TeamAction
from planc.hunt.schedules.fault_schedule import Schedule, ScheduledFault
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.printer.node_printer import Sources
from planc.syntax.traversal import walk
from planc.vocabulary.advisories import AdvisoryKind
from planc.vocabulary.incident_definition import Incident

DEFAULT_LOAD_SECONDS = 10
"""The duration of a load whose own duration is not a literal."""
COUNTED_LOAD_SECONDS = 3.0
"""The time in which faults are injected into a load that ends after a number of operations."""


@dataclass(frozen=True)
class Load:
    """A `run` statement without its faults."""

    workloads: tuple[n.Name, ...]
    """Empty for a stack that no scenario sends load to."""
    seconds: float | None
    """None if the load ends after a number of operations."""
    rate: n.Expr | None
    invariants: tuple[n.Node, ...]
    planned_rate: n.Expr | None = field(default=None, compare=False)
    """The plan's own rate, if a trial has scaled `rate`."""
    settings: tuple[n.Node, ...] = field(default=(), kw_only=True)

    def clauses(self, text: Callable[[n.Node], str]) -> str:
        """Return its rate and its settings, as they follow the duration of a `run`."""
        written = [f" at {text(self.rate)}"] if self.rate else []
        for each in self.settings:
            if isinstance(each, n.Setting) and each.word == "nodes":
                written.append(f" with nodes {text(each.arguments[0])}")
            elif isinstance(each, n.Rate) and each.end and each.over:
                written.append(f" at {text(each.start)} to {text(each.end)} over {text(each.over)}")
            else:
                written.append(f" with {text(each)}")
        return "".join(written)


Step = n.Node | Load


@dataclass(frozen=True)
class LibraryUse:
    """A `use` declaration, with the names that the scenario needs from the library."""

    path: str
    """Relative to the project root, so that it resolves wherever a finding is saved."""
    alias: str | None
    names: frozenset[str]
    options: str = ""
    """The clauses `with`, `profiles` and `without` of a Compose file."""
    is_required: bool = False
    """Whether it declares or extends groups that start although the scenario does not name them."""


@dataclass(frozen=True)
class BaseScenario:
    """A scenario into which a hunt injects generated fault schedules."""

    plan: str
    line: int
    title: str
    header: tuple[n.Node, ...]
    """The plan's `owner`, `tags` and `severity`."""
    uses: tuple[LibraryUse, ...]
    declarations: tuple[n.Node, ...]
    """The declarations of the plan that the scenario needs."""
    settings: tuple[n.Node, ...]
    """The scenario's own clusters, `mortal`, `only on` and `skip on`."""
    covers: n.Ids | None
    steps: tuple[Step, ...]
    target_index: int
    """The index in `steps` of the load during which faults are injected."""
    invariants: tuple[n.Node, ...]
    """The `always` and `never` statements that any plan makes about these services."""
    fault_models: tuple[FaultModel, ...]
    """One for each cluster."""
    services: frozenset[str]
    planted_bugs: frozenset[str]
    uses_local_files: bool
    """Whether it may name files relative to the plan, so that a finding must be saved there."""
    routes_to_any_node: bool
    """Whether its clients call any node, which makes them likely to reach a faulty one."""
    is_rate_limited: bool
    """Whether all workloads have a rate, so that more clients do not mean more load."""
    own_schedule: Schedule
    """The faults and calls that the scenario itself makes during the target load."""
    inferred_checks: frozenset[n.Node]
    """Checks after the load that appear to hold under any faults. The hunt drops one if it fails
    without faults."""
    sources: Sources = field(compare=False, repr=False)
    upgrades: ScheduledFault | None = None
    """The upgrades during the target load, which every trial includes."""
    clean_up: CleanUp | None = None
    actions: tuple[TeamAction, ...] = ()
    """The team's actions during the target load."""
    omitted_actions: tuple[str, ...] = ()
    """The locations of the operator's steps that no trial has."""
    library_incidents: frozenset[tuple[Incident, str]] = frozenset()
    """The incidents of `planc/incidents` that the scenario injects, each with its cluster."""
    variants: tuple[BaseScenario, ...] = ()
    """The same scenario on the clusters that other plans build from the same services."""
    known_params: frozenset[str] = frozenset()
    """The parameters of all services in the project."""
    has_flow_checks: bool = False
    has_faults: bool = False
    """Whether the original scenario injects faults."""
    planned_workloads: tuple[n.Workload, ...] = ()
    """The workloads before any variation."""
    notes: tuple[CheckNote, ...] = field(default=(), compare=False)
    operations: tuple[SentOperation, ...] = ()
    """The operations of the target load."""
    declared_names: frozenset[str] = frozenset()
    """The names that the plan and its libraries declare."""
    suites: frozenset[str] = frozenset()
    """The workloads with a test command, as the scenario names them."""
    concurrent_checks: frozenset[Span] = frozenset()
    """The invariants across services that the plan has in a `together`."""
    watch_seconds: float | None = None
    """How long the plan itself watches for a late duplicate."""
    accepted_advisories: tuple[tuple[AdvisoryKind, str], ...] = ()
    """What the scenario, its plan and the files that it uses `allow`, each with the reason."""
    written: WrittenPlan | None = field(default=None, compare=False, repr=False)
    """The scenario with all its statements. Only `load_cases` provides it."""

    @property
    def location(self) -> str:
        return f"{self.plan}:{self.line}"

    @property
    def clusters(self) -> list[n.Cluster]:
        """The clusters that the plan or the scenario declares, without those of libraries."""
        return [e for e in (*self.declarations, *self.settings) if isinstance(e, n.Cluster)]

    @property
    def is_stack(self) -> bool:
        return any(model.in_stack for model in self.fault_models)

    @property
    def acts_in_every_trial(self) -> bool:
        """Whether its load has upgrades or plain calls, on which its checks may depend."""
        return bool(self.upgrades) or any(each.is_operator_action for each in self.own_schedule)

    @property
    def has_checks(self) -> bool:
        return bool(self.invariants or self.has_flow_checks or self.suites) or any(
            isinstance(each, CHECKS) for each in walk(tuple(self.step_nodes()))
        )

    @property
    def load_checks(self) -> frozenset[n.Node]:
        """The declared invariants on measures, which a lighter load could violate by itself."""
        declared = (e for e in walk(tuple(self.step_nodes())) if getattr(e, "invariant", False))
        return frozenset(e for e in declared if any(isinstance(p, n.Measure) for p in walk(e)))

    @property
    def target_load(self) -> Load:
        load = self.steps[self.target_index]
        assert isinstance(load, Load)
        return load

    @property
    def is_counted(self) -> bool:
        """Whether the target load ends after a number of operations instead of a duration."""
        return self.target_load.seconds is None

    def step_nodes(self) -> Iterator[n.Node]:
        """Yield the syntax nodes that the steps consist of."""
        for step in self.steps:
            if isinstance(step, Load):
                yield from (*step.workloads, *filter(None, [step.rate]), *step.invariants)
                yield from step.settings
            else:
                yield step
