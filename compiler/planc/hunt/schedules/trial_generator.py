"""Generator of random test cases for `planc hunt`, each with a cluster, a workload and a fault
schedule.
"""

import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from random import Random

from planc.hunt.plans.syntax_node_helpers import GENERATED, call, name
from planc.hunt.scenarios.base_scenario import COUNTED_LOAD_SECONDS, BaseScenario, Load
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.parameter_variation import (
    NODES,
    ParameterRange,
    resize_cluster,
    scale_workloads,
)
from planc.hunt.schedules.failover_measurement import Failover
from planc.hunt.schedules.fault_schedule import (
    Schedule,
    ScheduledFault,
    expected_end,
    round_up_to_seconds,
    sort_by_time,
)
from planc.hunt.schedules.fault_schedule_strategies import (
    RANDOM_FAULTS,
    Strategy,
    applicable_strategies,
    generate_schedule,
)
from planc.hunt.schedules.random_schedules import random_schedule
from planc.hunt.schedules.shared_clusters import is_repeatable
from planc.hunt.schedules.stack_schedules import stack_schedule
from planc.hunt.schedules.upgrade_schedules import with_upgrades
from planc.hunt.trials.trial import Trial
from planc.syntax import nodes as n

SEED_RANGE = 10_000
_VARIANT_PROBABILITY = 0.7
"""The share of trials that use the cluster of another plan."""
_OWN_FAULTS_PROBABILITY = 0.1
"""The share of trials that include the scenario's own faults."""
_ACTION_PROBABILITY = 0.75
"""The share of a scenario's trials that include one of its actions."""
_WINDOW_TIME_SCALES, _MAX_WINDOW = 14, 20_000
"""The window in which faults are injected, in time scales and at most in milliseconds. Many short
runs find more bugs than one long run."""
_LEAD, _TAIL = 2000, 3000
"""Milliseconds of additional load around a schedule whose history was too thin for its checks."""
_MIN_WINDOW = 4000
_EXTRA_ATTEMPTS = 30
_CALIBRATION_OUTAGE = 10_000
"""Milliseconds for which the leader is removed to measure the failover time."""


