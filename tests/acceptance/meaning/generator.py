"""Generator of plans with balanced verdicts, and of the defects of their systems.

Random checks would nearly all fail. So the reference first runs a draft on the healthy system, and
each check then expects exactly the values that it saw. A plan fails if one of its checks is negated
afterwards, or if the system gets a defect that a check notices.
"""

from __future__ import annotations

import itertools
import re
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from random import Random

from hypothesis import strategies as st

from planc.syntax.printer import literal

from .comparison import Expected, expected_of, parsed
from .drafts import ILL_TYPED, TOPICS, Draft
from .reference.expressions import FUNCTIONS
from .reference.invariants import Unspecified
from .reference.statements import Interpreter, StepFailed
from .system.counter_node import DEFECTS

_BLANK = re.compile(r"«(.*?)(\?)?»")
_MEASURES = ("availability", "error rate")
_MARGIN = 12
"""Percentage points between a measure and its limit, which one request more cannot bridge."""


@dataclass
class Case:
    plan: str
    expected: Expected


def cases(topics: Sequence[str] = TOPICS) -> st.SearchStrategy[Case]:
    """Draw a plan. Hypothesis makes each choice of the generator, and can shrink them."""
    return st.randoms(use_true_random=False).map(lambda each: _case(each, topics, 1)).filter(bool)


def numbered_case(seed: int, number: int, topics: Sequence[str] = TOPICS, pace: int = 1) -> Case:
    """Return one of a seed's plans, which are independent. `pace` stretches their durations."""
    random = Random(f"{seed}/{number}")
    while not (case := _case(random, topics, pace)):
        pass
    return case


def _case(random: Random, topics: Sequence[str], pace: int) -> Case | None:
    # With few topics in each plan, their statements meet more often.
    chosen = random.sample(topics, min(len(topics), random.randint(2, 6)))
    draft = Draft(random, chosen, pace).plan()
    try:
        plan = _filled(draft, random)
        if random.randrange(5) >= 3:
            plan = re.sub("(?m)^scenario .*", rf"\g<0>\n  catches {random.choice(DEFECTS)}", plan)
        expected = expected_of(plan)
    except Unspecified:
        return None
    # The compiler may refuse a line that never runs, but the reference knows only those that do.
    lines = enumerate(plan.splitlines(), start=1)
    ill_typed = {number for number, line in lines if line.endswith(ILL_TYPED)}
    return Case(plan, expected) if ill_typed <= expected.invalid else None


class _Recorder(Interpreter):
    """An interpreter that notes the values of the blanks, and lets their checks pass."""

    def __init__(self, draft: str) -> None:
        numbers = itertools.count()

        def probe(blank: re.Match[str]) -> str:
            if blank[1] in _MEASURES:
                return f'note({next(numbers)}, measured("{blank[1]}"))'
            return f"note({next(numbers)}, {blank[1]})"

        functions = FUNCTIONS | {"note": self.note, "measured": self.measure}
        super().__init__(parsed(_BLANK.sub(probe, draft)), (), functions)
        self.seen = defaultdict(list)

    def note(self, number: int, value: object) -> bool:
        if value not in self.seen[number]:
            self.seen[number].append(value)
        return True


def _filled(draft: str, random: Random) -> str:
    recorder = _Recorder(draft)
    with suppress(StepFailed):
        recorder.run()
    wrong = random.randrange(draft.count("«")) if random.randrange(4) == 3 else None
    numbers = itertools.count()

    def condition(blank: re.Match[str]) -> str:
        number = next(numbers)
        make = _limit if blank[1] in _MEASURES else _condition
        seen = recorder.seen[number]
        if blank[2] and not seen:
            seen = [random.choice((True, False))]
        return make(blank[1], seen, number != wrong, random)

    return _BLANK.sub(condition, draft)


def _limit(measure: str, seen: list[float], holds: bool, random: Random) -> str:
    low = round(100 * min(seen, default=1)) - _MARGIN
    high = round(100 * max(seen, default=1)) + _MARGIN
    if high >= 100 or (low > 0 and random.randrange(2)):
        return f"{measure} {'>' if holds else '<'} {low}%"
    return f"{measure} {'<' if holds else '>'} {high}%"


def _condition(value: str, seen: list[object], holds: bool, random: Random) -> str:
    match seen:
        case []:
            return f"({value}) != none"
        case [bool() as truth]:
            return value if truth == holds else f"not ({value})"
        case [only]:
            return f"{value} {'==' if holds else '!='} {literal(only)}"
    return f"({value}) in {literal(seen if holds else seen[:-1])}"
