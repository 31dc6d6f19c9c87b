"""Triage of the failed runs of `planc hunt`.

A failure is saved and printed at once, unless a saved scenario has its symptom and its cause. The
runs that confirm it are queued. They precede any further search, and improve what has been saved.
"""

import threading
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import IntEnum, auto
from functools import partial

from planc.hunt.findings.failure_confirmation import (
    NOT_REPLAYED,
    Confirmation,
    Confirmer,
    PlainReplay,
)
from planc.hunt.findings.failure_grouping import Failure, failures_of, has_symptom
from planc.hunt.findings.failure_signature import (
    Symptom,
    is_outage,
    symptom_of,
    without_kinds,
)
from planc.hunt.findings.finding_file import FindingFile, Scenario, State
from planc.hunt.findings.finding_history import EarlierScenario, History
from planc.hunt.findings.finding_ledger import FindingObserver, Ledger, episodes_of
from planc.hunt.incidents.episode_confirmation import EpisodeConfirmation
from planc.hunt.points.point_confirmation import PointConfirmation
from planc.hunt.scenarios.unclaimed_faults import with_claimed_faults
from planc.hunt.schedules.schedule_confirmation import ScheduleConfirmation
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stats import HuntStats
from planc.hunt.trials.trial import Episode, PlanFile, Trial
from planc.hunt.trials.trial_result import UNFINISHED, TrialResult, ViolationKey
from planc_vocabulary.failure_rates import FailureRate
from planc_vocabulary.result_kinds import ResultKind

_REAL_RECHECKS = 3
_NEEDS_OWN_FAULTS = "it fails without any fault, so it seems to depend on the scenario's own faults"


class _Urgency(IntEnum):
    FINDING = auto()
    ADVISORY = auto()
    OPTIONAL = auto()


@dataclass(frozen=True, eq=False)
class _Job:
    urgency: _Urgency
    symptom: Symptom
    run: Callable[[], None]
    is_exclusive: bool = True
    """Whether its result may make the other jobs of its symptom unnecessary."""


