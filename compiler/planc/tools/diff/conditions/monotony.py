"""Proofs that one condition implies another, from the direction in which each part acts.

A sum grows with its terms, a product with its factors if none is negative, and a list shrinks with
each filter. So `x < 1.5 * usual` implies `x < 2 * usual`, and `all` implies `all` of fewer items.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from fractions import Fraction
from itertools import product
from math import isfinite

from planc.tools.diff.conditions import strictness
from planc.tools.diff.conditions.boundary_values import MEASURED
from planc.tools.diff.normalization.canonical_form import UNSIGNED, UNSIGNED_FUNCTIONS, Form
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.scenario_facts import LATENCY_FIELD

Term = tuple[Form, ...]
"""The factors of a product that are not constant."""
Polynomial = dict[Term, Fraction]

_TRUE: Form = ("=", "bool", True)
_ZERO: Form = ("=", "number", 0)
_FIRST_ITEM: Form = ("item", 1)
_MOST_TERMS = 32
"""A larger product of sums is not multiplied out."""


def is_unsigned(form: Form) -> bool:
    """Return whether a number is never negative."""
    match form:
        case (kind, _, str() as name) if kind == MEASURED:
            return not MEASURES[name].signed
        case (kind, _) if kind == UNSIGNED:
            return True
        case ("Measure", *_):
            return not MEASURES[strictness.field(form, "name")].signed
        case ("Member", *_):
            return bool(strictness.field(form, "field") == LATENCY_FIELD)
        case ("apply", function, *_):
            return function in UNSIGNED_FUNCTIONS
        case ("reciprocal", divisor):
            return is_unsigned(divisor)
    return False


@dataclass(frozen=True)
class Prover:
    """Each method returns False if it finds no proof."""

    by_values: Callable[[Form, Form], bool]
    """Proves an implication by trying the values of the conditions' subjects."""
    has_items: Callable[[Form], bool]
    """Tells whether a list can be taken to have items."""

    def implies(self, given: Form, wanted: Form) -> bool:
        if wanted in (given, _TRUE) or self.by_values(given, wanted):
            return True
        given, wanted = _simplified(given), _simplified(wanted)
        match given, wanted:
            case _, ("and", *parts):
                return all(self.implies(given, each) for each in parts)
            case ("or", *parts), _:
                return all(self.implies(each, wanted) for each in parts)
            case ("and", *parts), _ if any(self.implies(each, wanted) for each in parts):
                return True
            case _, ("or", *parts):
                return any(self.implies(given, each) for each in parts)
            case ("not", one), ("not", other):
                return self.implies(other, one)
            case ("<" | "<=", _, _), ("<" | "<=", _, _):
                return self._limit_implies(given, wanted)
            case ("apply", "all" | "any", None, (_,)), ("apply", "all" | "any", None, (_,)):
                return self._quantifier_implies(given, wanted)
        return False

    # --- numbers ---

    def _limit_implies(self, given: Form, wanted: Form) -> bool:
        """The wanted limit must leave at least a positive multiple of the given one's margin."""
        known, margin = (_polynomial(("-", high, low)) for _, low, high in (given, wanted))
        needs_surplus = (given[0], wanted[0]) == ("<=", "<")
        shared = (margin[term] / known[term] for term in known.keys() & margin.keys())
        for factor in {Fraction(1), *(each for each in shared if each > 0)}:
            surplus = _sum(margin, _product({(): -factor}, known))
            if self._is_never_negative(surplus) and (not needs_surplus or surplus.get((), 0) > 0):
                return True
        return False

    def _is_never_negative(self, polynomial: Polynomial) -> bool:
        """Each negative term needs a positive one that is at least as large."""
        rest = dict(polynomial)
        for low, high in product(polynomial, repeat=2):
            if rest[low] < 0 < rest[high] and self._is_at_most(low, high):
                shared = min(-rest[low], rest[high])
                rest[low], rest[high] = rest[low] + shared, rest[high] - shared
        return all(
            size == 0 or (size > 0 and all(map(is_unsigned, term))) for term, size in rest.items()
        )

    def _is_at_most(self, low: Term, high: Term) -> bool:
        match low, high:
            case [("apply", function, None, (part,))], [("apply", other, None, (whole,))]:
                if function == other and function in ("count", "len", "max"):
                    return self._is_part(part, whole)
                return function == other == "min" and self._is_part(whole, part)
            case [("apply", "min" | "max" as function, None, lows)], [
                ("apply", other, None, highs)
            ]:
                if function == other and len(lows) == len(highs):
                    gaps = (("-", *pair) for pair in zip(highs, lows, strict=True))
                    return all(self._is_never_negative(_polynomial(each)) for each in gaps)
        return False

    # --- lists ---

    def _quantifier_implies(self, given: Form, wanted: Form) -> bool:
        kinds, (one,), (other,) = (given[1], wanted[1]), given[3], wanted[3]
        first, second = _Items.of(one), _Items.of(other)
        if first is None or second is None:
            # A condition on a list's field, as in `all(rows.id > 0)`, holds for each item apart.
            return kinds[0] == kinds[1] and self.by_values(one, other)
        match kinds:
            case "all", "all":
                known = ("and", second.filter, ("or", ("not", first.filter), first.item))
                return self._has_lists_within(second, first) and self.implies(known, second.item)
            case "any", "any":
                found, sought = (("and", each.filter, each.item) for each in (first, second))
                return self._has_lists_within(first, second) and self.implies(found, sought)
            case "all", "any":
                has_item = first.filter == _TRUE and all(map(self.has_items, first.lists))
                return has_item and self._quantifier_implies(("apply", "any", None, (one,)), wanted)
        return False

    def _is_part(self, part: Form, whole: Form) -> bool:
        """Return whether a list has only items of another one."""
        if part == whole:
            return True
        some, every = _Items.of(part), _Items.of(whole)
        if some is None:
            return strictness.is_part(part, whole)
        if every is not None and some.item == every.item and self._has_lists_within(some, every):
            return self.implies(some.filter, every.filter)
        return some.item[0] == "item" and len(some.lists) == 1 and self._is_part(*some.lists, whole)

    def _has_lists_within(self, part: _Items, whole: _Items) -> bool:
        pairs = zip(part.lists, whole.lists, strict=False)
        return len(part.lists) == len(whole.lists) and all(self._is_part(*each) for each in pairs)


