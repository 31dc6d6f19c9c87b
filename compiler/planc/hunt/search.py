"""Main loop of `planc hunt`: the list of its stages, and the threads that run them.

After the finding of `--first`, only confirmations and reductions go on.
"""

from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from enum import Enum, auto
from functools import partial

from planc.hunt.corpus_progress import Progress
from planc.hunt.findings.failure_confirmation import Confirmer
from planc.hunt.findings.failure_triage import Triage
from planc.hunt.findings.finding_ledger import FindingObserver
from planc.hunt.findings.finding_store import REPLAY_FILE, FindingStore
from planc.hunt.incidents.episode_queue import EpisodeQueue
from planc.hunt.incidents.opening_stage import OpeningStage
from planc.hunt.points.stage import PointsStage
from planc.hunt.points.subjects import subjects_of
from planc.hunt.points.turns import PointsTurns
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.parameter_variation import ParameterRange
from planc.hunt.scenarios.suite_steps import without_suites
from planc.hunt.scenarios.unsupported_faults import unsupported_kinds, why_without_steps
from planc.hunt.schedules.schedule_stage import ScheduleStage
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stages import Dispatcher, Stage, quota
from planc.hunt.stats import HuntStats, RunPurpose
from planc.hunt.time_budget import Budget
from planc.hunt.time_shares import INCIDENTS, POINTS, SCHEDULES, Account, TimeShares
from planc.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trials.trial_executor import TrialExecutor
from planc.hunt.trials.trial_result import TrialResult
from planc.hunt.trials.trial_runner import TrialRunner

_OPENING_SHARE = 0.7
_MAX_CONTAINER_CLUSTERS = 2
"""The clusters of the opening outside `local`, where each start is slow."""


class Part(Enum):
    """What a hunt can be limited to."""

    OPENING = auto()
    SCHEDULES = auto()
    POINTS = auto()
    OVERLAPS = auto()


