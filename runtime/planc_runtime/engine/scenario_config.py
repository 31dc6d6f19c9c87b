"""The settings of one scenario run: its declaration, options, seed and paths."""

import os
import re
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, ExitStack, nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, Any

from planc_host.text_sanitizer import sanitize
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.error_samples import ErrorSamples
from planc_runtime.engine import stopwatch
from planc_runtime.engine.options import Options
from planc_runtime.engine.strategy import Strategy
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.sourcemap import PlanLine, locate, plan_text, project_root
from planc_runtime.plan.values.excerpts import redacted
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.time_use import TimeUse
from planc_vocabulary.additions import Added
from planc_vocabulary.allowances import Allowance
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.scenario_runs import Run

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.faults.trigger_fallback import TriggerFallback
    from planc_runtime.history.operation import Operation
    from planc_runtime.interfaces.reply_class import ReplyClass

_LONGEST_DECLARATION = 200


@dataclass(frozen=True, slots=True)
class Refusal:
    """The reply with which a service keeps refusing an operation."""

    workload: str
    operation: str
    reply_class: ReplyClass
    status: object


@dataclass(frozen=True, slots=True)
class RefusedLoad:
    """A lasting refusal, with the use of the operation that has preceded it."""

    refusal: Refusal
    requests: Sequence[Operation]
    served_probes: int


@dataclass(slots=True)
class BuildUse:
    """The builds that a scenario is using, which no other scenario of its run may replace."""

    services: dict[Service, str] = field(default_factory=dict)
    """The key of each service's build."""
    lock: ExitStack = field(default_factory=ExitStack)
    own_id: str = field(default_factory=lambda: os.urandom(8).hex())
    """Stands for the run of a scenario that belongs to none."""
    withheld: str | None = None
    """The name of the store with which the scenario's sandbox begins."""
    own_reads: Callable[[], AbstractContextManager[None]] = nullcontext
    """Surrounds planc's inspection of programs, which is no use of their old versions."""

    def release(self) -> None:
        self.services.clear()
        self.lock.close()


