"""Comparison of two versions of a Boolean condition, which decides which is stricter from the
values that each accepts.

A condition refers to subjects such as `reply.code` or `count(leaders(store))`. Only finitely many
values of a subject can make a difference: the constants that it is compared with, and one value
between each pair of them. Both conditions are evaluated for all of these values. The values that
only one of them accepts show which one is stricter. If the subjects differ, `monotony` may still
find a proof.
"""

import math
import operator
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from planc.tools.diff.change import DIFFERENT, NEUTRAL, STRONGER, WEAKER, Verdict
from planc.tools.diff.conditions import pattern_automata
from planc.tools.diff.conditions.boundary_values import (
    UNKNOWN,
    Comparands,
    RandomRange,
    boundary_values,
    constant_of,
    items,
)
from planc.tools.diff.conditions.monotony import Prover, is_unsigned
from planc.tools.diff.conditions.strictness import field, is_whole_cluster
from planc.tools.diff.normalization.canonical_form import Form, flat, leaves
from planc_vocabulary.log_searches import log_pattern

Assignment = Mapping[Form, Any]
"""A value for each subject."""
Predicate = Callable[[Assignment], bool]
Columns = Mapping[Form, Sequence[Any]]
"""All values of each table column or loop variable."""
NO_COLUMNS: Columns = {}

_BOUND_KEY: Form = ("end",)
"""The key under which an assignment selects the lower or upper bound of random ranges."""
_MAX_ASSIGNMENTS = 20_000
"""The maximum number of value combinations to evaluate."""
_MAX_PROOF_SIZE = 1_000
"""The most scalars in two conditions for which `monotony` tries each pair of their parts."""
_COMPARISON_OPERATORS: Mapping[str, Callable[[Any, Any], bool]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
}
_MIRRORED: Mapping[str, Callable[[Any, Any], bool]] = {"<": operator.gt, "<=": operator.ge}


def compare_conditions(
    old: Form, new: Form, columns: Columns = NO_COLUMNS, *, is_check: bool = False
) -> Verdict | None:
    """Return the verdict of replacing one condition with another, or None if they are identical.

    A check does not pass for lack of requests, whereas `all` of none is true anywhere else.
    """
    verdict = _compare_by_values(old, new, columns)
    if verdict is not DIFFERENT or len(leaves((old, new))) > _MAX_PROOF_SIZE:
        return verdict

    def by_values(given: Form, wanted: Form) -> bool:
        return _compare_by_values(given, wanted, columns) in (None, NEUTRAL, WEAKER)

    def has_items(items: Form) -> bool:
        return is_whole_cluster(items) or (is_check and items[:2] == ("apply", "requests_of"))

    prover = Prover(by_values, has_items)
    if prover.implies(new, old):
        return NEUTRAL if prover.implies(old, new) else STRONGER
    # A weakening needs no proof, so an empty list may be an exception to it.
    return WEAKER if Prover(by_values, lambda _: True).implies(old, new) else DIFFERENT


def _compare_by_values(old: Form, new: Form, columns: Columns) -> Verdict | None:
    if old == new:
        return None
    old, new = _as_ratios(old), _as_ratios(new)
    space = _ValueSpace(columns)
    tests = space.test(old), space.test(new)
    candidate_values = {
        form: values
        for form, seen in space.seen.items()
        if (values := columns.get(form) or boundary_values(form, seen)) is not None
    }
    is_complete = len(candidate_values) == len(space.seen)
    if not is_complete or math.prod(map(len, candidate_values.values())) > _MAX_ASSIGNMENTS:
        return _compare_remainders(old, new, columns)
    accepts_more = accepts_fewer = False
    for assignment in _assignments(candidate_values, space.ends):
        before, after = (_holds(test, assignment) for test in tests)
        accepts_more |= after and not before
        accepts_fewer |= before and not after
        if accepts_more and accepts_fewer:
            return DIFFERENT
    return WEAKER if accepts_more else STRONGER if accepts_fewer else NEUTRAL