class TrialGenerator:
    """Generates trials. `calibrate` runs a trial and returns the failover that it observed."""

    def __init__(
        self,
        planted_bug: str | None,
        ranges: Sequence[ParameterRange],
        calibrate: Callable[[Trial], Failover | None],
        deterministic: bool = True,
    ) -> None:
        self._planted_bug = planted_bug
        self._ranges = ranges
        self._calibrate = calibrate
        self._deterministic = deterministic
        self._failovers: dict[object, Failover | None] = {}
        self.unsupported: set[str] = set()
        """The kinds of faults that the backend has refused."""
        self.window_limit = math.inf
        """Milliseconds to which the faults of a trial are confined, so that it ends in time."""
        self.is_plain = False
        """Whether to generate plain random schedules instead of following strategies."""

    def generate(self, base: BaseScenario, random: Random, extra_kind: str = "") -> Trial:
        """Generate a trial. With `extra_kind`, it contains that unclaimed kind of fault."""
        for _ in range(_EXTRA_ATTEMPTS):
            # Some bugs need the fault together with others, and others are clearest without them.
            alone = bool(extra_kind) and not self.is_plain and random.random() < 0.4
            adjust = partial(self._models, extra_kind, alone)
            trial = self._trial(base, random, adjust)
            kinds = [getattr(each.statements[0], "kind", None) for each in trial.schedule]
            if not extra_kind or extra_kind in kinds:
                break
        return replace(_with_action(trial, random), extra_kind=extra_kind)

    def opening_trial(self, fixed: Trial, random: Random) -> Trial:
        """Complete an episode with a seed and with the scenario's own actions."""
        base = replace(fixed.base, variants=())
        if fixed.episode is not None and fixed.episode.incident.has_action:
            # Its schedule has the action already.
            base = replace(base, own_schedule=(), upgrades=None)
        trial = self._with_schedule(base, _after_operator(base, fixed.schedule, 1000), random)
        length = fixed.load_duration if is_repeatable(base) else trial.load_duration
        if length and base.load_checks:
            # A measure must not consist of little else than the outage.
            length = max(2 * length, round((base.target_load.seconds or 0) * 1000))
        return replace(
            trial, load_duration=length, extra_kind=fixed.extra_kind, episode=fixed.episode
        )

    def _models(self, extra_kind: str, alone: bool, base: BaseScenario) -> list[FaultModel]:
        """Return the fault models for generation. Those of the trial remain the claimed ones."""
        models = (each.with_kind(extra_kind, alone=alone) for each in base.fault_models)
        return [each.without_kinds(self.unsupported) for each in models]

    def _trial(
        self,
        base: BaseScenario,
        random: Random,
        models_of: Callable[[BaseScenario], list[FaultModel]],
    ) -> Trial:
        sizes = {len(variant.fault_models[0].nodes) for variant in base.variants}
        sizes.update(int(size.value) for e in self._ranges if e.name == NODES for size in e.values)
        base = self._vary_cluster(base, random)
        if base.is_stack or self.is_plain:
            return self._trial_without_strategy(base, random, models_of(base))
        usable = [index for index, model in enumerate(models_of(base)) if model.usable_kinds]
        index = random.choice(usable or [0])
        strategies = applicable_strategies(
            models_of(base)[index],
            deterministic=self._deterministic,
            max_size=max(sizes, default=0),
        )
        strategy = random.choice(strategies)
        if strategy.cluster_size and strategy.cluster_size in sizes and random.random() < 0.9:
            base = resize_cluster(base, strategy.cluster_size)
        model = models_of(base)[index]
        if model.has_leader and (failover := self._failover(base, index)):
            model = replace(
                model, time_scales=(failover.duration,), epoch_fields=failover.epoch_fields
            )
        time_scale = random.choice(model.time_scales)
        window = min(_WINDOW_TIME_SCALES * time_scale, self._max_window())
        if base.is_counted:
            window = int(COUNTED_LOAD_SECONDS * 1000)
        schedule: Schedule = ()
        if model.usable_kinds:
            schedule = generate_schedule(random, model, strategy, time_scale, window)
        for other in models_of(base):
            if other.cluster != model.cluster and other.usable_kinds and random.random() < 0.3:
                schedule += generate_schedule(random, other, RANDOM_FAULTS, time_scale, window)
        schedule = sort_by_time(_merge_own_schedule(random, base, schedule, time_scale))
        if base.upgrades:
            schedule = sort_by_time(with_upgrades(random, base.upgrades, schedule, model.max_down))
        load_duration = round_up_to_seconds(expected_end(schedule) + 2 * time_scale)
        return Trial(
            base=_vary_load(base, strategy, random),
            schedule=schedule,
            load_duration=None if base.is_counted else load_duration,
            seed=random.randrange(SEED_RANGE),
            invariants=base.invariants,
            planted_bug=self._planted_bug,
        )

    def _trial_without_strategy(
        self, base: BaseScenario, random: Random, models: Sequence[FaultModel]
    ) -> Trial:
        window = int(COUNTED_LOAD_SECONDS * 1000) if base.is_counted else self._max_window()
        if self.is_plain:
            schedule = random_schedule(random, models, min(window, _WINDOW_TIME_SCALES * 1000))
        else:
            schedule = stack_schedule(random, models, window)
        return self._with_schedule(base, _merge_own_schedule(random, base, schedule, 1000), random)

    def _with_schedule(
        self, base: BaseScenario, faults: Iterable[ScheduledFault], random: Random
    ) -> Trial:
        schedule, models = sort_by_time(faults), base.fault_models
        if base.upgrades:
            max_down = None if base.is_stack else min(each.max_down for each in models)
            schedule = sort_by_time(with_upgrades(random, base.upgrades, schedule, max_down))
        load_duration = round_up_to_seconds(expected_end(schedule) + 2000)
        return Trial(
            base=base,
            schedule=schedule,
            load_duration=None if base.is_counted else load_duration,
            seed=random.randrange(SEED_RANGE),
            invariants=base.invariants,
            planted_bug=self._planted_bug,
        )

    def _max_window(self) -> int:
        return int(min(_MAX_WINDOW, max(_MIN_WINDOW, self.window_limit)))

    def _vary_cluster(self, base: BaseScenario, random: Random) -> BaseScenario:
        if base.variants and random.random() < _VARIANT_PROBABILITY:
            # Small clusters are cheap, and a fault is more likely to hit the node that matters.
            weights = [1 / len(variant.fault_models[0].nodes) ** 2 for variant in base.variants]
            [variant] = random.choices(base.variants, weights)
            base = base if not self.is_plain and self._fails_over_slowly(variant) else variant
        for each in self._ranges:
            base = each.apply(base, random.choices(each.values, (3, 1, 2))[0])
        return replace(base, variants=())

    def _fails_over_slowly(self, base: BaseScenario) -> bool:
        """Return whether a trial would be too short for several failovers."""
        if not base.fault_models[0].has_leader:
            return False
        failover = self._failover(base, 0)
        return failover is None or failover.duration * _WINDOW_TIME_SCALES > 2 * _MAX_WINDOW

    def _failover(self, base: BaseScenario, index: int) -> Failover | None:
        """Return a cluster's failover. It is measured once for each set of time parameters."""
        key, model = (base.services, index, _time_parameters(base)), base.fault_models[index]
        kind = next((e for e in ("pause", "isolate", "crash") if e in model.usable_kinds), None)
        if kind and key not in self._failovers:
            statement = n.Fault(GENERATED, kind, (call("leader", name(model.cluster)),))
            fault = ScheduledFault(1000, _CALIBRATION_OUTAGE, (statement,))
            low_load = scale_workloads(base, "rate", lambda rate: min(rate, 5))
            low_load = replace(low_load, steps=low_load.steps[: low_load.target_index + 1])
            trial = Trial(low_load, (fault,), fault.end, 0, planted_bug=self._planted_bug)
            self._failovers[key] = self._calibrate(trial)
        return self._failovers.get(key)


