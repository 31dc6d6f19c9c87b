"""The time at which each fault of a scenario ends, for the diagram of `planc show`."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from math import inf

from planc import model as m
from planc.model.timeline import Constants, Timed, flattened
from planc.model.timeline.walk import BRANCHES
from planc.tools.show.text_formatting import SourceText
from planc_vocabulary.faults import FAULTS, HEALED_BY_START, HEALING_FAULTS

_Timed = Timed[Constants]
End = tuple[float, bool]
"""A time, and whether the plan leaves no doubt about it."""


class FaultEnds:
    def __init__(self, statements: Sequence[_Timed], source_text: SourceText) -> None:
        self._positions = {line: position for position, line in enumerate(flattened(statements))}
        healers = (each for each in self._positions if _may_heal(each.statement))
        self._healers = sorted(healers, key=lambda each: each.start.estimate)
        self._starts = [each.start.estimate for each in self._healers]
        self._last = max((each.end.estimate for each in statements), default=0.0)
        self._text = source_text

    def of(self, fault: m.FaultInjection, timed: _Timed) -> End:
        """Return the first of: its duration, a line that heals it, and the end of its block."""
        start, duration = timed.start.estimate, timed.duration
        if duration is not None:
            own = start + duration.estimate, duration.latest < inf
            if timed.block is None:
                return own  # The next line waits for it.
        elif timed.block is not None and fault.duration is None:
            own = timed.block.end.estimate, True
        elif FAULTS[fault.name].lasts:
            own = self._last, True
        else:
            return timed.end.estimate, False
        return next(self._healings(fault, timed, own[0]), own)

    def _healings(self, fault: m.FaultInjection, timed: _Timed, before: float) -> Iterator[End]:
        start, position = timed.start.estimate, self._positions.get(timed, inf)
        for at in range(bisect_left(self._starts, start), bisect_left(self._starts, before)):
            line = self._healers[at]
            if self._starts[at] == start and self._positions[line] < position:
                continue
            if (is_sure := self._heals(line.statement, fault)) is not None:
                branches = _branches(line) - _branches(timed)
                yield self._starts[at], is_sure and not branches

    def _heals(self, line: m.Statement, fault: m.FaultInjection) -> bool | None:
        """Return None if a line cannot end a fault, and otherwise whether it surely does."""
        match line:
            case m.Heal(target=None):
                return True
            case m.Heal(target=target) if target is not None:
                pass
            case m.FaultInjection(targets=(target,)) if line.name in HEALING_FAULTS:
                if fault.name not in (HEALED_BY_START if line.name == "start" else ("pause",)):
                    return None
            case _:
                return None
        links = (fault.links.a, fault.links.b) if fault.links else ()
        affected = [each for each in (*fault.targets, *links) if each is not None]
        if self._text.of(target.span) in (self._text.of(each.span) for each in affected):
            return True
        are_named = all(isinstance(each, m.NodeReference) for each in (target, *affected))
        return None if are_named else False


def _may_heal(line: m.Statement) -> bool:
    return (
        line.name in HEALING_FAULTS
        if isinstance(line, m.FaultInjection)
        else isinstance(line, m.Heal)
    )


def _branches(line: _Timed) -> set[tuple[int, int]]:
    """Return the branches of `when` and `pick` that a line is in."""
    inner = (each for each in line.path if each.parent is not None)
    return {
        (id(each.parent), each.index)
        for each in inner
        if each.parent and isinstance(each.parent.statement, BRANCHES)
    }
