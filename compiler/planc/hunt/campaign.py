"""Top-level driver of `planc hunt`, which selects scenarios, searches for fault schedules that make
them fail, and writes the reports.
"""

import time
from collections.abc import Collection, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from random import SystemRandom
from typing import Protocol

from planc.errors import UsageError, suggestion
from planc.execution.runner.pytest_supervisor import on_stop_signal
from planc.hunt.corpus import Corpus
from planc.hunt.corpus_progress import Progress
from planc.hunt.findings.finding_ledger import FindingObserver
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.junit import junit_report
from planc.hunt.overview import overview_lines
from planc.hunt.points.reports import PAGE, write_reports
from planc.hunt.races.scenarios import OverlapScenario, load_overlap_scenarios
from planc.hunt.races.stage import OverlapStage
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.parameter_variation import parse_ranges
from planc.hunt.scenarios.unsupported_faults import unsupported_kinds
from planc.hunt.schedules.state_coverage import StateCoverage
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.search import Part, Search
from planc.hunt.stats import HuntStats
from planc.hunt.summary import markdown_report
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial_executor import TrialExecutor, local_executor
from planc.project.project import Project
from planc_host.atomic_files import write_atomically
from planc_host.platform_support import with_backend
from planc_host.written_files.changes import discard_listed
from planc_runtime.results.junit_xml_serializer import FILE_NAME
lazy from planc.hunt.trials.dask_executor import DaskTrialExecutor

DEFAULT_SECONDS = 600.0
"""The duration of a hunt that has neither a time limit nor a schedule limit."""


@dataclass(frozen=True, kw_only=True)
class HuntRequest:
    plans: Sequence[str]
    seed: int
    command: str
    """The command line, which findings and the report record."""
    backend: str = "sim"
    seconds: float | None = None
    schedules: int | None = None
    threads: int | None = None
    allow_hosts: tuple[str, ...] = ()
    dask_address: str | None = None
    planted_bug: str | None = None
    findings_folder: Path | None = None
    first_only: bool = False
    strict: bool = False
    plain_random: bool = False
    only_points: bool = False
    started: float = field(default_factory=time.monotonic)
    """The time on the monotonic clock from which `seconds` count."""


@dataclass(frozen=True)
class HuntResult:
    stats: HuntStats
    coverage: StateCoverage
    """Includes the coverage of the corpus, if there is one."""
    report: Path
    unresolved: Path | None = None
    """The folder with the schedules that neither passed nor became a finding, if there are any."""
    points: Path | None = None
    """The page with the diagrams of the failure points, if the hunt had that stage."""


class HuntObserver(FindingObserver, Protocol):
    def tick(self, stats: HuntStats) -> None: ...

    def notice(self, text: str) -> None: ...


