"""What the points stage does with a failure: it reports it at once, and reduces it later.

A trial's cluster has survived the trials before it, so a failure there may not be that trial's own.
Its first plan therefore has all of them, and the reduction keeps as few as it needs.

Only the first failure of each symptom is reduced. If its trial had cut a `wait` short or ended on a
suspicion, it is first repeated on new clusters, and then with whole waits. If a power cut fails
only because the start left files unsynced, the later trials start from a flushed disk.
"""

import shutil
import tempfile
import threading
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple, Protocol

from planc.execution.runner.violation_classification import SAFETY
from planc.hunt.findings.failure_signature import is_exit, is_outage, symptom_of
from planc.hunt.points.cases import Case, Recipe
from planc.hunt.points.coverage import HUNT_ENDED, describe_trial
from planc.hunt.points.job import Job, Task
from planc.hunt.points.outcomes import describe, record_failure, repeat_with_full_waits
from planc.hunt.points.reproduction import (
    Reproduced,
    Reproduction,
    Run,
    is_advisory,
    lacks_load,
    whole_batch,
)
from planc.hunt.scenarios.statement_filter import is_history_check
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.syntax import nodes as n
from planc.vocabulary.expectations import NO_LOST_WRITES
from planc_runtime.results.failure_points import Exploration, TrialOutcome, Undecided
from planc_vocabulary.faults import POWER_CUTS
from planc_vocabulary.final_read_properties import (
    NEED_DRAIN,
    NEED_FINAL_READS,
    NEED_FINAL_READS_OF_EACH_NODE,
)
from planc_vocabulary.result_kinds import DUPLICATED, LATE, LOST, ResultKind

_READ_AT_END = NEED_FINAL_READS | NEED_FINAL_READS_OF_EACH_NODE | NEED_DRAIN | {NO_LOST_WRITES}


class Submit(Protocol):
    """See `Triage.submit`."""

    def __call__(
        self,
        trial: Trial,
        result: TrialResult,
        *,
        is_schedule: bool,
        confirm: bool,
        replaces: Trial | None = None,
    ) -> None: ...


class _Reduction(NamedTuple):
    task: Task
    failure: Reproduced
    batch: Sequence[Case]
    """The trials of the shared cluster, if no new cluster has repeated the failure yet."""


