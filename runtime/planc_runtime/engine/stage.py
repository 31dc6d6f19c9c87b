"""What all parts of one running scenario share: its world, nodes, history, and record."""

from __future__ import annotations

import math
import sys
import traceback
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from random import Random
from types import MappingProxyType
from typing import TYPE_CHECKING, Any

from planc_runtime.controls.controller import Controller
from planc_runtime.debugger import inspect_frame
from planc_runtime.engine.clients.absent_keys import AbsentKeys
from planc_runtime.engine.clients.call_recording import CallHistory
from planc_runtime.engine.import_path import project_path
from planc_runtime.engine.monitor.log_timestamps import LogTimestamps
from planc_runtime.engine.monitor.merged_log import LINE_TIMES
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.observer import Observer
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.options import Options
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.startup.after_ready import start_cluster
from planc_runtime.engine.startup.cluster_launcher import (
    apply_normal_links,
    place_cluster,
    prepare_launches,
    run_concurrently,
)
from planc_runtime.engine.state.cluster_view import ClusterView
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.usercode.dispatcher import TESTER, UserCode
from planc_runtime.faults.active import ActiveFaults
from planc_runtime.faults.injector import FaultInjector, Spawn
from planc_runtime.faults.pending_statements import PendingStatements
from planc_runtime.history.columnar_buffer import Columns
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Concern, FaultWindow, Result, Verdict
from planc_runtime.history.windows import Timeline
from planc_runtime.interfaces.backend import TimestampsOutput, World
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.actions import Step
from planc_runtime.plan.call_conditions import CallOutcome
from planc_runtime.plan.entities import Cluster, Workload
from planc_runtime.plan.library_loader import folders_of
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.nodeset import NodeView
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.scope import LazyRandom, Scope
from planc_runtime.plan.sourcemap import PlanLine, locate, project_root
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_runtime.workloads import LoadStats
from planc_runtime.workloads.spec import Grants
from planc_runtime.workloads.unique_counter import UniqueCounter
from planc_vocabulary.faults import FAULTS

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine

    from planc_runtime.engine.startup.mock_server import MockServer
    from planc_runtime.engine.state_machine_explorer import Exploration

INSTANT_FAULTS = frozenset(
    kind for kind, word in FAULTS.items() if not word.lasts and word.category != "link"
)
"""Actions that are over at once and leave no window of time behind."""


@dataclass(slots=True)
class BlockRecord:
    """A run block that is over: when it was, and what it drove."""

    start: float
    end: float
    loads: list[LoadStats]
    driven: bool = True
    judged: bool = False
    """Whether somebody has judged already if the load generator kept up."""


