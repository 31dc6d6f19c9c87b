"""Generator of plain random fault schedules, the baseline with which strategies are compared."""

from collections.abc import Sequence
from random import Random

from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.schedules.fault_schedule import (
    Schedule,
    ScheduledFault,
    can_add,
    sort_by_time,
)
from planc.hunt.schedules.schedule_builder import ScheduleBuilder
from planc_vocabulary.faults import DOWN_KINDS

_MAX_FAULTS = 8
_TIME_SCALE = 1000
_MIN_DURATION, _MAX_DURATION = 100, 4000


def random_schedule(random: Random, models: Sequence[FaultModel], window: int) -> Schedule:
    """Draw each fault's cluster, kind, node, start and duration uniformly and independently."""
    usable = [model for model in models if model.usable_kinds]
    faults: list[ScheduledFault] = []
    for _ in range(random.randint(1, _MAX_FAULTS) if usable else 0):
        model = random.choice(usable)
        builder = ScheduleBuilder(random, model, _TIME_SCALE, window)
        builder.advance(random.randrange(100, window, 100))
        kind = random.choice(sorted(model.usable_kinds))
        together = kind in DOWN_KINDS and builder.tolerates_on_all_nodes(kind)
        target = builder.all_nodes if together and random.random() < 0.5 else builder.draw_node()
        builder.add(kind, target, random.randrange(_MIN_DURATION, _MAX_DURATION + 1, 100))
        faults += [each for each in builder.faults if can_add(each, faults, model.max_down)]
    return sort_by_time(faults)