@dataclass(frozen=True, slots=True)
class ScenarioConfig:
    declaration: ScenarioDeclaration
    options: Options
    seed: int
    folder: Path
    """The scenario's output folder. In the components of a run, it is that run's private folder."""
    output: Path = field(kw_only=True)
    """The folder in the reports that gets the files of each run, once they are masked."""
    added: Counter[Added] = field(default_factory=Counter, kw_only=True, compare=False)
    """The requests that planc has added in this run. Whatever sends one counts it here."""
    errors: ErrorSamples = field(default_factory=ErrorSamples, kw_only=True, compare=False)
    """The errors that the loads and the checks of this run got."""
    builds: BuildUse = field(default_factory=BuildUse, kw_only=True, compare=False)
    generated: set[str] = field(default_factory=set, kw_only=True, compare=False)
    """The names and the workloads whose values this run has generated from a schema."""
    _lines: dict[SourceLocation, PlanLine] = field(default_factory=dict, init=False, compare=False)
    run: Run = Run.DECLARED
    fresh_keys: bool = False
    """True if the data of an earlier run has outlived its cluster."""
    pairs_only: bool = False
    """True if a stress run is repeated, because the service turned away its larger clumps."""
    may_defer: bool = False
    """True if a stress run can be repeated, so that it need not wait out a long outage."""
    has_failed_before: bool = False
    """True if the stress run has failed the scenario, whatever this run shows."""
    earlier_outages: frozenset[tuple[str, str]] = frozenset()
    """The workloads and operations by which the stress run fails, unless this run exempts them."""
    comparison_of: tuple[RefusedLoad, ...] = ()
    """The refusals of a failed run. With any, this run omits the faults, and looks for them."""
    usual_refusals: frozenset[Refusal] = frozenset()
    """The refusals in which a comparison run has ended too."""
    repairs_view: bool = True
    """See `Settings`."""
    follows_each_write: bool = False
    """True if an earlier run has shown that the writes of `explore together` may have jobs."""
    fallback: TriggerFallback | None = field(default=None, kw_only=True, compare=False)
    copy: Path | None = field(default=None, kw_only=True)
    """The root of the project's copy, in a simulation on a host that cannot give it a view."""

    @property
    def strategy(self) -> Strategy:
        return self.options.strategy

    def line_allowing(self, wanted: Allowance) -> Allowance | None:
        return next((each for each in self.declaration.allows if each.covers(wanted)), None)

    @property
    def is_aimed(self) -> bool:
        return Feature.AIMED_LOAD in self.declaration.facts.features

    @property
    def omits_measures(self) -> bool:
        """Whether nothing is measured, so that an added measure cannot change a seed's history.

        On real nodes, a stress run still needs the measures of `abort when`.
        """
        return self.run is Run.STRESS and traits_of(self.options.backend).simulated

    @property
    def root(self) -> Path:
        """The project root, to which the plan's path and the services' folders are relative."""
        return self.copy or self.real_root

    @property
    def real_root(self) -> Path:
        location = self.declaration.plan.location
        module = Path(location.file) if location else Path.cwd() / "module.py"
        return project_root(module, self.declaration.plan.source)

    @property
    def plan_folder(self) -> Path:
        return (self.root / self.declaration.plan.source).parent

    def line(self, location: SourceLocation | None) -> PlanLine:
        """Map a location in the generated module to its line in the plan."""
        if location is None:
            return PlanLine(self.declaration.plan.source, 0)
        if (line := self._lines.get(location)) is None:
            line = self._lines[location] = locate(location, self.declaration.plan.source)
        return line

    def line_within(self, location: SourceLocation | None, start: str) -> PlanLine:
        """Return the line of a declaration that begins with a pattern, or else its header.

        Only headers have source marks.
        """
        header = self.line(location)
        if location is None:
            return header
        depth = 0
        for number in range(header.number, header.number + _LONGEST_DECLARATION):
            text = plan_text(Path(location.file), self.declaration.plan.source, header.file, number)
            if depth == 1 and re.match(start, text):
                return PlanLine(header.file, number, text)
            if (depth := depth + text.count("{") - text.count("}")) <= 0:
                break
        return header

    @property
    def shows_slow_waits(self) -> bool:
        """Whether somebody reads the progress of this run while its waits take real time."""
        options = self.options
        is_watched = options.progress is not None and not self.strategy.wants_only_failures
        return is_watched and not traits_of(options.backend).simulated

    def show_phase(self, phase: Phase, text: str = "") -> None:
        """Report progress. This is no event of the scenario, because it describes real time."""
        stopwatch.announce(phase)
        if (listener := self.options.progress) is not None:
            run = self.run if self.run is Run.STRESS else ""
            listener({"kind": "phase", "phase": phase, "text": text, "run": run})

    def show_folder(self) -> None:
        if (listener := self.options.progress) is not None and self.shows_slow_waits:
            listener({"kind": "folder", "path": str(self.folder)})

    def show_end(self, use: TimeUse | None) -> None:
        if (listener := self.options.progress) is not None:
            spent = {each.phase: each.seconds for each in use.phases} if use else None
            listener({"kind": "phase", "phase": Phase.ENDED, "text": "", "run": "", "spent": spent})

    def announce(self, text: str) -> None:
        """Print a line at once, such as the start of a build."""
        if (listener := self.options.progress) is not None:
            listener({"kind": "image", "text": sanitize(redacted(text)), "milestone": True})

    def rng(self, *name: Any) -> Random:
        """Return a random stream that depends only on the seed and its name."""
        return Random("/".join(map(str, (self.seed, *name))))


def locate_scenario(declaration: ScenarioDeclaration) -> PlanLine:
    location = declaration.location
    return (
        locate(location, declaration.plan.source)
        if location
        else PlanLine(declaration.plan.source, 0)
    )
