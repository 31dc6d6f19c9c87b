"""Generator of plans with balanced verdicts, and of the defects of their systems.

Random checks would nearly all fail. So the reference first runs a draft on the healthy system, and
each check then expects exactly the values that it saw. A plan fails if one of its checks is negated
afterwards, or if the system gets a defect that a check notices.
"""

import itertools
import math
import re
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from random import Random

from hypothesis import strategies as st

from planc.syntax.printer import literal

from .comparison import Expected, expected_of, libraries, parsed
from .drafts import ILL_TYPED, Draft
from .load_drafts import LoadDraft
from .reference.expressions import FUNCTIONS, UNITS
from .reference.ideal_system import Unspecified
from .reference.measures import Measured
from .reference.statements import Interpreter, StepFailed

TOPICS = (*Draft.STATEMENTS, *LoadDraft.STATEMENTS)
_BLANK = re.compile(r"«(?P<value>.*?)(?P<is_condition>\?)?»|‹(?P<measure>.*?)›")
_WINDOW = re.compile(r"( \w+ faults| after heal| between .*\")( .*)")
"""A window and the limit after it, which may also stand before it."""
_UNITS = {
    "availability": "%",
    "error rate": "%",
    "put": "/s",
    "latency": "ms",
    "recovery": "ms",
    "downtime": "ms",
    "increase": "",
}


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
    kind = random.choice([e for e in (Draft, LoadDraft) if e.STATEMENTS.keys() & set(topics)])
    fitting = [topic for topic in topics if topic in kind.STATEMENTS]
    draft = kind(random, random.sample(fitting, min(len(fitting), random.randint(2, 6))), pace)
    try:
        plan = _filled(draft.plan(), random)
        if random.randrange(2):
            plan = re.sub("(?m)^scenario .*", rf"\g<0>\n  catches {draft.defect()}", plan)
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
            if blank["measure"]:
                return f"{blank['measure']} > {next(numbers)}"
            return f"note({next(numbers)}, {blank['value']})"

        functions = FUNCTIONS | {"note": self.note}
        super().__init__(parsed(_BLANK.sub(probe, draft)), libraries(), (), functions)
        self.seen = defaultdict(list)

    def note(self, number: int, value: object) -> bool:
        if value not in self.seen[number]:
            self.seen[number].append(value)
        return True

    def measure(self, expectation, names) -> str:
        try:
            measured = self.measures.take(expectation.measure, expectation.window, self.part)
        except Unspecified:
            measured = None
        self.note(expectation.value.value, measured)
        return "passed"


def _filled(draft: str, random: Random) -> str:
    recorder = _Recorder(draft)
    with suppress(StepFailed):
        recorder.run()
    blanks = len(_BLANK.findall(draft))
    wrong = random.randrange(blanks) if blanks and random.randrange(4) == 3 else None
    numbers = itertools.count()

    def condition(blank: re.Match[str]) -> str:
        number = next(numbers)
        seen = recorder.seen[number]
        if blank["measure"]:
            line = _limit(blank["measure"], seen, number != wrong, random)
            return _WINDOW.sub(r"\2\1", line) if random.randrange(3) == 2 else line
        if blank["is_condition"] and not seen:
            seen = [random.choice((True, False))]
        return _condition(blank["value"], seen, number != wrong, random)

    return _BLANK.sub(condition, draft)


def _limit(measure: str, seen: list[Measured | None], holds: bool, random: Random) -> str:
    """Return a limit that is as close to the measured values as the manual allows."""
    if not seen or None in seen:
        return "true"
    unit = next(unit for word, unit in _UNITS.items() if word in measure)
    low = min(each.low for each in seen) / UNITS.get(unit, 1)
    high = max(each.high for each in seen) / UNITS.get(unit, 1)
    if low == high == int(low) and random.randrange(2):
        symbols = ("==", "==", "<=", ">=") if holds else (">" if low == 0 else "<",)
        return f"{measure} {random.choice(symbols)} {int(low)}{unit}"
    below, above = math.ceil(low) - 1, math.floor(high) + 1
    if (unit == "%" and above > 100) or (below > 0 and random.randrange(2)):
        return f"{measure} {'>' if holds else '<'} {below}{unit}"
    return f"{measure} {'<' if holds else '>'} {above}{unit}"


def _condition(value: str, seen: list[object], holds: bool, random: Random) -> str:
    match seen:
        case []:
            return f"[{value}] != []"
        case [bool() as truth]:
            return value if truth == holds else f"not ({value})"
        case [only]:
            return f"{value} {'==' if holds else '!='} {literal(only)}"
    if not holds and random.randrange(2):
        return f"({value}) not in {literal(seen[-1:])}"
    return f"({value}) in {literal(seen if holds else seen[:-1])}"