def _with_action(trial: Trial, random: Random) -> Trial:
    """Add one of the team's actions at a random time."""
    base = trial.base
    has_own = any(each.from_scenario for each in trial.schedule)
    if not base.actions or has_own or random.random() >= _ACTION_PROBABILITY:
        return trial
    max_down = None if base.is_stack else min(each.max_down for each in base.fault_models)
    action = random.choice(base.actions).entry
    schedule = sort_by_time(with_upgrades(random, action, trial.schedule, max_down))
    length = trial.load_duration and max(trial.load_duration, expected_end(schedule))
    return replace(trial, schedule=schedule, load_duration=length)


def with_more_load(trial: Trial) -> Trial:
    """Return the same faults with the plan's own workloads, and more load around them."""
    planned = {each.name.id: each for each in trial.base.planned_workloads}
    declarations = tuple(
        planned.get(each.name.id, each) if isinstance(each, n.Workload) else each
        for each in trial.base.declarations
    )
    steps = tuple(
        replace(e, rate=e.planned_rate) if isinstance(e, Load) and e.planned_rate else e
        for e in trial.base.steps
    )
    return replace(
        trial,
        base=replace(trial.base, declarations=declarations, steps=steps),
        schedule=tuple(replace(each, at=each.at + _LEAD) for each in trial.schedule),
        load_duration=trial.load_duration and trial.load_duration + _LEAD + _TAIL,
    )


def _time_parameters(base: BaseScenario) -> tuple[tuple[str, float, str], ...]:
    parameters = []
    for item in (item for cluster in base.clusters for item in cluster.body):
        match item:
            case n.Setting(arguments=(n.Name() as key, n.Quantity(unit="s" | "ms") as time)):
                parameters.append((key.id, time.value, time.unit))
    return tuple(sorted(parameters))


def _merge_own_schedule(
    random: Random, base: BaseScenario, schedule: Schedule, time_scale: int
) -> list[ScheduledFault]:
    """Add the scenario's operator actions, and occasionally its faults as well."""
    if base.own_schedule and random.random() < _OWN_FAULTS_PROBABILITY:
        mild = (fault for fault in schedule if not fault.nodes_down and random.random() < 0.3)
        return [*base.own_schedule, *mild]
    return _after_operator(base, schedule, time_scale)


def _after_operator(
    base: BaseScenario, schedule: Schedule, time_scale: int
) -> list[ScheduledFault]:
    actions = [each for each in base.own_schedule if each.is_operator_action]
    # The actions come before the faults, because a call without a response would end the run.
    early = [replace(each, at=(index + 1) * time_scale) for index, each in enumerate(actions)]
    offset = (len(actions) + 1) * time_scale if actions else 0
    return [*early, *(replace(fault, at=fault.at + offset) for fault in schedule)]


def _vary_load(base: BaseScenario, strategy: Strategy, random: Random) -> BaseScenario:
    if base.load_checks:
        return base
    if random.random() < 0.6 and not base.is_counted:
        # Operations conflict more often on few keys.
        divisor = random.choice((4, 16))
        base = scale_workloads(base, "keys", lambda count: max(min(count, 3), count // divisor))
    if strategy.load == "light":
        share = random.choice((0.05, 0.2))
        return scale_workloads(base, "rate", lambda rate: max(2, rate * share))
    if base.is_rate_limited and (strategy.load == "many clients" or random.random() < 0.5):
        return scale_workloads(
            base, "clients", lambda count: max(count, min(4 * count, 32)) if count > 1 else 1
        )
    return base
