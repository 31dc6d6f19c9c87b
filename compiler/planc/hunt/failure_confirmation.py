"""Confirmation step of `planc hunt`, which shrinks a failing fault schedule, replays it, and saves
it if the failure reproduces.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import cache

from planc.hunt.finding_store import Finding, FindingStore
from planc.hunt.shrinker import isolate_faults, shrink
from planc.hunt.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trial_result import TrialResult, TrialViolation

REPLAYS = 10
"""On `sim`, all replays must fail. On real servers they measure the rate, and one is enough."""
_REAL_SHRINK_RUNS = 12
"""The limit on shrinking runs on real servers, where each run takes real time."""
_REAL_RECHECKS = 3
_STACK_SHRINK_RUNS, _STACK_REPLAYS = 7, 3
"""The limits for a real stack, which is slow to start. Replays continue until one has failed."""


@dataclass(frozen=True)
class Confirmer:
    run: Callable[[Trial, PlanFile | None], TrialResult]
    """See `TrialExecutor.run`."""
    store: FindingStore
    deterministic: bool
    """Whether the same plan always gives the same run."""

    def known_finding(self, trial: Trial, violation: TrialViolation) -> str | None:
        """Return the path of a saved finding that still reproduces the violation."""
        attempts = range(1 if self.deterministic else _REAL_RECHECKS)
        for plan in self.store.earlier_findings(trial, violation):
            # An edit may have broken the saved plan. `planc check` reports that.
            with suppress(InvalidTrialError):
                if any(self.run(trial, plan).reproduced(violation) for _ in attempts):
                    return plan.path
        return None

    def confirm(self, trial: Trial, violation: TrialViolation) -> Finding | None:
        """Shrink a failure and save it. Return None if it does not reproduce."""
        is_inferred = violation.check in trial.base.inferred_checks
        limit = _STACK_SHRINK_RUNS if trial.base.is_stack else _REAL_SHRINK_RUNS

        @cache
        def fails(candidate: Trial) -> bool:
            if not self.deterministic and fails.cache_info().misses > limit:
                return False
            if is_inferred and len(candidate.operator_actions) < len(trial.operator_actions):
                # Nodes may legitimately disagree after an incomplete operator procedure.
                return False
            try:
                return bool(self.run(candidate, None).reproduced(violation))
            except InvalidTrialError:
                return False

        if trial.base.is_stack and not self.deterministic:
            smaller = isolate_faults(trial, fails)
        else:
            smaller = shrink(trial, fails, violation.check)
        for candidate in dict.fromkeys((smaller, trial)):
            if (finding := self._replay(candidate, violation)) is not None:
                self.store.save(finding)
                return finding
        return None

    def _replay(self, trial: Trial, violation: TrialViolation) -> Finding | None:
        path = self.store.reserve_path(trial, violation)
        draft = self.store.format(trial, violation, path)
        failures: list[TrialResult] = []
        enough = _STACK_REPLAYS if trial.base.is_stack and not self.deterministic else REPLAYS
        runs = 0
        while runs < (enough if failures else REPLAYS):
            runs += 1
            if (result := self.run(trial, draft.plan)).reproduced(violation):
                failures.append(result)
            elif self.deterministic:
                return None
        if not failures:
            return None
        # The finding describes the shrunk schedule, not the original one.
        violation = failures[0].reproduced(violation) or violation
        rate = [] if self.deterministic else [f"It failed in {len(failures)} of {runs} runs."]
        return self.store.format(trial, violation, path, [*failures[0].timeline, *rate])
