"""Two conditions compared by what they accept, whatever operators they are made of.

A condition is about things that are measured: `reply.status`, `count(leaders(store))`. For each of
them only finitely many values make a difference: the constants that it is compared with, and one
between every two of them. So both conditions are tried with all of these, and the values that one
accepts and the other refuses tell which asks for more.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from planc.diff import texts
from planc.diff.canon import Form, flat
from planc.diff.change import DIFFERENT, NEUTRAL, STRONGER, WEAKER, Verdict
from planc.diff.values import UNKNOWN, Drawn, Seen, items, known, values

World = Mapping[Form, Any]
"""What is measured -> the value that is tried."""
Test = Callable[[World], bool]
Columns = Mapping[Form, Sequence[Any]]
"""What a name of a table or a loop stands for -> all its values."""
NO_COLUMNS: Columns = {}

_END: Form = ("end",)
"""Under which a world says which end is tried of values that are drawn."""
_MOST = 20_000
"""Combinations of values that are tried."""
_COMPARED: Mapping[str, Callable[[Any, Any], bool]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
}
_MIRRORED: Mapping[str, Callable[[Any, Any], bool]] = {"<": operator.gt, "<=": operator.ge}


def verdict(old: Form, new: Form, columns: Columns = NO_COLUMNS) -> Verdict | None:
    """Return which of two conditions accepts more; None when they are the same one."""
    if old == new:
        return None
    space = _Space(columns)
    tests = space.test(old), space.test(new)
    tried = {form: columns.get(form) or values(form, seen) for form, seen in space.seen.items()}
    if math.prod(map(len, tried.values())) > _MOST:
        return _of_the_rest(old, new, columns)
    more = fewer = False
    for world in _worlds(tried, space.ends):
        before, after = (_holds(test, world) for test in tests)
        more |= after and not before
        fewer |= before and not after
        if more and fewer:
            return DIFFERENT
    return WEAKER if more else STRONGER if fewer else NEUTRAL


def subjects(form: Form) -> frozenset[Form]:
    """Return the measured things that a condition is about."""
    space = _Space()
    space.test(form)
    return frozenset(space.seen)


def _of_the_rest(old: Form, new: Form, columns: Columns) -> Verdict:
    """Compare what is left of two long conditions without the parts that both have."""
    for op in ("and", "or"):
        before, after = flat(op, old), flat(op, new)
        gone = [each for each in before if each not in after]
        come = [each for each in after if each not in before]
        if len(gone) < len(before) and (len(before) > 1 or len(after) > 1):
            if gone and come:
                return verdict((op, *gone), (op, *come), columns) or DIFFERENT
            lost = WEAKER if op == "and" else STRONGER
            return lost if gone else lost.mirrored
    return DIFFERENT


def _holds(test: Test, world: World) -> bool:
    """Say whether a condition accepts; what cannot be compared has no value, and does not hold."""
    try:
        return bool(test(world))
    except TypeError:
        return False


class _Space:
    """The things that conditions are about, and the values of each that make a difference."""

    def __init__(self, columns: Columns = NO_COLUMNS) -> None:
        self.columns = columns
        self.seen: dict[Form, Seen] = {}

    # --- conditions -----------------------------------------------------------------------------

    def test(self, form: Form) -> Test:
        match form:
            case ("and" | "or" as op, *parts):
                tests = [self.test(each) for each in parts]
                join = all if op == "and" else any
                return lambda world: join(test(world) for test in tests)
            case ("not", inner):
                test = self.test(inner)
                return lambda world: not test(world)
            case ("==" | "!=" | "<" | "<=" as op, left, right):
                return self.comparison(op, left, right)
            case ("in", part, whole) | ("contains", whole, part):
                return self.search(whole, part)
            case ("matches", text, pattern, *flags):
                return self.match(text, pattern, flags[0] if flags else 0)
            case ("=", "bool", bool() as value):
                return lambda world: value
        self.about(form).constants += [True, False]
        return lambda world: world[form] is True

    def about(self, form: Form) -> Seen:
        return self.seen.setdefault(form, Seen())

    @property
    def ends(self) -> tuple[int, ...]:
        constants = (each for seen in self.seen.values() for each in seen.constants)
        return (0, 1) if any(isinstance(each, Drawn) for each in constants) else (0,)

    def comparison(self, op: str, left: Form, right: Form) -> Test:
        compare, (a, b) = _COMPARED[op], (known(left), known(right))
        if a is not UNKNOWN and b is not UNKNOWN:
            return lambda world: compare(drawn(a, world), drawn(b, world))
        if b is not UNKNOWN:
            self.about(left).constants.append(b)
            return lambda world: compare(world[left], drawn(b, world))
        if a is not UNKNOWN:
            self.about(right).constants.append(a)
            mirrored = _MIRRORED.get(op, compare)
            return lambda world: mirrored(world[right], drawn(a, world))
        if left in self.columns or right in self.columns:
            self.about(left).constants += self.columns.get(right, ())
            self.about(right).constants += self.columns.get(left, ())
            return lambda world: compare(world[left], world[right])
        # Of two things that are both measured counts which is greater.
        first, second = sorted((left, right), key=repr)
        apart = ("apart", first, second)
        self.about(apart).constants.append(0)
        sign = 1 if first == left else -1
        return lambda world: compare(sign * world[apart], 0)

    def search(self, whole: Form, part: Form) -> Test:
        if whole[0] == "ListOf":
            if known(part) is UNKNOWN and all(each[0] == "=" for each in items(whole)):
                self.about(part).constants += (listed := known(whole))
                wanted = frozenset(listed)
                return lambda world: isinstance(world[part], Hashable) and world[part] in wanted
            return self.test(("or", *(("==", part, each) for each in items(whole))))
        wanted = known(part)
        if wanted is UNKNOWN or known(whole) is not UNKNOWN:
            return self.unread(("in", part, whole))
        self.about(whole).parts.append(wanted)
        return lambda world: _contains(world[whole], wanted)

    def match(self, text: Form, pattern: Form, flags: int) -> Test:
        wanted = known(pattern)
        if not isinstance(wanted, str) or not texts.cheap(wanted):
            return self.unread(("matches", text, pattern, flags))
        self.about(text).patterns.append(wanted)
        return lambda world: texts.matches(wanted, _as_text(world[text]), flags)

    def unread(self, form: Form) -> Test:
        """Take a condition as a whole: it holds or does not."""
        self.about(form).constants += [True, False]
        return lambda world: bool(world[form])


def _worlds(tried: Mapping[Form, Sequence[Any]], ends: Iterable[int]) -> Iterator[World]:
    """Yield every combination of values, once for each end of what is drawn."""
    for end in ends:
        for chosen in product(*tried.values()):
            yield {**dict(zip(tried, chosen, strict=True)), _END: end}


def drawn(value: Any, world: World) -> Any:
    """Return a constant, or of one that is drawn the end that is being tried."""
    if isinstance(value, Drawn):
        return value.high if world[_END] else value.low
    return value


def _contains(whole: Any, part: Any) -> bool:
    return _as_text(part) in whole if isinstance(whole, str) else part in whole


def _as_text(value: Any) -> str:
    return value if isinstance(value, str) else str(value)