class Triage:
    def __init__(
        self,
        confirmer: Confirmer,
        stats: HuntStats,
        unresolved: UnresolvedSchedules,
        observer: FindingObserver | None = None,
        is_satisfied: Callable[[], bool] = lambda: False,
    ) -> None:
        """Once the hunt `is_satisfied`, only the failures that fail it are still confirmed."""
        self._confirmer = confirmer
        self._stats = stats
        self._unresolved = unresolved
        self._is_satisfied = is_satisfied
        self._ledger = Ledger(confirmer.store, stats.findings, observer)
        self._history = History(confirmer.store)
        self._lock = threading.RLock()
        """Guards the ledger. It is held while files are written, but never during a run."""
        self._queue_lock = threading.Lock()
        self._queue: list[_Job] = []
        self._running: list[_Job] = []
        self._rechecks: dict[tuple[EarlierScenario, Symptom], list[Failure] | None] = {}
        """The failures that wait for the replay of an earlier scenario, or None after it."""
        self._invalid_checks: set[tuple[str, ViolationKey]] = set()
        """The inferred checks, by base scenario, that hold only under its own faults."""

    def submit(
        self,
        trial: Trial,
        result: TrialResult,
        *,
        is_schedule: bool = True,
        confirm: bool = True,
        replaces: Trial | None = None,
    ) -> None:
        """Save and print the failures of a run whose folder is still valid.

        `replaces` is a trial that was submitted with `confirm=False`, and that this one reduces.
        """
        if not result.violations:
            return
        with self._lock:
            failures = [each for each in failures_of(trial, result) if self._is_valid(each)]
            for each in failures:
                self._examine(each, confirm=confirm, replaces=replaces)
            is_new = any(each.failure.trial is trial for _, each in self._ledger.scenarios())
            if failures and not (is_new or replaces) and (is_schedule or trial.is_at_points):
                self._stats.duplicates += 1

    def submit_variant(self, trial: Trial, result: TrialResult) -> None:
        """Examine the run of a confirmation for symptoms that the hunt has not met yet."""
        # Some checks may fail only because shrinking has removed a step or load that they need.
        fragile = trial.base.inferred_checks | trial.base.load_checks
        trial = replace(trial, stop_at=None)
        with self._lock:
            for failure in failures_of(trial, result):
                if failure.violation.check not in fragile and not self._has_met(failure):
                    self._examine(failure)

    def confirm_saved(self) -> bool:
        """Confirm one saved failure. Return whether that was due."""
        return self._run_next(_Urgency.ADVISORY)

    def confirm_next(self) -> bool:
        """Do one queued job, even one that no finding waits for. Return whether one was due."""
        return self._run_next(_Urgency.OPTIONAL)

    def _run_next(self, least: _Urgency) -> bool:
        with self._queue_lock:
            blocked = {each.symptom for each in self._running if each.is_exclusive}
            due = (e for e in self._queue if e.urgency <= least and e.symptom not in blocked)
            if (job := min(due, key=lambda each: each.urgency, default=None)) is None:
                return False
            self._queue.remove(job)
            self._running.append(job)
        try:
            if job.urgency is _Urgency.FINDING or not self._is_satisfied():
                job.run()
        finally:
            with self._queue_lock:
                self._running.remove(job)
        return True

    def without_invalid_checks(self, trial: Trial) -> Trial:
        """Drop the inferred checks that would end every cluster of the opening at once."""
        base = trial.base
        steps = tuple(e for e in base.steps if (base.location, e) not in self._invalid_checks)
        return replace(trial, base=replace(base, steps=steps))

    # --- deciding, without a run ------------------------------------------------------------------

    def _examine(
        self, failure: Failure, *, confirm: bool = True, replaces: Trial | None = None
    ) -> None:
        draft = self._draft_of(failure, replaces) if confirm else None
        if draft is not None and failure.is_milder_than(draft.failure):
            # The draft has broken a promise, whatever its reduced form needs.
            draft = None
        if not (reason := self._explain(failure, episodes_of(failure), draft)):
            self._save(failure, draft, confirm=confirm)
        elif draft is not None:
            self._ledger.remove(draft, reason)

    def _explain(self, failure: Failure, episodes: list[Episode], own: Scenario | None) -> str:
        """If a failure needs no scenario of its own, count it and return why."""
        if failure.advisory is not None and failure.advisory.accepted:
            self._ledger.add_accepted(failure, episodes)
            self._queue_remainder(failure, ())
            return "it is an accepted advisory"
        if (earlier := self._earlier_scenario(failure)) is not None:
            self._meet_again(earlier, failure, episodes)
            return f"{earlier.file.path} has its cause"
        if (found := self._scenario_for(failure, own)) is not None:
            file, scenario = found
            self._ledger.count_episodes(scenario, episodes)
            self._queue_remainder(failure, scenario)
            return f"the scenario {scenario.occasion} in {file.path} has its cause"
        return ""

    def _save(self, failure: Failure, draft: Scenario | None, *, confirm: bool) -> None:
        state = State.QUEUED if confirm else State.UNCONFIRMED
        home = self._ledger.file_for(failure)
        if draft is not None and home is not None and draft not in home.scenarios:
            self._ledger.remove(draft, f"its reduced form belongs to {home.path}")
            draft = None
        rate = None if self._confirmer.is_exact(failure) else FailureRate(0, 0)
        if draft is None:
            episodes = episodes_of(failure)
            scenario = Scenario(failure, failure.signature, state, rate=rate, episodes=episodes)
            self._ledger.add(scenario, self._remark_on(failure))
        else:
            # The next hunt will meet it with the symptom of the draft again.
            symptoms = dict.fromkeys((*failure.signature.symptoms, *draft.signature.symptoms))
            scenario = draft
            scenario.signature = replace(failure.signature, symptoms=tuple(symptoms))
            scenario.failure, scenario.state = failure, state
            scenario.notes, scenario.rate = (NOT_REPLAYED,), rate
            self._ledger.update(scenario)
            self._ledger.report(scenario, failure)
        file = self._ledger.file_of(scenario)
        assert file is not None
        if confirm:
            is_urgent = failure.advisory is None or self._stats.is_strict
            # Whether a schedule has an unclaimed cause decides the exit status.
            is_urgent |= not failure.signature.cause.place and not self._is_satisfied()
            urgency = _Urgency.FINDING if is_urgent else _Urgency.ADVISORY
            is_exclusive = not failure.signature.cause.place or scenario is file.scenarios[0]
            self._enqueue(urgency, failure, partial(self._confirm, scenario), is_exclusive)
        else:
            if rate is not None:
                urgency = _Urgency.FINDING if failure.advisory is None else _Urgency.ADVISORY
                replay = partial(self._replay_draft, scenario, failure)
                self._enqueue(urgency, failure, replay, is_exclusive=False)
            self._enqueue(_Urgency.OPTIONAL, failure, partial(self._join_parts, file))

    def _is_valid(self, failure: Failure) -> bool:
        return (failure.trial.base.location, failure.violation.key) not in self._invalid_checks

    def _has_met(self, failure: Failure) -> bool:
        """An advisory does not count for a failure that breaks a promise."""
        services, symptom = failure.signature.services, failure.symptom
        saved = (
            (file.advisory, each.signature.services, each.signature.symptoms)
            for file, each in self._ledger.scenarios()
        )
        others = (
            (each.advisory, tuple(sorted(base.services)), (symptom_of(each.violation, base),))
            for each in self._stats.findings
            for base in [each.trial.base]
        )
        return any(
            own == services and symptom in symptoms and (advisory is None or failure.advisory)
            for advisory, own, symptoms in (*saved, *others)
        )

    def _draft_of(self, failure: Failure, replaces: Trial | None) -> Scenario | None:
        """Return the unconfirmed scenario of which a failure is the reduced form."""
        for _, each in self._ledger.scenarios():
            if each.state is not State.UNCONFIRMED:
                continue
            draft = each.failure
            # A shared cluster may notice an outage by its flows, before any check of the plan does.
            was_outage = (
                is_outage(draft.violation) or draft.violation.kind is ResultKind.FLOWS_STOPPED
            )
            is_same_outage = was_outage and is_outage(failure.violation)
            if draft.trial is replaces and (is_same_outage or draft.symptom == failure.symptom):
                return each
            if failure.signature.cause.place and each.signature == failure.signature:
                return each
        return None

    def _scenario_for(
        self, failure: Failure, own: Scenario | None = None
    ) -> tuple[FindingFile, Scenario] | None:
        """Return another scenario of this hunt that has the symptom and the cause of a failure."""
        # A scenario that has just been shrunk is worth more than one that waits for that.
        is_shrunk = own is not None and own.state is State.QUEUED
        candidates = (
            (file, each)
            for file, each in self._ledger.scenarios()
            if not (is_shrunk and each.state is State.QUEUED)
            if each is not own and each.signature.covers(failure.signature)
            if file.advisory is None or failure.advisory is not None
        )
        return next(candidates, None)

    def _earlier_scenario(self, failure: Failure) -> EarlierScenario | None:
        """A known bug comes first, because a schedule may have the faults of several scenarios.

        One that only resembles the failure comes last, so that it hides no regression.
        """
        scenarios = self._history.with_symptom_of(failure)
        candidates = [each for each in scenarios if each.explains(failure)]
        candidates = candidates or [each for each in scenarios if each.probably_explains(failure)]
        return min(candidates, key=lambda each: not each.known_bug(failure), default=None)

    def _remark_on(self, failure: Failure) -> str:
        for earlier in self._history.with_symptom_of(failure):
            reason = earlier.known_bug(failure)
            what = f"The known bug {earlier.file.path} ({reason})" if reason else earlier.file.path
            return f"{what} has the same symptom, but not this cause."
        return ""

    def _meet_again(
        self, earlier: EarlierScenario, failure: Failure, episodes: list[Episode]
    ) -> None:
        self._ledger.add_earlier(earlier, failure, episodes)
        kinds = earlier.kinds
        if not earlier.explains(failure):
            self._ledger.add_further_cause(earlier, failure)
            kinds = earlier.harsher_kinds(failure)
        self._queue_remainder(failure, kinds)
        # `planc run` fails once a known bug is fixed. Any other file may be the regression test of
        # a fixed bug, and a file without a signature may fail in another way.
        is_same_advisory = earlier.is_advisory and failure.signature.cause.place
        if earlier.signature is not None and (earlier.known_bug(failure) or is_same_advisory):
            return
        key = earlier, failure.symptom
        if key not in self._rechecks:
            self._rechecks[key] = []
            self._enqueue(_Urgency.FINDING, failure, partial(self._recheck, earlier, failure))
        if (waiting := self._rechecks[key]) is not None:
            waiting.append(failure)

    def _enqueue(
        self,
        urgency: _Urgency,
        failure: Failure,
        run: Callable[[], None],
        is_exclusive: bool = True,
    ) -> None:
        with self._queue_lock:
            self._queue.append(_Job(urgency, failure.symptom, run, is_exclusive))

    def _queue_remainder(self, failure: Failure, known: Scenario | tuple[str, ...]) -> None:
        trial = failure.trial
        if trial.episode is None and not trial.is_at_points and trial.schedule[1:]:
            run = partial(self._run_remainder, failure, known)
            self._enqueue(_Urgency.OPTIONAL, failure, run, is_exclusive=False)

    # --- the queued runs --------------------------------------------------------------------------

    def _confirm(self, scenario: Scenario) -> None:
        with self._lock:
            if (file := self._ledger.file_of(scenario)) is None or self._is_redundant(scenario):
                return
            is_first = not any(each.state is State.CONFIRMED for each in file.scenarios)
        original = scenario.failure
        if self._needs_own_faults(original):
            return

        def on_repeated(failure: Failure) -> None:
            with self._lock:
                self._ledger.report(scenario, failure)

        stage = _confirmation_of(original.trial)
        confirmation = stage(self._confirmer, original, on_repeated, is_first=is_first)
        self._stats.shrinking.append(original.violation)
        try:
            confirmation.run()
        finally:
            self._stats.shrinking.remove(original.violation)
        with self._lock:
            self._conclude(scenario, confirmation)
            file = self._ledger.file_of(scenario)
        if file is not None:
            self._join_parts(file)

    def _replay_draft(self, scenario: Scenario, failure: Failure) -> None:
        def is_current() -> bool:
            return scenario.failure is failure and self._ledger.file_of(scenario) is not None

        with self._lock:
            if not is_current():
                return
        replay = PlainReplay(self._confirmer, failure, lambda _: None, is_first=False)
        replay.run()
        with self._lock:
            if is_current():
                scenario.notes, scenario.rate = replay.notes, replay.rate
                self._ledger.update(scenario)
                self._announce_notes(scenario)

    def _conclude(self, scenario: Scenario, confirmation: Confirmation) -> None:
        original, failure = scenario.failure, confirmation.failure
        if self._ledger.file_of(scenario) is None:
            return
        if confirmation.doubt and failure.violation.kind is ResultKind.SUITE_FAILED:
            why = f"{confirmation.doubt}: {failure.violation.measured}"
            what = f"{failure.trial.base.location}: a failure of `{failure.violation.text}`"
            self._stats.withdrawn[what] = why
            self._ledger.remove(scenario, why)
            return
        # A comparison run may have reduced it to a cause that is on record.
        has_changed = failure.signature != original.signature
        has_changed |= failure.advisory != original.advisory
        if has_changed and (reason := self._explain(failure, scenario.episodes, scenario)):
            self._ledger.remove(scenario, reason)
        else:
            self._improve(scenario, confirmation)
        # The smaller scenario may have lost a check that only seemed to fail for the same reason.
        for each in (original.violation, *original.of_history):
            if symptom_of(each, original.trial.base) not in failure.signature.symptoms:
                result = replace(original.result, folder=original.result.kept)
                self._examine(replace(original, result=result, violation=each, others=()))

    def _improve(self, scenario: Scenario, confirmation: Confirmation) -> None:
        original, failure = scenario.failure, confirmation.failure
        signature = failure.signature
        if signature.cause.place and original.trial.script is not None:
            # Later hunts meet the step under the name that this one found, not under another.
            signature = scenario.signature
        occasion = scenario.occasion
        scenario.failure, scenario.signature, scenario.state = failure, signature, State.CONFIRMED
        scenario.notes, scenario.catches = confirmation.notes, confirmation.catches
        scenario.rate = confirmation.rate
        self._ledger.update(scenario)
        self._announce_notes(scenario, is_smaller=scenario.occasion != occasion)

    def _announce_notes(self, scenario: Scenario, *, is_smaller: bool = False) -> None:
        file = self._ledger.file_of(scenario)
        assert file is not None
        heading = f"{file.path}, {scenario.occasion}:"
        if scenario is file.scenarios[0] or scenario.is_unconfirmed:
            self._ledger.notice(" ".join((heading, *scenario.notes)))
        elif is_smaller:
            self._ledger.notice(f"{heading} the scenario is now smaller.")

    def _is_redundant(self, scenario: Scenario) -> bool:
        """Remove a scenario if another has shrunk to a part of its faults since it was saved."""
        for file, other in self._ledger.scenarios():
            is_as_grave = file.advisory is None or scenario.failure.advisory is not None
            if (
                other.state is State.CONFIRMED
                and is_as_grave
                and other.signature.covers(scenario.signature)
            ):
                self._ledger.count_episodes(other, scenario.episodes)
                self._ledger.remove(scenario, f"the scenario {other.occasion} has its cause")
                self._queue_remainder(scenario.failure, other)
                self._stats.duplicates += 1
                return True
        return False

    def _needs_own_faults(self, failure: Failure) -> bool:
        """Return whether an inferred check fails without the scenario's own faults, and drop it."""
        trial, violation = failure.trial, failure.violation
        if not trial.base.has_faults or violation.check not in trial.base.inferred_checks:
            return False
        comparison = replace(trial, schedule=trial.operator_actions, earlier=(), planted_bug=None)
        self._confirmer.on_purpose("comparison run without faults")
        result = self._confirmer.attempt(comparison, None, 0.0)
        if result.reproduced(violation) is None:
            return False
        self._unresolved.add("excluded", comparison, f"`{violation.text}`: {violation.measured}")
        with self._lock:
            self._invalid_checks.add((trial.base.location, violation.key))
            self._stats.withdrawn[f"{trial.base.location}: `{violation.text}`"] = _NEEDS_OWN_FAULTS
            for _, each in [*self._ledger.scenarios()]:
                if not self._is_valid(each.failure):
                    self._ledger.remove(each, _NEEDS_OWN_FAULTS)
        return True

    def _join_parts(self, file: FindingFile) -> None:
        """Move the scenarios with other declarations into the file, if they still fail there."""
        for scenario in [*file.scenarios]:
            with self._lock:
                is_settled = scenario in file.scenarios and scenario.state is not State.QUEUED
                before = scenario.plan
                if not is_settled or (fitted := file.fitted(scenario)) is None:
                    continue
                if fitted.text in scenario.passed_as:
                    continue
            failure = scenario.failure
            plan = PlanFile(file.path, fitted.text)
            result = self._confirmer.attempt(failure.trial, plan, failure.result.seconds)
            with self._lock:
                if scenario not in file.scenarios or scenario.plan is not before:
                    continue
                if has_symptom(result.violations, failure.symptom, failure.trial.base):
                    scenario.plan = fitted
                    self._ledger.save(file)
                else:
                    scenario.passed_as.add(fitted.text)
                    where = file.path_of(scenario)
                    self._ledger.notice(f"{file.path}, {scenario.occasion}: it is kept in {where}")

    def _recheck(self, earlier: EarlierScenario, failure: Failure) -> None:
        """Replay an earlier scenario. If it passes, the failures that it explained are new ones."""
        trial = replace(failure.trial, stop_at=failure.violation.check)
        is_refuted, has_failed = True, False
        self._confirmer.on_purpose("replay of an earlier finding")
        for _ in range(1 if self._confirmer.deterministic else _REAL_RECHECKS):
            # A plan that an edit has broken gives an error here. `planc check` reports that.
            result = self._confirmer.attempt(trial, earlier.plan, failure.result.seconds)
            symptoms = failure.signature.symptoms
            has_failed = any(has_symptom(result.violations, e, trial.base) for e in symptoms)
            if has_failed or result.verdict in UNFINISHED:
                is_refuted = False
                break
        with self._lock:
            key = earlier, failure.symptom
            waiting, self._rechecks[key] = self._rechecks[key] or [], None
            if has_failed:
                earlier.confirmed.add(failure.symptom)
                for each in waiting:
                    self._ledger.add_earlier(earlier, each, [])
            if not is_refuted:
                return
            earlier.refuted.add(failure.symptom)
            self._ledger.remove_earlier(earlier, failure)
            for each in waiting:
                self._examine(replace(each, result=replace(each.result, folder=each.result.kept)))

    def _run_remainder(self, failure: Failure, known: Scenario | tuple[str, ...]) -> None:
        """Run a schedule without the faults of its known cause, which may hide another bug, because
        a check reports only its first violation.
        """
        trial = replace(failure.trial, earlier=())
        kinds = known.signature.cause.kinds if isinstance(known, Scenario) else known
        rest = replace(trial, schedule=without_kinds(trial.schedule, set(kinds)))
        if failure.advisory is not None:
            rest = next(with_claimed_faults(trial), rest)
        if rest.schedule not in (trial.schedule, trial.operator_actions):
            self._confirmer.on_purpose("search for another bug among the other faults")
            result = self._confirmer.attempt(rest, None, failure.result.seconds)
            self.submit(rest, result, is_schedule=False)


def _confirmation_of(trial: Trial) -> type[Confirmation]:
    if trial.episode is not None:
        return EpisodeConfirmation
    return ScheduleConfirmation if trial.script is None else PointConfirmation
