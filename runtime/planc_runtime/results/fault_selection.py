"""Selection of the faults between a right answer and a wrong one, or before a failure.

The selection goes by time and by what a kind of fault can do. It proves no cause.
"""

from collections.abc import Iterable, Sequence
from itertools import takewhile
from math import inf

from planc_runtime.history.witness import Witness
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.story import StoryFault
from planc_vocabulary import faults as kinds

_SHOWN = 3
_NEAR = 1.0
"""The seconds for which a service may still work on a request, or still suffer from a fault."""
_DESTROYING_FILES = kinds.POWER_CUTS | kinds.DAMAGING
_BY_HARM = (_DESTROYING_FILES, kinds.KILLING_FAULTS | kinds.REPLACING, kinds.DOWN_KINDS)
"""The faults that can destroy data: on a disk, without a warning, and in memory."""

Faults = Sequence[FaultSummary]


def disturbances(faults: Faults) -> list[FaultSummary]:
    """Return the faults that were applied and end no other, in the order of their start."""
    applied = (each for each in faults if each.hold is not InjectionStatus.SKIPPED)
    return sorted((e for e in applied if e.kind not in kinds.HEALING_FAULTS), key=lambda e: e.start)


def overlapping(faults: Faults, start: float, end: float) -> list[FaultSummary]:
    return [each for each in faults if each.start <= end and start <= _end(each)]


def unharmed(periods: Iterable[tuple[float, float]], faults: Faults) -> int:
    """Count the periods in which no fault was active, nor shortly before them."""
    return sum(not overlapping(faults, start - _NEAR, end) for start, end in periods)


def between_answers(witness: Witness, faults: Faults) -> list[FaultSummary]:
    """Return the faults between the last right answer and the first wrong one."""
    between = overlapping(faults, witness.right_at, witness.wrong_at)
    if not between:
        return []
    if witness.is_loss and witness.since is None:
        # Nothing shows that the node was still up to date when the write was sent.
        return overlapping(faults, witness.sent - _NEAR, witness.wrong_at)
    # After a node has lost data from its files, the service can still answer rightly, from another
    # node or from memory, until a later fault makes it use them.
    since_write = overlapping(faults, min(witness.sent, witness.right_at), witness.wrong_at)
    return [each for each in since_write if each in between or each.kind in _DESTROYING_FILES]


def suspects(witness: Witness, faults: Faults) -> list[FaultSummary]:
    """Return a few of the faults between the two answers, or else the last one before them."""
    between = between_answers(witness, faults)
    if not between:
        return [each for each in faults if each.start <= witness.right_at][-1:]
    if len(between) <= _SHOWN:
        return between
    until = witness.wrong_at if witness.until is None else witness.until
    likely = [each for each in between if each.start <= until] or between
    answered = witness.answered or witness.sent
    chosen = [
        *overlapping(likely, witness.right_at, witness.right_at + _NEAR)[:1],
        *[each for each in likely if each.start <= answered][-2:],
        *[each for each in likely if each.start > answered][:1],
        # A pause or a partition only lets work pile up. What loses it is the crash that follows.
        *[each for each in [max(likely, key=_harm)] if _harm(each)],
        *overlapping(likely, until - _NEAR, until)[-1:],
    ]
    return [each for each in likely if each in chosen] or likely[-_SHOWN:]


def at_onset(faults: Faults, start: float, end: float) -> list[FaultSummary]:
    """Return the faults under which a symptom began."""
    return overlapping(faults, start, end)[:_SHOWN] or preceding(faults, end)


def before_exit(faults: Faults, node: str, moment: float) -> list[FaultSummary]:
    """Return the faults around an exit, with the last one of that node, however long ago it was.

    A node may notice only much later what a fault has done to its files.
    """
    own = [each for each in faults if each.start <= moment and node in each.targets]
    chosen = [*own[-1:], *[each for each in own if _harm(each)][-1:], *at_moment(faults, moment)]
    return [each for each in faults if each in chosen]


def at_moment(faults: Faults, moment: float) -> list[FaultSummary]:
    """Return the faults around an event whose time is known. The service survived earlier ones."""
    return overlapping(faults, moment - _NEAR, moment)[-_SHOWN:] or preceding(faults, moment)


def preceding(faults: Faults, moment: float) -> list[FaultSummary]:
    """Return the faults that are active at a time, and the last incident or faults before it."""
    earlier = [each for each in faults if each.start <= moment]
    if not earlier:
        return []
    last = earlier[-1]
    recent = list(takewhile(lambda each: each.incident == last.incident, reversed(earlier)))
    chosen = recent if last.incident else recent[:_SHOWN]
    chosen += overlapping(earlier, moment, moment)[-_SHOWN:]
    return [each for each in earlier if each in chosen]


def for_story(faults: Iterable[FaultSummary]) -> list[StoryFault]:
    """Describe faults by their real nodes, and count the repetitions of each."""
    reported: dict[str, StoryFault] = {}
    for each in faults:
        if same := reported.get(each.label):
            same.count, same.end = same.count + 1, each.end
        else:
            reported[each.label] = described(each)
    return list(reported.values())


def described(fault: FaultSummary) -> StoryFault:
    return StoryFault(
        text=fault.label,
        start=fault.start,
        end=fault.end,
        leaders=fault.leaders,
        destroys=bool(_harm(fault)),
    )


def _harm(fault: FaultSummary) -> int:
    return next((len(_BY_HARM) - at for at, each in enumerate(_BY_HARM) if fault.kind in each), 0)


def _end(fault: FaultSummary) -> float:
    return inf if fault.end is None else fault.end
