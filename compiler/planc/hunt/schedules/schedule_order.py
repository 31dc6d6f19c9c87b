"""The order of a hunt's random schedules: claimed faults, then unclaimed ones.

Each base scenario gets a schedule before any gets a second random one.
"""

from collections import Counter
from collections.abc import Container, Sequence
from random import Random

from planc.hunt.incidents.opening import distinct_loads
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.unclaimed_faults import unclaimed_kinds
from planc.hunt.schedules.shared_clusters import MAX_ROUNDS, can_share, with_rounds
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import Trial

_ANY_NODE_WEIGHT = 3
"""The relative weight of a base scenario whose clients call any node."""
_WINDOW_SHARE = 0.2
"""On real servers, the share of the remaining time that the faults of one schedule may take."""
_SHARED_SHARE = 0.3
"""The same for all schedules that share a cluster."""


class ScheduleOrder:
    """A schedule depends only on the seed and its number. The caller serializes the calls."""

    def __init__(
        self, bases: Sequence[BaseScenario], generator: TrialGenerator, seed: int, budget: Budget
    ) -> None:
        self._generator = generator
        self._seed = seed
        self._budget = budget
        self._turns = _turns(bases, distinct_loads(bases), Random(seed))
        self._generated: Counter[str] = Counter()
        """The number of schedules of each stage."""

    @property
    def generated(self) -> int:
        return self._generated.total()

    def count_opening(self, clusters: int) -> None:
        """Count each cluster of the opening as one schedule."""
        self._generated["opening"] += clusters

    def next_trial(self, excluded: Container[str]) -> Trial | None:
        """Return the next trial of a base scenario whose location is not excluded."""
        generator, budget = self._generator, self._budget
        bases = [each for each in self._turns if each.location not in excluded]
        if not bases or not budget.allows_schedule(self.generated):
            return None
        if not budget.deterministic:
            generator.window_limit = budget.remaining() * _WINDOW_SHARE * 1000
        is_late = budget.is_in_last_stage(self.generated)
        extras = []
        if is_late:
            extras = [
                (base, kind)
                for base in bases
                for kind in unclaimed_kinds(base)
                if kind not in generator.unsupported
            ]
        if not extras:
            number = self._count("claimed")
            base = bases[(number - 1) % len(bases)]
            trial = generator.generate(base, Random(f"{self._seed}/{number}"))
            return self._with_more_schedules(trial, len(bases))
        number = self._count("unclaimed")
        base, kind = extras[number % len(extras)]
        return generator.generate(base, Random(f"{self._seed}/extra/{number}"), kind)

    def _with_more_schedules(self, first: Trial, turns: int) -> Trial:
        """On real servers, use a cluster for as many schedules as its share of the time allows."""
        budget = self._budget
        if budget.deterministic or self._generator.is_plain or not can_share(first):
            return first
        if any(each.has_leader for each in first.base.fault_models):
            # The strategies choose the cluster and the load together with the faults.
            return first
        seconds = max(budget.slowest, (first.load_duration or 0) / 1000)
        count = min(MAX_ROUNDS, budget.remaining() * _SHARED_SHARE / turns / seconds)

        def draw() -> Trial | None:
            if budget.is_in_last_stage(self.generated) or not budget.allows_schedule(
                self.generated
            ):
                return None
            random = Random(f"{self._seed}/shared/{self.generated}")
            other = self._generator.generate(first.base, random)
            if not can_share(other) or other.base.fault_models != first.base.fault_models:
                return None
            self._count("shared")
            return other

        return with_rounds(first, int(count), draw)

    def _count(self, stage: str) -> int:
        self._generated[stage] += 1
        return self._generated[stage]


def _turns(
    bases: Sequence[BaseScenario], opened: Sequence[BaseScenario], random: Random
) -> list[BaseScenario]:
    """Order the base scenarios so that none gets a second turn before each has had one."""
    first = random.sample(bases, len(bases))
    first.sort(key=lambda base: any(base is each for each in opened))
    return first + [each for each in first if each.routes_to_any_node] * (_ANY_NODE_WEIGHT - 1)
