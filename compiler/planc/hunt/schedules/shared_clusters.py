"""Random schedules that follow each other in one cluster, because real servers are slow to start.

Each is followed by the scenario's checks. The plan has the tag `in-rounds`, so these end as soon
as they hold, and the first violation ends the run.
"""

from collections.abc import Callable
from dataclasses import replace

from planc.hunt.scenarios.base_scenario import BaseScenario, Load
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult
from planc.syntax import nodes as n
from planc.syntax.traversal import walk

MAX_ROUNDS = 6
"""More schedules could exceed the timeout of a scenario, and make a failure slow to shrink."""


def can_share(trial: Trial) -> bool:
    """Return whether a trial leaves its cluster as it found it, except for the data."""
    has_own = any(each.from_scenario for each in trial.schedule)
    return is_repeatable(trial.base) and not (trial.extra_kind or has_own)


def is_repeatable(base: BaseScenario) -> bool:
    """Return whether a scenario's load and checks mean the same when they run again."""
    if base.acts_in_every_trial or base.load_checks or base.is_counted:
        return False
    later = base.steps[base.target_index + 1 :]
    return not any(
        isinstance(e, Load) or any(isinstance(p, n.Fault) for p in walk(e)) for e in later
    )


def with_rounds(first: Trial, count: int, draw: Callable[[], Trial | None]) -> Trial:
    """Return a trial with up to `count` schedules. `draw` generates another for the same base."""
    rounds = [first]
    while len(rounds) < count and (other := draw()) is not None:
        rounds.append(replace(first, schedule=other.schedule, load_duration=other.load_duration))
    return replace(rounds[-1], earlier=tuple(rounds[:-1]))


def until_last_fault(trial: Trial, result: TrialResult) -> Trial:
    """Return the trial without the schedules that its run did not reach."""
    rounds = (*trial.earlier, trial)[: len(result.rounds) or None]
    return replace(rounds[-1], earlier=rounds[:-1])
