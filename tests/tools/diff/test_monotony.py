"""A direction that the diff finds in two generated conditions holds for generated values."""

import itertools
from random import Random

from planc.tools.diff.change import NEUTRAL, STRONGER
from planc.tools.diff.conditions.condition_comparison import compare_conditions
from planc.tools.diff.normalization.canonical_form import UNSIGNED

SIGNED, POSITIVE, ROWS, ITEM = ("name", "x"), (UNSIGNED, "u"), ("name", "rows"), ("item", 1)
WORLDS = [
    {SIGNED: x, POSITIVE: u, ROWS: rows}
    for x, u in itertools.product((-7, -1, 0, 0.5, 2, 9), (0, 0.5, 1, 6))
    for rows in ([], [0], [2], [-1, 3], [1, 2, 5])
]


def number(rng, depth, names):
    if depth == 0 or rng.random() < 0.3:
        return rng.choice((*names, ("=", "number", rng.choice((-1, 0, 1, 2, 3)))))
    if ITEM not in names and rng.random() < 0.2:
        return ("apply", "count", None, (items(rng, ITEM),))
    op, operands = rng.choice("+-**m"), tuple(number(rng, depth - 1, names) for _ in range(2))
    return ("apply", rng.choice(("min", "max")), None, operands) if op == "m" else (op, *operands)


def limit(rng, depth, names):
    return (rng.choice(("<", "<=")), number(rng, depth, names), number(rng, depth, names))


def items(rng, item):
    filters = tuple(limit(rng, 0, (ITEM, ITEM)) for _ in range(rng.randrange(3)))
    return ("Comprehension", ((ROWS, filters),), (None, item))


def condition(rng):
    if rng.random() < 0.5:
        form = limit(rng, 2, (SIGNED, POSITIVE, POSITIVE))
    else:
        claim = limit(rng, 1, (ITEM, ITEM, POSITIVE))
        form = ("apply", rng.choice(("all", "any")), None, (items(rng, claim),))
    return ("not", form) if rng.random() < 0.2 else form


def edited(rng, form):
    """Return a form in which a constant, a quantifier or a filter may be another one."""
    match form:
        case ("=", kind, value):
            return ("=", kind, value + rng.choice((-1, 0, 0, 1)))
        case (values, (_, *filters)) if values == ROWS and rng.random() < 0.5:
            return values, tuple(filters)
        case "all" | "any" if rng.random() < 0.2:
            return "any" if form == "all" else "all"
        case tuple() if form != ITEM:
            return tuple(edited(rng, each) for each in form)
    return form


def value(form, world):
    match form:
        case ("=", _, constant):
            return constant
        case ("not", inner):
            return not value(inner, world)
        case ("apply", name, _, arguments):
            function = {"all": all, "any": any, "count": len, "min": min, "max": max}[name]
            return function(*(value(each, world) for each in arguments))
        case ("Comprehension", ((_, filters),), (_, item)):
            inner = [world | {ITEM: each} for each in world[ROWS]]
            return [value(item, w) for w in inner if all(value(each, w) for each in filters)]
        case (op, left, right):
            a, b = value(left, world), value(right, world)
            return {"+": a + b, "-": a - b, "*": a * b, "<": a < b, "<=": a <= b}[op]
    return world[form]


def test_a_stronger_condition_accepts_no_new_value():
    rng, proofs = Random(1), 0
    for _ in range(1500):
        old = condition(rng)
        new = edited(rng, old)
        if compare_conditions(old, new) in (STRONGER, NEUTRAL):
            proofs += 1
            assert not any(value(new, e) and not value(old, e) for e in WORLDS), (old, new)
    assert proofs > 200