def _as_ratios(form: Form) -> Form:
    """Rewrite `a < 2 * b` as a limit on `a / b`, if one is a measure that is never negative."""
    match form:
        case ("and" | "or" | "not" as op, *parts):
            return (op, *map(_as_ratios, parts))
        case ("<" | "<=" as op, left, right):
            (low, a), (high, b) = _scaled(left), _scaled(right)
            if low > 0 and high > 0 and any(map(is_unsigned, (a, b))) and "=" not in (a[0], b[0]):
                if repr(a) < repr(b):
                    return op, ("ratio", a, b), ("=", "number", high / low)
                return op, ("=", "number", low / high), ("ratio", b, a)
    return form


def _scaled(form: Form) -> tuple[float, Form]:
    """Return the constant factor of a product or a quotient, and its other operand."""
    match form:
        case ("*", ("=", _, int() | float() as factor), other) | (
            "*",
            other,
            ("=", _, int() | float() as factor),
        ):
            inner, subject = _scaled(other)
            return factor * inner, subject
        case ("/", other, ("=", _, int() | float() as divisor)) if divisor:
            inner, subject = _scaled(other)
            return inner / divisor, subject
    return 1.0, form


def subjects(form: Form) -> frozenset[Form]:
    """Return the subjects of a condition."""
    space = _ValueSpace()
    space.test(form)
    return frozenset(space.seen)


def _compare_remainders(old: Form, new: Form, columns: Columns) -> Verdict:
    """Compare two large conditions after removing the operands that they share."""
    for op in ("and", "or"):
        before, after = flat(op, old), flat(op, new)
        removed = [each for each in before if each not in after]
        added = [each for each in after if each not in before]
        if len(removed) < len(before) and (len(before) > 1 or len(after) > 1):
            if removed and added:
                return _compare_by_values((op, *removed), (op, *added), columns) or DIFFERENT
            removal_verdict = WEAKER if op == "and" else STRONGER
            return removal_verdict if removed else removal_verdict.mirrored
    return DIFFERENT


def _holds(test: Predicate, assignment: Assignment) -> bool:
    """Return whether a condition holds. A comparison of incompatible types does not hold."""
    try:
        return bool(test(assignment))
    except TypeError:
        return False


