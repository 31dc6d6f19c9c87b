"""Arrangement of the steps of a base scenario whose workloads include test commands (suites)."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from planc.hunt.plans.syntax_node_helpers import GENERATED
from planc.hunt.scenarios.base_scenario import BaseScenario, Load, Step
from planc.syntax import nodes as n

_LOAD_SECONDS = 10.0


def load_candidates(runs: Sequence[n.Run], suites: Collection[str]) -> Sequence[n.Run]:
    """Prefer a real load to a single execution. Of those, all but the last may only add data."""
    loads = [
        e for e in runs if e.body or e.duration or any(w.id not in suites for w in e.workloads)
    ]
    return loads or runs[-1:]


def with_suites_as_invariants(base: BaseScenario) -> BaseScenario:
    """Repeat the suites of the target load, and run those that follow it twice before it."""
    target, index = base.target_load, base.target_index
    if target.seconds is None and _has_only_suites(target, base):
        target = replace(target, seconds=_LOAD_SECONDS)
    before, after = list(base.steps[:index]), list[Step]()
    for step in base.steps[index + 1 :]:
        loaded = step.workloads if isinstance(step, Load) else ()
        names = tuple(e for e in loaded if e.id in base.suites and e not in target.workloads)
        before += (Load((each,), None, None, ()) for each in names * 2)
        if isinstance(step, Load) and _has_only_suites(step, base):
            # As a plain statement it is a check, which each round of a hunt repeats.
            after += (n.Run(GENERATED, (each,), None, None, ()) for each in names)
        else:
            after.append(step)
    return replace(base, steps=(*before, target, *after), target_index=len(before))


def without_suites(base: BaseScenario) -> BaseScenario:
    """Failure points need to know each operation, so they keep only the suites that add data."""
    later = base.steps[base.target_index :]
    steps: list[Step] = []
    for step in later:
        if isinstance(step, Load):
            own = tuple(each for each in step.workloads if each.id not in base.suites)
            steps.append(replace(step, workloads=own))
        elif not isinstance(step, n.Run):
            steps.append(step)
    return replace(base, steps=(*base.steps[: base.target_index], *steps)) if base.suites else base


def _has_only_suites(load: Load, base: BaseScenario) -> bool:
    return bool(load.workloads) and all(each.id in base.suites for each in load.workloads)