@dataclass(frozen=True)
class _Items:
    """The parts of a comprehension that builds a list."""

    lists: tuple[Form, ...]
    filter: Form
    item: Form

    @classmethod
    def of(cls, form: Form) -> _Items | None:
        match form:
            case ("Comprehension", loops, (None, item)):
                tests = [test for _, own in loops for test in own]
                lists = tuple(values for values, _ in loops)
                # The first loop and one in its list have the same name for their items.
                inner = cls.of(lists[0])
                if inner is not None and len(inner.lists) == 1 and inner.item == _FIRST_ITEM:
                    tests += [inner.filter]
                    lists = (*inner.lists, *lists[1:])
                return cls(lists, ("and", *tests) if tests else _TRUE, item)
        return None


def _simplified(form: Form) -> Form:
    """Turn the conditions that are limits in other words into limits."""
    match form:
        case ("not", ("not", inner)):
            return _simplified(inner)
        case ("not", ("<" | "<=" as op, low, high)):
            return ("<=" if op == "<" else "<", high, low)
        case ("==", one, other) if _ZERO in (one, other) and any(map(is_unsigned, (one, other))):
            return ("<=", other if one == _ZERO else one, _ZERO)
        case ("in", value, ("Spread", *_) as around):
            center, spread = (strictness.field(around, name) for name in ("center", "spread"))
            # A share is one of the center, whose sign may be unknown.
            if spread[0] == "=" and spread[1] != "percent":
                ends = ("-", center, spread), ("+", center, spread)
                return ("and", ("<=", ends[0], value), ("<=", value, ends[1]))
    return form


# --- polynomials ---


def _polynomial(form: Form) -> Polynomial:
    match form:
        case ("=", kind, int() | float() as value) if kind != "bool" and isfinite(value):
            return _sum({(): Fraction(str(value))})
        case ("+", left, right):
            return _sum(_polynomial(left), _polynomial(right))
        case ("-", left, right):
            return _polynomial(("+", left, ("negate", right)))
        case ("negate", inner):
            return _product({(): Fraction(-1)}, _polynomial(inner))
        case ("*", left, right):
            one, other = _polynomial(left), _polynomial(right)
            if len(one) * len(other) <= _MOST_TERMS:
                return _product(one, other)
        case ("/", left, right):
            divisor = _polynomial(right)
            if divisor.keys() == {()}:
                return _product({(): 1 / divisor[()]}, _polynomial(left))
            return _polynomial(("*", left, ("reciprocal", right)))
    return {(form,): Fraction(1)}


def _product(one: Polynomial, other: Polynomial) -> Polynomial:
    def terms() -> Iterator[Polynomial]:
        for (a, size), (b, other_size) in product(one.items(), other.items()):
            yield {tuple(sorted((*a, *b), key=repr)): size * other_size}

    return _sum(*terms())


def _sum(*polynomials: Polynomial) -> Polynomial:
    total: Polynomial = defaultdict(Fraction)
    for each in polynomials:
        for term, size in each.items():
            total[term] += size
    return {term: size for term, size in total.items() if size}