class Search:
    def __init__(
        self,
        bases: Sequence[BaseScenario],
        executor: TrialExecutor,
        store: FindingStore,
        seed: int,
        planted_bug: str | None,
        ranges: Sequence[ParameterRange] = (),
        budget: Budget | None = None,
        unresolved: UnresolvedSchedules | None = None,
        parts: Sequence[Part] = (Part.OPENING, Part.SCHEDULES),
        *,
        observer: FindingObserver | None = None,
        progress: Progress | None = None,
    ) -> None:
        backend = self._backend = executor.backend
        budget = budget or Budget(deterministic=backend == "sim")
        unresolved, progress = unresolved or UnresolvedSchedules(), progress or Progress()
        self.stats = HuntStats(started=budget.started, is_simulated=backend == "sim")
        self.stats.only_overlaps = not bases
        self.stats.only_points = Part.SCHEDULES not in parts
        runner = self.runner = TrialRunner(executor, budget, self.stats, unresolved)
        replay_past_budget = partial(self._replay, is_required=True)
        confirmer = Confirmer(
            self._replay, store, backend == "sim", runner.has_time, replay_past_budget
        )
        self.triage = Triage(
            confirmer, self.stats, unresolved, observer, lambda: runner.is_satisfied
        )
        self.schedules = ScheduleStage(bases, runner, self.triage, seed, planted_bug, ranges)
        self.step_overlaps: Callable[[], bool] = lambda: False

        # A run for each fault that the backend lacks would use up a short hunt.
        lacking, generator = unsupported_kinds(backend), self.schedules.generator
        generator.unsupported.update(lacking)
        models = [*base.fault_models for base in bases]
        wanted = {kind for model in models for kind in model.usable_kinds | model.unclaimed}
        self.stats.unsupported.update({k: why for k, why in lacking.items() if k in wanted})

        opened = bases if Part.OPENING in parts else ()
        self._episodes = EpisodeQueue(opened, generator, seed, backend, progress)
        self.stats.opening = self._episodes.matrix

        explored = [*map(without_suites, bases)] if Part.POINTS in parts else []
        self._points = PointsStage(
            subjects_of(explored, lacking),
            self._run_at_points,
            seed,
            planted_bug,
            unresolved,
            replay=self._replay_at_points,
            submit=self.triage.submit,
            progress=progress,
        )
        self.stats.points = self._points.coverage
        if obstacle := why_without_steps(backend):
            self._points.give_up(obstacle)
        elif budget.schedules and budget.schedules <= self._episodes.clusters_needed:
            self._points.give_up(None)

    def run(
        self,
        threads: int,
        on_tick: Callable[[HuntStats], None] = lambda _: None,
        *,
        first_only: bool = False,
    ) -> HuntStats:
        """Search until the budget is spent or the executor is stopped."""
        self.runner.first_only = first_only
        if self.runner.budget.schedules is None:
            self._episodes.put_new_kinds_first()
        if not self.runner.budget.is_reproducible:
            limit = threads if self._backend == "local" else _MAX_CONTAINER_CLUSTERS
            self._episodes.spread(min(quota(_opening_share(threads), threads), limit))
        dispatcher = Dispatcher(self._stages(threads), threads)
        with ThreadPoolExecutor(threads, "hunt") as pool:
            pending = {pool.submit(dispatcher.work) for _ in range(threads)}
            try:
                while pending:
                    on_tick(self.stats)
                    done, pending = wait(pending, 0.2, FIRST_EXCEPTION)
                    for future in done:
                        future.result()
            except BaseException:
                self.runner.cancel()
                raise
        self.stats.was_interrupted = self.runner.is_interrupted
        return self.stats

    def _stages(self, threads: int) -> list[Stage]:
        """Return the stages in the order in which they get a free thread."""
        runner, schedules = self.runner, self.schedules
        order = None if self.stats.only_points else schedules.order
        opening = OpeningStage(self._episodes, runner, self.triage, schedules)
        points = PointsTurns(self._points, runner, order, threads)

        def step_schedule() -> bool:
            # Shrinking a random schedule would keep the opening from its clusters.
            return not (self.stats.only_points or opening.has_precedence) and schedules.step()

        if runner.budget.is_reproducible:
            first = Stage(opening.step, _OPENING_SHARE)
            # The number of a random schedule must not depend on when the long incidents end.
            rest = [Stage(points.step, 0.5), Stage(opening.step_later, 1.0)]
            rest.append(Stage(step_schedule, 0.1))
        else:
            incidents = Account(INCIDENTS, opening.step_later)
            shares = TimeShares(
                Account(POINTS, points.step), incidents, Account(SCHEDULES, step_schedule)
            )
            step_opening = partial(shares.charge, incidents, opening.step)
            first, rest = Stage(step_opening, _opening_share(threads)), [Stage(shares.step, 1.0)]
        return [
            Stage(self.triage.confirm_saved, 1.0),
            first,
            Stage(self.triage.confirm_next, 0.1),
            Stage(points.step_reduction, 0.1),
            Stage(self.step_overlaps, 0.1),
            *rest,
        ]

    def _run_at_points(self, trial: Trial) -> TrialResult:
        result = self.runner.search(trial)
        self.runner.record(trial, result, RunPurpose.POINTS)
        return result

    def _replay_at_points(self, trial: Trial) -> TrialResult:
        try:
            result = self.runner.replay(trial)
        except InvalidTrialError as error:
            return TrialResult("error", reason=str(error))
        self.runner.record(trial, result, RunPurpose.REPLAY)
        return result

    def _replay(
        self, trial: Trial, finding: PlanFile | None, *, is_required: bool = False
    ) -> TrialResult:
        """Run a variant of a failure, which may show a new symptom."""
        result = self.runner.replay(trial, finding, is_required=is_required)
        self.runner.record(trial, result, RunPurpose.REPLAY)
        # The plan of a saved finding is not this trial, and it is on record anyway.
        if finding is None or finding.path.endswith(REPLAY_FILE):
            self.triage.submit_variant(trial, result)
        return result


def _opening_share(threads: int) -> float:
    """Of two or three threads, one is left to the other stages."""
    return _OPENING_SHARE if threads > 3 else 0.5
