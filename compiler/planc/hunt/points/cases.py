"""A trial at a point with all that a plan needs to repeat it, and the text of its fault."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum

from planc.hunt.plans.syntax_node_helpers import number, quantity
from planc.syntax import nodes as n
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import GENERATED, name, text
from planc.vocabulary.faults import FAULTS
from planc_runtime.results.failure_points import (
    DOWNTIME,
    Phase,
    Point,
    PointTrial,
)
from planc_vocabulary.faults import CRASHES, HEALED_BY_START
from planc_vocabulary.io_steps import Moment

_DOWNTIME = quantity(round(DOWNTIME * 1000), "ms")
FOR = f"for {printed(_DOWNTIME)}"
_WITHOUT_LATER_LOAD = (None, Phase.START, Phase.CATCH_UP)
_EARLY = 0.5
"""The seconds of a load in which no write may have been acknowledged yet."""


@dataclass(frozen=True, eq=False)
class Case:
    point: Point
    trial: PointTrial
    is_first_start: bool = False

    def at_occurrence(self, occurrence: int) -> Case:
        return replace(self, point=self.point.model_copy(update={"occurrence": occurrence}))


class Age(IntEnum):
    """How much a cluster has been through before a trial."""

    NEW = 0
    RESTARTED = 1
    """A short load and a restart, which leave old data to lose."""
    LOADED = 2
    """Then the plan's load, with its compactions."""


@dataclass(frozen=True)
class Recipe:
    """A case, and what happens to its cluster before and after it."""

    case: Case
    age: Age = Age.NEW
    rounds: int = 0
    """How often the operations are then sent without a fault."""
    earlier: tuple[Case, ...] = ()
    restarts_again: bool = False
    """Whether more operations and a restart follow. They show the damage of a bad repair, such as
    records behind a torn one."""

    @property
    def can_pass(self) -> bool:
        """Whether the plan has data at risk. Otherwise it would be inconclusive after a fix."""
        point = self.case.point
        is_early = point.phase is Phase.LOAD and self.age is Age.NEW and point.seconds < _EARLY
        if is_early or self.case.is_first_start or point.phase is Phase.FIRST_LOAD:
            return self.restarts_again
        # Each trial overwrites the keys of the one before.
        return not self.earlier or self.age > Age.NEW


def plain_fault(kind: str, node: str) -> str:
    return printed(n.Fault(GENERATED, kind, (name(node),)))


def fault_text(case: Case) -> str:
    """Print the fault of a case, such as `crash n1 before it syncs "wal" for 300ms`."""
    point, trial = case.point, case.trial
    # The rest of the load would overwrite what was lost, so the node stays down until it ends.
    stays_down = trial.kind in HEALED_BY_START and point.phase not in _WITHOUT_LATER_LOAD
    trigger = n.Trigger(
        GENERATED,
        trial.moment,
        None if point.node == trial.target else name(point.node),
        point.verb,
        text(point.label),
        name(point.peer.removeprefix("mock-")) if point.peer else None,
        number(point.occurrence) if point.occurrence > 1 else None,
    )
    fault = n.Fault(
        GENERATED,
        trial.kind,
        (name(trial.target),),
        amount=text(trial.partial) if trial.partial else None,
        pattern=text(trial.files) if trial.files else None,
        duration=_DOWNTIME if FAULTS[trial.kind].lasts and not stays_down else None,
        trigger=trigger,
    )
    return printed(fault)


def namings(case: Case, points: Sequence[Point]) -> Iterator[Case]:
    """Yield the case, and then other triggers for its place. A fix often renames or removes a step,
    and a regression test must still reach its fault.
    """
    yield case
    point, trial = case.point, case.trial
    yield replace(case, point=_any_label(point))
    earlier = [e for e in points[: trial.point] if (e.node, e.phase) == (point.node, point.phase)]
    if earlier and trial.kind in CRASHES and trial.moment is Moment.BEFORE:
        after = trial.model_copy(update={"moment": Moment.AFTER})
        yield replace(case, point=_any_label(earlier[-1]), trial=after)


def _any_label(point: Point) -> Point:
    return point.model_copy(update={"label": "*", "occurrence": point.verb_occurrence})