class Hunt:
    """One hunt. The constructor raises UsageError if the request or planc.yaml is invalid."""

    def __init__(
        self, project: Project, request: HuntRequest, corpus: Corpus | None = None
    ) -> None:
        self._project = project
        self._request = request
        self._corpus = corpus
        self._store = FindingStore(
            project, request.findings_folder, request.command, request.backend
        )
        plans = [
            plan for plan in request.plans if not self._store.is_finding(plan)
        ] or request.plans
        unused: dict[str, str] = {}
        bases = load_base_scenarios(project, plans, request.backend, unused)
        self._overlaps: list[OverlapScenario] = []
        if Part.OVERLAPS in _parts(request) and request.backend != "sim":
            self._overlaps += load_overlap_scenarios(project, plans, request.backend)
        self.bases = _select(bases, request) if bases or not self._overlaps else []
        if request.only_points and not any(base.operations for base in self.bases):
            raise UsageError(
                "these plans send no operation, so they have no failure points",
                "add a `run` with a workload to a scenario; it needs a `client`, not a `command`",
            )
        selected = {base.location for base in self.bases}
        for location in (base.location for base in bases if base.location not in selected):
            unused[location] = f"its services do not have the planted bug `{request.planted_bug}`"
        self.overview: list[str] = []
        for each in self._overlaps:
            del unused[each.location]
            self.overview.append(f'{each.location}: "{each.title}": only its own trials')
        self.overview += overview_lines(self.bases, unused, unsupported_kinds(request.backend))
        self._ranges = list(parse_ranges(project.config.hunt.get("vary", {}), self.bases))

    def run(self, observer: HuntObserver) -> HuntResult:
        unresolved = UnresolvedSchedules(self._project.reports(None) / "hunted" / "unresolved")
        target = self._request.backend, self._request.planted_bug or ""
        progress = self._corpus.progress(target) if self._corpus else Progress()
        report = self._project.reports(None) / "hunt.md"
        folder = self._project.reports(None) / "hunted" / "points"
        # The reports of an earlier hunt must not outlast one that is killed.
        with suppress(OSError):
            report.unlink()
        discard_listed(folder)
        discard_listed(junit := folder.with_name(FILE_NAME))
        stats = self._search(observer, unresolved, progress)
        if self._corpus is not None:
            self._corpus.add(self._request.seed, stats, target, progress)
        coverage = self._corpus.coverage if self._corpus else stats.coverage
        command = self._request.command
        text = markdown_report(stats, coverage, self.bases, command, self.overview, report.parent)
        write_atomically(report, text)
        junit.parent.mkdir(exist_ok=True)
        write_atomically(junit, junit_report(stats))
        if stats.points:
            write_reports(folder, stats.points, is_required=stats.only_points)
        page = folder / PAGE if stats.points else None
        kept = unresolved.folder if unresolved.counts else None
        return HuntResult(stats, coverage, report, kept, page)

    def _search(
        self, observer: HuntObserver, unresolved: UnresolvedSchedules, progress: Progress
    ) -> HuntStats:
        request = self._request
        with ExitStack() as stack:
            local = stack.enter_context(
                local_executor(
                    self._project,
                    request.backend,
                    threads=request.threads,
                    allow_hosts=request.allow_hosts,
                )
            )
            local.on_notice = observer.notice
            executor: TrialExecutor = local
            threads = local.threads
            if request.dask_address is not None:
                remote = DaskTrialExecutor(self._project, request.dask_address, request.backend)
                executor = stack.enter_context(closing(remote))
                threads = remote.threads
            seconds = request.seconds or (None if request.schedules else DEFAULT_SECONDS)
            budget = Budget(request.schedules, seconds, request.started, request.backend == "sim")
            stack.enter_context(on_stop_signal(executor.stop))
            search = Search(
                self.bases,
                executor,
                self._store,
                request.seed,
                request.planted_bug,
                self._ranges,
                budget,
                unresolved,
                _parts(request),
                observer=observer,
                progress=progress,
            )
            search.stats.is_strict = request.strict
            search.schedules.generator.is_plain = request.plain_random
            search.stats.known_states = frozenset(
                self._corpus.coverage.states if self._corpus else ()
            )
            threads = request.threads or threads
            search.step_overlaps = OverlapStage(
                self._overlaps,
                local,
                search.runner,
                request.planted_bug,
                self._project.reports(None) / "hunted" / "overlaps",
            ).step
            return search.run(threads, observer.tick, first_only=request.first_only)


def _parts(request: HuntRequest) -> list[Part]:
    if request.only_points:
        return [Part.POINTS]
    return [Part.SCHEDULES] if request.plain_random else list(Part)


def unused_seed(used: Collection[int]) -> int:
    """Draw a seed that no earlier hunt has used."""
    return SystemRandom().choice([e for e in range(10_000 + 10 * len(used)) if e not in used])


def _select(bases: list[BaseScenario], request: HuntRequest) -> list[BaseScenario]:
    """Return the base scenarios that support the planted bug. Raise UsageError if none remains."""
    if not bases:
        raise UsageError(
            f"these plans have no base scenario for a hunt on {request.backend}",
            f"a hunt needs a scenario with a `run`; for real servers, add {with_backend('local')}",
        )
    bug = request.planted_bug
    if bug is None:
        return bases
    known = sorted({*base.planted_bugs for base in bases})
    if bug not in known:
        raise UsageError(
            f"no service of these scenarios has the planted bug `{bug}`",
            suggestion(bug, known, f"their planted bugs are: {', '.join(known) or 'none'}"),
        )
    return [base for base in bases if bug in base.planted_bugs]
