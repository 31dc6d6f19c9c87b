"""The search for the smallest plan that repeats a failure at a point on a new cluster."""

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from planc.hunt.findings.advisories import advisory_of
from planc.hunt.findings.failure_signature import is_outage, symptom_of
from planc.hunt.findings.lost_files import fewest
from planc.hunt.points.cases import Age, Case, Recipe
from planc.hunt.points.scenario_parts import is_readiness
from planc.hunt.scenarios.statement_filter import is_cross_service_check, is_history_check
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import UNFINISHED, TrialResult, TrialViolation
from planc_runtime.results.failure_points import Phase
from planc_vocabulary.result_kinds import ResultKind

Run = Callable[[Trial], TrialResult]


class Reproduced(NamedTuple):
    recipe: Recipe
    trial: Trial
    result: TrialResult


class Reproduction:
    def __init__(self, plan: Callable[[Recipe], Trial], run: Run) -> None:
        self._plan = plan
        self._run = run
        self._passed: set[Recipe] = set()
        self._runs_left = math.inf
        self._wanted: TrialViolation | None = None
        self._needs_finding = False
        self.is_cut_short = False

    def find(self, batch: Sequence[Case], rounds: int) -> Reproduced | None:
        """Repeat the failure of a cluster that had some trials in some rounds of operations."""
        return self._first_failure([*_suspects(batch), whole_batch(batch, rounds)])

    def reduce(self, failure: Reproduced, batch: Sequence[Case], max_runs: int) -> Reproduced:
        """Return the smallest form of a failure that some runs find. It may be the failure itself.

        `batch` has the trials of its cluster, unless that was a new one.
        """
        self._runs_left, self._wanted = max_runs, failure.result.violations[0]
        self._needs_finding = not is_advisory(failure.trial, failure.result)
        found = self._first_failure(_suspects(batch)) if batch else None
        return self._simplify(found or failure)

    def _first_failure(self, recipes: Iterable[Recipe]) -> Reproduced | None:
        return next(filter(None, map(self._attempt, recipes)), None)

    def _simplify(self, found: Reproduced) -> Reproduced:
        """Leave out each part that the failure does not need."""

        def fails(recipe: Recipe) -> bool:
            nonlocal found
            smaller = self._attempt(recipe) if recipe != found.recipe else None
            found = smaller or found
            return smaller is not None

        def fails_with(cases: Sequence[Case]) -> bool:
            # The operations of the other trials stay, because their number may matter.
            rounds = found.recipe.rounds + len(found.recipe.earlier) + 1 - len(cases)
            recipe = replace(found.recipe, case=cases[-1], earlier=tuple(cases[:-1]), rounds=rounds)
            return fails(recipe)

        fewest((*found.recipe.earlier, found.recipe.case), fails_with)
        if not fails(Recipe(found.recipe.case, earlier=found.recipe.earlier)):
            fails(replace(found.recipe, restarts_again=False))
            fails(replace(found.recipe, rounds=0))
            any(fails(replace(found.recipe, age=each)) for each in Age if each < found.recipe.age)
        case = found.recipe.case
        # A node can exit before it has acknowledged anything, but it cannot lose data then.
        check = found.result.violations[0].check
        has_data = found.recipe.age > Age.NEW or (check is not None and is_history_check(check))
        if case.point.phase is Phase.LOAD and case.point.occurrence > 1 and has_data:
            # The first occurrence is the surest to come again, also after a fix.
            fails(replace(found.recipe, case=case.at_occurrence(1)))
        return found

    def _attempt(self, recipe: Recipe) -> Reproduced | None:
        if self.is_cut_short or not self._runs_left or recipe in self._passed:
            return None
        if not recipe.can_pass:
            return None
        self._runs_left -= 1
        result = self._run(trial := self._plan(recipe))
        wanted = [each for each in result.violations if self._is_wanted(each, trial)]
        if self._needs_finding:
            wanted = [each for each in wanted if advisory_of(trial, result, each) is None]
        has_failed = bool(wanted) and not result.has_missed_fault
        if has_failed and not lacks_load(trial, result, self._run):
            return Reproduced(recipe, trial, result)
        self._passed.add(recipe)
        self.is_cut_short = result.verdict in UNFINISHED
        return None

    def _is_wanted(self, violation: TrialViolation, trial: Trial) -> bool:
        """An outage shows in whichever check comes first, but it is never a form of lost data."""
        wanted, base = self._wanted, trial.base
        if wanted is None or symptom_of(wanted, base) == symptom_of(violation, base):
            return True
        # A shared cluster may notice an outage by its flows, before any check of the plan does.
        has_stalled = wanted.kind is ResultKind.FLOWS_STOPPED
        return is_outage(violation) and (is_outage(wanted) or has_stalled)


def is_advisory(trial: Trial, result: TrialResult) -> bool:
    return all(advisory_of(trial, result, each) is not None for each in result.violations)


def lacks_load(trial: Trial, failed: TrialResult, run: Run) -> bool:
    """Return whether a check such as `count > 10` fails only because the trial sends little."""
    check = failed.violations[0].check
    independent = (is_history_check, is_cross_service_check, is_readiness)
    if check is None or any(each(check) for each in independent):
        return False
    return any(each.check == check for each in run(replace(trial, schedule=())).violations)


def whole_batch(batch: Sequence[Case], rounds: int) -> Recipe:
    """Return all that has happened to a shared cluster."""
    idle = max(0, rounds - len(batch))
    return Recipe(batch[-1], Age.LOADED, idle, tuple(batch[:-1]), restarts_again=True)


def _suspects(batch: Sequence[Case]) -> Iterator[Recipe]:
    """Yield the recipes that may explain a failure in the last trial, the cheapest first."""
    last = batch[-1]
    yield Recipe(last)
    if last.point.is_marked:
        # A plan cannot tell a marked step from the poll before it.
        yield Recipe(last.at_occurrence(last.point.occurrence + 1))
    yield Recipe(last, Age.RESTARTED)
    yield Recipe(last, Age.RESTARTED, earlier=tuple(batch[-2:-1]), restarts_again=True)
    yield Recipe(last, Age.LOADED, restarts_again=True)
