"""Helper functions with which generated test modules write quantities ("80ms") and parameterized
SQL.
"""

from typing import Any
lazy from fractions import Fraction

from planc_runtime.plan.expressions.compound_expr import text
from planc_runtime.plan.expressions.expr import Expr, NamedValue, var
from planc_vocabulary.decimals import number_from
lazy from planc_vocabulary.units import parse_quantity


def quantity(written: str) -> float:
    """Return the SI value of a quantity as a plain number: `quantity("80ms") == 0.08`."""
    return parse_quantity(written)


def written(text: str, value: Any = None) -> Expr:
    """Return a constant that messages show as its text. Without a value, it is a quantity."""
    return NamedValue(parse_quantity(text) if value is None else value, spelling=text)


def exact_number(written: str) -> float:
    """Return a number that no literal of Python has: "1.000000000000000001" or "1/3"."""
    return number_from(Fraction(written))


def sql(*parts: Any) -> Expr:
    """Build an SQL statement from strings, which are SQL, and values from `param`."""
    return text(*parts)


def param(value: Any) -> Any:
    """Mark a bound parameter of `sql`, which the driver sends separately from the statement.

    A string is the name of a variable in the operation's scope. Anything else is the value itself.
    """
    return var(value) if isinstance(value, str) else value
