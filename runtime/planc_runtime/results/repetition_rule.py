"""The rule that decides whether a scenario is repeated alone, because others ran beside it.

The dispatchers of pytest and a hunt each observe what may have disturbed a scenario, and none of
them decides what that excuses. `engine/attempts` decides on the runs within one scenario.
"""

from enum import Enum, auto

from planc_runtime.results.summary import ScenarioVerdict
from planc_runtime.results.verdict_rule import JUDGED


class Disturbance(Enum):
    EVICTED = auto()
    """The guard stopped the scenario, because it could not keep it apart from others."""
    STARVED = auto()
    """It lacked CPU time."""


def is_repeated_alone(
    verdict: ScenarioVerdict,
    disturbance: Disturbance,
    *,
    is_certain: bool,
    is_known_bug: bool = False,
) -> bool:
    """`is_certain` says that no neighbour can have caused its violation, such as a lost write."""
    if disturbance is Disturbance.EVICTED:
        has_failed = verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR)
        # A known bug is repeated, because later scenarios need its data in order to pass.
        return is_known_bug or not (has_failed and is_certain)
    # A pass is repeated too, so that a rare bug gets no second chance to hide.
    return not is_certain and verdict in (*JUDGED, ScenarioVerdict.ERROR)