class _ValueSpace:
    """The subjects of some conditions, and the values that matter for each."""

    def __init__(self, columns: Columns = NO_COLUMNS) -> None:
        self.columns = columns
        self.seen: dict[Form, Comparands] = {}

    # --- conditions -----------------------------------------------------------------------------

    def test(self, form: Form) -> Predicate:
        match form:
            case ("and" | "or" as op, *parts):
                tests = [self.test(each) for each in parts]
                join = all if op == "and" else any
                return lambda assignment: join(test(assignment) for test in tests)
            case ("not", inner):
                test = self.test(inner)
                return lambda assignment: not test(assignment)
            case ("==" | "!=" | "<" | "<=" as op, left, right):
                return self.comparison(op, left, right)
            case ("in", part, whole) | ("contains", whole, part):
                return self.search(whole, part)
            case ("matches", text, pattern, *flags):
                return self.match(text, pattern, flags[0] if flags else 0)
            case ("starts with" | "ends with" as op, text, ("=", "text", affix)):
                return self.match(text, ("=", "text", log_pattern(op, affix)), 0)
            case ("Conditional", *_):
                guard, then, otherwise = (
                    field(form, e) for e in ("condition", "then", "otherwise")
                )
                return self.test(("or", ("and", guard, then), ("and", ("not", guard), otherwise)))
            case ("=", "bool", bool() as value):
                return lambda assignment: value
        self.about(form).constants += [True, False]
        return lambda assignment: assignment[form] is True

    def about(self, form: Form) -> Comparands:
        return self.seen.setdefault(form, Comparands())

    @property
    def ends(self) -> tuple[int, ...]:
        constants = (each for seen in self.seen.values() for each in seen.constants)
        return (0, 1) if any(isinstance(each, RandomRange) for each in constants) else (0,)

    def comparison(self, op: str, left: Form, right: Form) -> Predicate:
        compare, (a, b) = _COMPARISON_OPERATORS[op], (constant_of(left), constant_of(right))
        if a is not UNKNOWN and b is not UNKNOWN:
            return lambda assignment: compare(
                resolve_bound(a, assignment), resolve_bound(b, assignment)
            )
        if op in _MIRRORED and str in (type(a), type(b)):
            return self.opaque((op, left, right))  # No string stands for all between two others.
        if b is not UNKNOWN:
            self.about(left).constants.append(b)
            return lambda assignment: compare(assignment[left], resolve_bound(b, assignment))
        if a is not UNKNOWN:
            self.about(right).constants.append(a)
            mirrored = _MIRRORED.get(op, compare)
            return lambda assignment: mirrored(assignment[right], resolve_bound(a, assignment))
        if left in self.columns or right in self.columns:
            self.about(left).constants += self.columns.get(right, ())
            self.about(right).constants += self.columns.get(left, ())
            return lambda assignment: compare(assignment[left], assignment[right])
        # When two subjects are compared, only the sign of their difference matters.
        first, second = sorted((left, right), key=repr)
        difference = ("apart", first, second)
        self.about(difference).constants.append(0)
        sign = 1 if first == left else -1
        return lambda assignment: compare(sign * assignment[difference], 0)

    def search(self, whole: Form, part: Form) -> Predicate:
        if whole[0] == "Interval":
            low, high = field(whole, "low"), field(whole, "high")
            return self.test(("and", ("<=", low, part), ("<=", part, high)))
        if whole[0] == "ListOf":
            if constant_of(part) is UNKNOWN and all(each[0] == "=" for each in items(whole)):
                self.about(part).constants += (listed := constant_of(whole))
                wanted = frozenset(listed)
                return lambda assignment: (
                    isinstance(assignment[part], Hashable) and assignment[part] in wanted
                )
            return self.test(("or", *(("==", part, each) for each in items(whole))))
        wanted = constant_of(part)
        if wanted is UNKNOWN or constant_of(whole) is not UNKNOWN:
            return self.opaque(("in", part, whole))
        self.about(whole).parts.append(wanted)
        return lambda assignment: _contains(assignment[whole], wanted)

    def match(self, text: Form, pattern: Form, flags: int) -> Predicate:
        wanted = constant_of(pattern)
        if not isinstance(wanted, str) or not pattern_automata.has_automaton((wanted, flags)):
            return self.opaque(("matches", text, pattern, flags))
        self.about(text).patterns.append((wanted, flags))
        return lambda assignment: (
            assignment[text] is not None
            and pattern_automata.matches((wanted, flags), _as_text(assignment[text]))
        )

    def opaque(self, form: Form) -> Predicate:
        """Treat a condition as an opaque Boolean."""
        self.about(form).constants += [True, False]
        return lambda assignment: bool(assignment[form])


def _assignments(
    candidate_values: Mapping[Form, Sequence[Any]], ends: Iterable[int]
) -> Iterator[Assignment]:
    """Yield every combination of values, once for each bound of the random ranges."""
    for end in ends:
        for chosen in product(*candidate_values.values()):
            yield {**dict(zip(candidate_values, chosen, strict=True)), _BOUND_KEY: end}


def resolve_bound(value: Any, assignment: Assignment) -> Any:
    """Return a constant, or the bound of a random range that the assignment selects."""
    if isinstance(value, RandomRange):
        return value.high if assignment[_BOUND_KEY] else value.low
    return value


def _contains(whole: Any, part: Any) -> bool:
    return _as_text(part) in whole if isinstance(whole, str) else part in whole


def _as_text(value: Any) -> str:
    return value if isinstance(value, str) else str(value)
