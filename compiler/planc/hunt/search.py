"""Main loop of `planc hunt`, whose workers generate random fault schedules, run them and confirm
their failures.
"""

from __future__ import annotations

import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from dataclasses import dataclass, replace
from random import Random

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.failover_measurement import Failover
from planc.hunt.failure_confirmation import Confirmer
from planc.hunt.finding_store import Finding, FindingStore
from planc.hunt.parameter_variation import ParameterRange
from planc.hunt.stats import HuntStats, RunPurpose
from planc.hunt.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trial_executor import TrialExecutor
from planc.hunt.trial_generator import TrialGenerator
from planc.hunt.trial_result import TrialResult, TrialViolation, ViolationKey

_ANY_NODE_WEIGHT = 3
"""The relative weight of a base scenario whose clients call any node."""
_MAX_CONSECUTIVE_ERRORS = 5
"""A base scenario is excluded after this many consecutive errors or skips."""


@dataclass(frozen=True)
class Budget:
    """The limits on generating new schedules. A failure that is being shrunk is always finished."""

    schedules: int | None = None
    deadline: float | None = None
    """A time on the monotonic clock."""

    def is_spent(self, schedules: int) -> bool:
        is_late = self.deadline is not None and time.monotonic() >= self.deadline
        return is_late or schedules == self.schedules


UNLIMITED = Budget()


class Search:
    def __init__(
        self,
        bases: Sequence[BaseScenario],
        executor: TrialExecutor,
        store: FindingStore,
        seed: int,
        planted_bug: str | None,
        ranges: Sequence[ParameterRange] = (),
    ) -> None:
        self.stats = HuntStats()
        deterministic = executor.backend == "sim"
        self.generator = TrialGenerator(planted_bug, ranges, self._calibrate, deterministic)
        self._confirmer = Confirmer(self._replay, store, deterministic)
        self._bases = [
            base
            for base in bases
            for _ in range(_ANY_NODE_WEIGHT if base.routes_to_any_node else 1)
        ]
        Random(seed).shuffle(self._bases)
        self._executor = executor
        self._seed = seed
        self._generated = 0
        self._lock = threading.Lock()
        self._generator_lock = threading.Lock()
        self._consecutive_errors: Counter[str] = Counter()
        self._claimed: set[tuple[frozenset[str], ViolationKey]] = set()
        """The violations, by services, that have a finding or are being confirmed."""
        self._invalid_checks: set[tuple[str, ViolationKey]] = set()
        """The inferred checks, by base scenario, that fail without any fault."""

    def run(
        self,
        workers: int,
        budget: Budget,
        on_tick: Callable[[HuntStats], None],
        on_finding: Callable[[Finding], None],
    ) -> HuntStats:
        """Search until the budget is spent or the executor is stopped."""

        def work() -> None:
            while (attempt := self.run_next_trial(budget)) is not None:
                if (finding := self.investigate(*attempt)) is not None:
                    on_finding(finding)

        with ThreadPoolExecutor(workers, "worker") as pool:
            pending = {pool.submit(work) for _ in range(workers)}
            try:
                while pending:
                    on_tick(self.stats)
                    done, pending = wait(pending, 0.2, FIRST_EXCEPTION)
                    for future in done:
                        future.result()
            except BaseException:
                self._executor.stop()
                raise
        return self.stats

    def run_next_trial(self, budget: Budget = UNLIMITED) -> tuple[Trial, TrialResult] | None:
        """Generate and run one trial. Return None when the search is over."""
        while True:
            try:
                # The lock makes a schedule depend on the seed and its number, not on thread timing.
                with self._generator_lock:
                    bases = [e for e in self._bases if e.location not in self.stats.excluded]
                    if budget.is_spent(self._generated) or self._executor.stops or not bases:
                        return None
                    self._generated += 1
                    base = bases[self._generated % len(bases)]
                    trial = self.generator.generate(base, Random(f"{self._seed}/{self._generated}"))
                result = self._run(trial, None, RunPurpose.SCHEDULE)
            except InvalidTrialError as error:
                self._track_errors(base, TrialResult("error", reason=str(error)))
                self.stats.last_reasons["error"] = str(error)
            else:
                self._track_errors(base, result)
                return trial, result

    def investigate(self, trial: Trial, result: TrialResult) -> Finding | None:
        """Return the finding for a trial that caused a new violation.

        Violations that occur together are assumed to have one cause.
        """
        base = trial.base
        violations = [
            e for e in result.violations if (base.location, e.key) not in self._invalid_checks
        ]
        keys = {(base.services, each.key) for each in violations}
        with self._lock:
            if not keys or keys & self._claimed:
                self.stats.duplicates += bool(keys)
                return None
            self._claimed |= keys
        violation = violations[0]
        if self._fails_without_faults(trial, violation):
            self._invalid_checks.add((base.location, violation.key))
            self.stats.excluded[f"{base.location}: `{violation.text}`"] = (
                "it fails without any fault"
            )
        elif path := self._confirmer.known_finding(trial, violation):
            self.stats.known_findings[path] = violation.text
            return None
        else:
            self.stats.shrinking.append(violation)
            finding = self._confirmer.confirm(trial, violation)
            self.stats.shrinking.remove(violation)
            if finding is not None:
                self.stats.findings.append(finding)
                return finding
            if not self._executor.stops:
                self.stats.unreproduced.append(violation)
        with self._lock:
            self._claimed -= keys
        return None

    def _fails_without_faults(self, trial: Trial, violation: TrialViolation) -> bool:
        """Return whether an inferred check depends on the scenario's own faults."""
        if violation.check not in trial.base.inferred_checks:
            return False
        control = replace(trial, schedule=trial.operator_actions, planted_bug=None)
        return self._replay(control, None).reproduced(violation) is not None

    def _track_errors(self, base: BaseScenario, result: TrialResult) -> None:
        with self._lock:
            errors = self._consecutive_errors[base.location] + 1
            errors = errors if result.verdict in ("error", "skipped") else 0
            self._consecutive_errors[base.location] = errors
            if errors >= _MAX_CONSECUTIVE_ERRORS:
                self.stats.excluded[base.location] = result.reason

    def _calibrate(self, trial: Trial) -> Failover | None:
        return self._run(trial, None, RunPurpose.CALIBRATION).failover

    def _replay(self, trial: Trial, finding: PlanFile | None) -> TrialResult:
        return self._run(trial, finding, RunPurpose.REPLAY)

    def _run(self, trial: Trial, finding: PlanFile | None, purpose: RunPurpose) -> TrialResult:
        result = self._executor.run(trial, finding)
        if result.verdict not in ("interrupted", "not started"):
            with self._lock:
                self.stats.record(result, purpose)
        return result