class Failures:
    def __init__(self, replay: Run, submit: Submit, unresolved: UnresolvedSchedules) -> None:
        self._replay = replay
        self._submit = submit
        self._unresolved = unresolved
        self._lock = threading.Lock()
        self._symptoms: set[object] = set()
        self._reductions: deque[_Reduction] = deque()

    # --- a run has failed -------------------------------------------------------------------------

    def examine_baseline(self, task: Task, returned: Exploration, result: TrialResult) -> None:
        """Handle a run that failed before its first trial, because of a restart or of its load."""
        job = task.job
        if not result.violations:
            job.block(describe(result))
            return
        trial = task.scripts.baseline(returned, task.seed)
        with _with_kept_folder(result) as kept:
            if not self._fails_by_restart(job, trial, kept, returned):
                if not job.omit_failed_check(kept, task.scripts):
                    job.block(f"without a fault, {describe(kept)}")
                self._unresolved.add("excluded", trial, describe(kept), kept.folder)

    def _fails_by_restart(
        self, job: Job, trial: Trial, result: TrialResult, returned: Exploration
    ) -> bool:
        if not trial.schedule or job.subject.is_first_start:
            return False
        comparison = self._replay(replace(trial, schedule=()))
        if any(each.key == result.violations[0].key for each in comparison.violations):
            return False
        if returned.has_shortened_wait and not (result := self._replay(trial)).violations:
            return False
        job.restarts = False
        reason = f"after a plain restart, {describe(result)}"
        job.coverage.restart_failure = reason
        if job.subject.recovering:
            job.block(reason)
        self._submit(trial, self._with_logs(trial, result), is_schedule=False, confirm=True)
        return True

    def examine_batch(self, task: Task, returned: Exploration, result: TrialResult) -> None:
        """Handle a shared cluster that did not survive its last trial."""
        job, known = task.job, task.job.known
        trials = [known.trials[index] for index in returned.batch]
        batch, last = [Case(known.points[each.point], each) for each in trials], trials[-1]
        recipe = whole_batch(batch, returned.rounds)
        whole = task.scripts.single(recipe, known, task.seed)
        proofs = result.violations
        if returned.has_shortened_wait:
            proofs = tuple(filter(_is_independent_of_waits, proofs))
        if is_proof := bool(proofs):
            result = replace(result, violations=proofs)
        # The restart that made the data old may be unclaimed, and yet have no part in the failure.
        if is_proof and not (last.is_claimed and job.subject.has_unclaimed_restart):
            self._accept(task, Reproduced(recipe, whole, result), batch)
            return
        with _with_kept_folder(result) as kept, self._reproduction(task) as search:
            if found := search.find(batch, returned.rounds):
                self._accept(task, found)
                return
            if is_proof:
                self._accept(task, Reproduced(recipe, whole, kept), batch)
                return
            why = f"and {HUNT_ENDED}" if search.is_cut_short else "but not on a new cluster"
            reason = f"{describe(result)} once, {why}"
            if search.is_cut_short and not any(map(_concerns_safety, result.violations)):
                # Any of its trials may be the cause, so none of them keeps its pass.
                repeat_with_full_waits(trials)
            else:
                last.record_undecided(Undecided.NOT_REPEATED, reason)
            reason = f"{describe_trial(last, batch[-1].point)}: {reason}"
            self._unresolved.add("unconfirmed", whole, reason, kept.folder)
        if not (last.has_full_waits or search.is_cut_short):
            repeat_with_full_waits([*trials, *(known.untried if job.has_needed_full_waits else ())])
            job.has_needed_full_waits = True

    def examine_alone(self, task: Task, failure: Reproduced) -> None:
        job, trial = task.job, failure.trial
        with _with_kept_folder(failure.result) as result:
            if lacks_load(trial, result, self._replay):
                if not job.omit_failed_check(result, task.scripts):
                    job.block(f"without a fault, {describe(result)}")
            elif not (job.subject.is_first_start and self._fails_after_any_start(task, failure)):
                self._accept(task, failure._replace(result=result))

    def _fails_after_any_start(self, task: Task, failure: Reproduced) -> bool:
        """Report a failure that needs no fault in the first start as that of a plain restart."""
        recipe, trial, result = failure
        # A failure before the second restart is that of the start itself.
        if not any(each.hold == "installed" for each in result.faults[1:]):
            return False
        restart = task.scripts.without_first_fault(trial, recipe.case.trial.target)
        plain = self._replay(restart)
        # An operation that never works must not be blamed on the start.
        is_unproven = result.violations[0].kind is ResultKind.NOT_SERVING and bool(plain.doubts)
        reason = f"after a plain restart, {describe(plain)}"
        if fails := bool(plain.violations) or is_unproven:
            task.job.block(reason)
        if plain.violations:
            task.job.coverage.restart_failure = reason
            self._submit(restart, self._with_logs(restart, plain), is_schedule=False, confirm=True)
        return fails

    # --- a failure is certain ---------------------------------------------------------------------

    def _accept(self, task: Task, failure: Reproduced, batch: Sequence[Case] = ()) -> None:
        recipe, trial, result = failure
        result = self._with_logs(trial, result)
        self._record(task.job, failure)
        failed = recipe.case.trial
        if result.has_missed_fault:
            failed.reason += ", although a fault of the trial was not injected"
        symptoms = {
            (trial.base.services, symptom_of(each, trial.base), failed.is_excused)
            for each in result.violations
        }
        with self._lock:
            is_new = not symptoms <= self._symptoms
            self._symptoms |= symptoms
        is_reducible = is_new and not result.has_missed_fault
        self._submit(trial, result, is_schedule=False, confirm=is_new and not is_reducible)
        if is_reducible:
            # The thread's next run replaces the folder.
            saved = Reproduced(recipe, trial, replace(result, folder=None))
            self._reductions.append(_Reduction(task, saved, batch))
        if failed.is_plain_power_cut and not task.job.subject.is_first_start:
            self._examine_power_cut(task.job, failed.target, trial)

    def _record(self, job: Job, failure: Reproduced) -> None:
        failed = failure.recipe.case.trial
        failed.is_excused = is_advisory(failure.trial, failure.result)
        record_failure(failed, job.known, failure.result)

    def _with_logs(self, trial: Trial, result: TrialResult) -> TrialResult:
        kept = self._unresolved.add("failed", trial, describe(result), result.folder)
        return replace(result, exploration=None, kept=kept)

    def _examine_power_cut(self, job: Job, node: str, failed: Trial) -> None:
        """Keep the cause of a failed power cut from failing the node's later trials too."""
        if node in job.losing_nodes or (job.is_flushed and not failed.is_flushed):
            return
        if (
            not job.is_flushed
            and self._replay(replace(failed, is_flushed=True)).verdict == "passed"
        ):
            job.is_flushed = True
            return
        job.losing_nodes.add(node)
        for each in job.known.untried:
            if each.target == node and each.restart in POWER_CUTS:
                each.restart = job.subject.restart_of(node)

    # --- reduction --------------------------------------------------------------------------------

    def reduce_next(self, max_runs: int) -> Job | None:
        """Reduce the first failure of a symptom, and return its job. Return None if none waits."""
        with self._lock:
            if not self._reductions:
                return None
            task, first, batch = self._reductions.popleft()
        with self._reproduction(task) as search:
            reduced = search.reduce(first, batch, max_runs)
            suspect = first.recipe.case.trial
            if reduced.recipe.case.trial is not suspect:
                suspect.outcome, suspect.reason = TrialOutcome.NOT_TRIED, ""
            self._record(task.job, reduced)
            trial, result = reduced.trial, replace(reduced.result, kept=first.result.kept)
            self._submit(trial, result, is_schedule=False, confirm=True, replaces=first.trial)
        return task.job

    @contextmanager
    def _reproduction(self, task: Task) -> Iterator[Reproduction]:
        """Provide a search whose failed runs keep their folders, for the report of the finding."""

        def plan(recipe: Recipe) -> Trial:
            return task.scripts.single(recipe, task.job.known, task.seed)

        def run(trial: Trial) -> TrialResult:
            result = self._replay(trial)
            return folders.enter_context(_with_kept_folder(result)) if result.violations else result

        with ExitStack() as folders:
            yield Reproduction(plan, run)


def _is_independent_of_waits(violation: TrialViolation) -> bool:
    """Return whether no longer wait could have undone a violation.

    An item that the last reads miss, or on which replicas differ, may only have been on its way.
    """
    if is_exit(violation) or violation.symptom == DUPLICATED:
        return True
    check = violation.check
    if not (isinstance(check, n.Expect) and is_history_check(check)):
        return False
    assert isinstance(check.expectation, n.ExpectHistory)
    reads_at_end = check.expectation.property in _READ_AT_END
    return not reads_at_end and violation.symptom not in (LOST, LATE)


def _concerns_safety(violation: TrialViolation) -> bool:
    return violation.concern == SAFETY and not is_outage(violation)


@contextmanager
def _with_kept_folder(result: TrialResult) -> Iterator[TrialResult]:
    """Save the logs of a run from the next runs of the same thread."""
    with tempfile.TemporaryDirectory(prefix="planc-") as kept:
        if result.folder is not None and result.folder.is_dir():
            result = replace(result, folder=Path(shutil.move(result.folder, kept)))
        yield result
