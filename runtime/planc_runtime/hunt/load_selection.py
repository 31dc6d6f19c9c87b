"""Selection of the distinct steps of a whole load that no single operation makes.

They belong to inserts, compactions, checkpoints, rotations, timers, stops and catch-ups. Two steps
are the same point if they have the same name and the same neighbours.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import NamedTuple

from planc_runtime.interfaces.io_steps import IoStep, StepPattern
from planc_runtime.results.failure_points import Phase, Point
from planc_vocabulary.io_steps import Verb

_Pair = tuple[StepPattern, StepPattern]


class PhaseTrace(NamedTuple):
    phase: Phase
    steps: Sequence[IoStep]
    began: float


class _Found(NamedTuple):
    identity: tuple[object, ...]
    step: IoStep
    ends_series: bool


def select_load_points(traces: Sequence[PhaseTrace], name_of: Callable[[str], str]) -> list[Point]:
    """`name_of` returns the name that a plan uses for a host."""

    def patterns(*phases: Phase) -> set[StepPattern]:
        return {step.pattern for each in traces if each.phase in phases for step in each.steps}

    # A compaction may fall into one trace of the operations, but not into all.
    singles = [each.steps for each in traces if each.phase is Phase.OPERATIONS] or [()]
    usual = set.intersection(*({step.pattern for step in each} for each in singles))
    usual -= patterns(Phase.IDLE)
    pairs = set.intersection(*({pair for pair, _ in _pairs(each)} for each in singles))
    polls = {each for each in patterns(Phase.AFTER_LOAD, Phase.IDLE) if each.verb.is_message}
    covered = {
        Phase.FIRST_LOAD: usual | patterns(Phase.LOAD),
        Phase.LOAD: usual,
        Phase.AFTER_LOAD: usual | patterns(Phase.LOAD),
        Phase.STOP: set(),
        Phase.START: patterns(Phase.RECOVERY),
        Phase.CATCH_UP: usual | patterns(Phase.RECOVERY, Phase.IDLE),
    }
    points: list[Point] = []
    for trace in (each for each in traces if each.phase in covered):
        steps = [e for e in trace.steps if e.verb is not Verb.ANSWERS and e.pattern not in polls]
        if trace.phase is Phase.CATCH_UP:
            # The messages of a catch-up depend on who leads, and on when its retries come.
            steps = [each for each in steps if not each.verb.is_message]
        found = [*_unusual(steps, covered[trace.phase])]
        if trace.phase is Phase.LOAD:
            # A compaction may rewrite the very file to which each operation appends.
            found += (
                _Found(pair, step, ends_series=False)
                for pair, step in _pairs(trace.steps)
                if step.pattern in usual and pair not in pairs
            )
        points += _points(trace, found, name_of)
    return points


def _unusual(steps: Sequence[IoStep], covered: Collection[StepPattern]) -> Iterator[_Found]:
    for node in dict.fromkeys(each.node for each in steps):
        own = [each for each in steps if each.node == node]
        places = [place for place, each in enumerate(own) if each.pattern not in covered]
        # Other threads put usual steps anywhere, so those are no neighbours. The first and the last
        # step are, which makes the first compaction look like the second.
        ring = [own[place].pattern for place in places]
        for index, place in enumerate(places):
            is_repeated = ring[(index + 1) % len(ring)] == ring[index]
            ends_series = places[index + 1 : index + 2] != [place + 1]
            yield _Found((ring[index - 1], ring[index], is_repeated), own[place], ends_series)


def _pairs(steps: Sequence[IoStep]) -> Iterator[tuple[_Pair, IoStep]]:
    """Yield each file step with the one before it, unless its node has answered in between."""
    previous: dict[str, StepPattern] = {}
    for step in steps:
        if step.verb is Verb.ANSWERS:
            previous.pop(step.node, None)
        elif not step.verb.is_message:
            if step.node in previous:
                yield (previous[step.node], step.pattern), step
            previous[step.node] = step.pattern


def _points(
    trace: PhaseTrace, found: Sequence[_Found], name_of: Callable[[str], str]
) -> Iterator[Point]:
    groups: dict[object, list[_Found]] = {}
    # A stop and a start happen once, so each of their steps is a place of its own.
    is_single = trace.phase in (Phase.STOP, Phase.START)
    for each in found:
        groups.setdefault(id(each) if is_single else each.identity, []).append(each)
    # The second compaction has more to destroy than the first: what the first has written.
    chosen = {id(group[:2][-1].step): group for group in groups.values()}
    alike = Counter[object]()
    for step in trace.steps:
        alike[step.node, step.verb, step.peer] += 1
        if group := chosen.get(id(step)):
            yield Point(
                node=name_of(step.node),
                verb=step.verb,
                label=step.label,
                peer=name_of(step.peer),
                occurrence=step.ordinal,
                verb_occurrence=alike[step.node, step.verb, step.peer],
                phase=trace.phase,
                seconds=step.time - trace.began,
                frequency=len(group),
                ends_series=any(each.ends_series for each in group),
                neighbours="" if is_single else ", ".join(map(str, group[0].identity)),
            )