@dataclass(slots=True)
class Stage:
    declaration: ScenarioDeclaration
    options: Options
    seed: int
    folder: Path
    summary: ScenarioSummary
    world: World
    events: EventLog
    history: History = field(default_factory=History)
    agenda: PendingStatements = field(default_factory=PendingStatements)
    clusters: dict[str, list[ClusterNode]] = field(default_factory=dict)
    mocks: dict[str, MockServer] = field(default_factory=dict)
    machines: set[str] = field(default_factory=set)
    marks: dict[str, float] = field(default_factory=dict)
    blocks: list[BlockRecord] = field(default_factory=list)
    since: float = -math.inf
    """From when on the run is measured: while a value is tried, since it is."""
    steps_recorded: bool = False
    """Whether the history has changes that steps have made."""
    called: dict[str, CallHistory] = field(default_factory=dict)
    """What calls have changed, by cluster."""
    grants: dict[str, Grants] = field(default_factory=dict)
    """The fencing tokens that loads have got, by the name of their keys."""
    time_limit: TimeLimit = field(default_factory=TimeLimit)
    hushed: bool = False
    """Whether steps and expectations are not told: of hundreds that are tried, few matter."""
    workloads: list[Workload] = field(default_factory=list)
    explorations: list[Exploration] = field(default_factory=list)
    hosts: dict[str, None] = field(default_factory=dict)
    occurrences: Counter[str] = field(default_factory=Counter)
    values: UniqueCounter = field(default_factory=lambda: UniqueCounter(1))
    processes: UniqueCounter = field(default_factory=UniqueCounter)
    apart: list[Columns] = field(default_factory=list)
    """What other processes have recorded, until no load records in the history any more."""
    step_taker: Callable[[Step], Coroutine[Any, Any, None]] | None = None
    step_asker: Callable[[Step], Coroutine[Any, Any, CallOutcome]] | None = None
    view: ClusterView = field(init=False)
    observer: Observer = field(init=False)
    ledger: ActiveFaults = field(init=False)
    controls: Controller = field(init=False)
    gauges: ResourceGauges = field(init=False)
    strain: OverloadMonitor = field(init=False)
    scraper: MetricsScraper = field(init=False)
    arrivals: LogTimestamps = field(init=False)
    lines: LogTimestamps | None = field(init=False, default=None)
    """The same, exactly, where the world tells of each line."""
    authors: UserCode = field(init=False)
    papers: Certificates = field(init=False)
    absences: AbsentKeys = field(init=False)
    _folders: dict[tuple[str | Sequence[str], ...], list[Path]] = field(default_factory=dict)
    """Folders of the author's modules, by what they depend on: a status may ask for them."""

    def __post_init__(self) -> None:
        self.view = ClusterView(self)
        self.authors = UserCode(self)
        self.papers = Certificates(self)
        self.absences = AbsentKeys(self)
        self.observer = Observer(self)
        self.controls = Controller(self, self.options.control, survey=self.options.survey)
        self.ledger = ActiveFaults(self, injected=self.controls.fault_injected)
        self.gauges = ResourceGauges(self)
        self.strain = OverloadMonitor(self.world.now)
        self.scraper = MetricsScraper(self)
        self.arrivals = LogTimestamps(self.folder / "arrivals.jsonl", self.world.now)
        if isinstance(self.world, TimestampsOutput) and not self.options.verdict_only:
            self.lines = LogTimestamps(self.folder / LINE_TIMES, self.world.now)
            self.world.on_output = self.lines.grew

    # --- places --------------------------------------------------------------------------------

    @property
    def root(self) -> Path:
        """The project's root: where the plan's path and the services' folders start from."""
        location = self.declaration.plan.location
        module = Path(location.file) if location else Path.cwd() / "module.py"
        return project_root(module, self.declaration.plan.source)

    @property
    def plan_folder(self) -> Path:
        return (self.root / self.declaration.plan.source).parent

    def line(self, location: SourceLocation | None) -> PlanLine:
        """Return the plan's line for a line of the generated module."""
        if location is None:
            return PlanLine(self.declaration.plan.source, 0)
        return locate(location, self.declaration.plan.source)

    # --- clusters ------------------------------------------------------------------------------

    async def bring_up(self, cluster: Cluster) -> None:
        """Place, prepare and start a cluster; raises CannotRun or NotSupported."""
        await self.bring_up_all([cluster])

    async def bring_up_all(self, clusters: Sequence[Cluster]) -> None:
        """Bring several clusters up at the same time, all placed before any is started."""
        for cluster in clusters:
            self.clusters[cluster.name] = place_cluster(cluster, self)
        for cluster in clusters:
            prepare_launches(cluster, self.clusters[cluster.name], self)
        # A mistake in a module is told before anything has been started for it.
        await self.authors.look_over(
            node.service for cluster in clusters for node in self.clusters[cluster.name]
        )
        for cluster in clusters:
            await apply_normal_links(cluster, self.clusters[cluster.name], self)
        with self.controls.setup():
            await run_concurrently(start_cluster(cluster, self) for cluster in clusters)
        for cluster in clusters:
            await self.observer.first_sight(self.clusters[cluster.name])
            self.scraper.watch(self.clusters[cluster.name])
        await self.controls.nodes_ready([n for each in clusters for n in self.clusters[each.name]])

    def nodes_of(self, cluster: str) -> Sequence[ClusterNode]:
        return self.clusters.get(cluster, ())

    def patients(self) -> Sequence[ClusterNode]:
        return [node for nodes in self.clusters.values() for node in nodes]

    async def admit(self, host: str = TESTER) -> None:
        """Register a host that sends requests, and extend the active link faults to it."""
        self.world.host(host)
        if host not in self.hosts and all(node.machine != host for node in self.patients()):
            self.hosts[host] = None
            await self.ledger.reach()

    def load_hosts(self) -> Sequence[str]:
        return list(self.hosts)

    # --- expressions ---------------------------------------------------------------------------

    def scope(
        self,
        rng: Random | None = None,
        taken: Sequence[NodeView] = (),
        names: Mapping[str, Any] = MappingProxyType({}),
    ) -> Scope:
        """Return what expressions are evaluated against, with more `names` than the usual."""
        names = {"history": self.history, **names}
        draws = rng or LazyRandom(partial(self.rng, "draws"))
        return Scope(names, self.view, self.world.now(), draws, tuple(taken))

    def rng(self, *name: Any) -> Random:
        """Return a stream that depends on the seed and its own name only."""
        return Random("/".join(map(str, (self.seed, *name))))

    async def escape(
        self, reference: str, arguments: Sequence[Any], folder: str = "", host: str = TESTER
    ) -> Any:
        """Call a function of the plan's author, in the workshop of a host."""
        return await self.authors.call(reference, arguments, self.folders(folder), host)

    def machine(self, name: str) -> ClusterNode:
        """Return the node that is on a machine."""
        return next(node for node in self.patients() if node.machine == name)

    def folders(self, first: str = "") -> Sequence[Path]:
        """Return where the author's modules lie, of those of one name the first one's first.

        In one folder, the plan's, its systems', the project's.
        """
        services = tuple(dict.fromkeys(node.service.folder for node in self.patients()))
        key = (first, services, *sys.path)
        if key not in self._folders:
            self._folders[key] = self._found_folders(first, services)
        return self._folders[key]

    def _found_folders(self, first: str, services: Sequence[str]) -> list[Path]:
        # Of a cluster that the scenario brings up itself nothing is known at its beginning.
        services = [*services, *filter(None, folders_of(self.declaration.body.__globals__))]
        found = [self.root / first] if first else []
        found += [self.plan_folder, *(self.root / folder for folder in services)]
        found += project_path(self.root)
        return list(dict.fromkeys(found))

    # --- what happens --------------------------------------------------------------------------

    def tell(self, kind: str, **fields: Any) -> None:
        if self.hushed and kind in ("step", "expectation"):
            return
        self.events.add(kind, **fields)
        if kind in ("fault", "mark"):
            self.scraper.ring()

    def note(self, said: str) -> None:
        """Keep what went wrong beside the scenario, and changes nothing of what was seen."""
        self.tell("note", text=said)

    async def observed(self) -> None:
        await self.observer.bell.wait()

    async def step(self, action: Step) -> None:
        assert self.step_taker is not None
        await self.step_taker(action)

    async def ending(self, step: Step) -> CallOutcome:
        """Make a call, and say how it ended."""
        assert self.step_asker is not None
        return await self.step_asker(step)

    def performer(self, spawn: Spawn | None = None, until: float = math.inf) -> FaultInjector:
        return FaultInjector(self, self.ledger, self.occurrences, spawn, until)

    def judged(
        self,
        location: SourceLocation | None,
        text: str,
        verdict: Verdict,
        concern: Concern = Concern.SAFETY,
    ) -> None:
        """Record what became of an expectation."""
        line = self.line(location)
        self.summary.expectations.append(
            ExpectationSummary(
                line=str(line),
                text=line.text or text,
                result=verdict.result,
                concern=concern,
                measured=verdict.measured,
                wanted=verdict.wanted,
                evidence=list(verdict.evidence),
                data=verdict.data,
            )
        )
        self.tell(
            "expectation",
            line=str(line),
            text=line.text or text,
            result=verdict.result.value,
            measured=verdict.measured,
        )
        if self.options.debug and verdict.result is Result.FAILED and not self.hushed:
            self._look_around(f"{line}: {line.text or text}: {verdict.measured}")

    def look_at(self, trouble: BaseException) -> None:
        """Let the author look at the scenario's body as it was when a step of it failed."""
        if not self.options.debug:
            return
        stack = [frame for frame, _ in traceback.walk_tb(trouble.__traceback__)]
        inside = [frame for frame in stack if frame.f_code is self.declaration.body.__code__]
        where = (inside or stack)[-1]
        inspect_frame(where, f"planc: {self.summary.because}; c goes on, q ends the run")

    def _look_around(self, said: str) -> None:
        """Let the author look at the scenario's body where it is, or at us when it is over."""
        here = frame = sys._getframe()
        while frame.f_code is not self.declaration.body.__code__ and frame.f_back is not None:
            frame = frame.f_back
        inside = frame.f_code is self.declaration.body.__code__
        inspect_frame(frame if inside else here, f"planc: {said}; c goes on, q ends the run")

    @property
    def measured_blocks(self) -> Sequence[BlockRecord]:
        return [block for block in self.blocks if block.start >= self.since]

    @property
    def measured_history(self) -> History:
        """Return the operations that measures speak of: not those of steps."""
        if self.since == -math.inf and not self.steps_recorded:
            return self.history
        return self.history.where(
            lambda o: o.intended >= self.since and bool(o.workload or o.f == "final_read")
        )

    def timeline(self) -> Timeline:
        """Return when load ran, or all there was, with the faults and marks until now."""
        driven = [block for block in self.measured_blocks if block.driven] or self.measured_blocks
        start = min((block.start for block in driven), default=max(0.0, self.since))
        end = max((block.end for block in driven), default=self.world.now())
        return Timeline(start, end, self.fault_windows(), dict(self.marks))

    def fault_windows(self) -> list[FaultWindow]:
        """Return the troubles that took hold, as spans of time."""
        return [
            FaultWindow(
                trouble.record.name,
                trouble.record.start,
                trouble.record.end,
                tuple(trouble.record.targets),
                trouble.record.line,
            )
            for trouble in self.ledger.troubles
            if trouble.record.hold is not InjectionStatus.SKIPPED
            and trouble.kind not in INSTANT_FAULTS
        ]
