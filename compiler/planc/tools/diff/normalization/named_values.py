"""Substitution of the `let`s that only give a name to a part of the next line."""

import operator
from collections import defaultdict
from collections.abc import Mapping
from typing import NamedTuple

from planc import model as m
from planc.tools.diff.normalization.canonical_form import (
    SYMMETRIC,
    Form,
    contains,
    is_deep,
    leaves,
    ordered,
)

_CALLS = (m.ClientCall, m.HttpCall, m.ExecCall, m.PythonCall)


class Line(NamedTuple):
    statement: m.Statement
    form: Form
    """For a `let`, it is `("let", NAME, VALUE)`."""
    is_fixed: bool = False
    """Whether it is a `let` whose expression has the same value at any later time."""


def with_values_in_place(lines: list[Line]) -> list[Line]:
    later: list[Line] = []
    """The lines after the current one, from the last to the next."""
    uses: dict[str, list[int]] = defaultdict(list)
    """The position in `later` of each occurrence of a scalar, such as a name."""
    for line in reversed(lines):
        if later and _only_names(line, later[-1], uses):
            _, name, form = line.form
            positions = uses.pop(repr(name[1]))
            for at in set(positions):
                later[at] = later[at]._replace(form=_replaced(later[at].form, name, form))
        else:
            form, positions = line.form, [len(later)]
            later.append(line)
        for leaf in leaves(form):
            uses[leaf] += positions
    return later[::-1]


def _only_names(line: Line, following: Line, uses: Mapping[str, list[int]]) -> bool:
    bind = line.statement
    if not isinstance(bind, m.Bind) or bind.is_mutable or bind.value is None:
        return False
    name = line.form[1]
    if not (contains(following.form, name) and _is_evaluated_once(following.statement)):
        return False
    if is_deep(following.form):
        return False
    if line.is_fixed:
        return True
    has_call = any(isinstance(each, _CALLS) for each in m.walk(following.statement))
    is_only_use = len(uses[repr(name[1])]) == 1
    return is_only_use and (not has_call or isinstance(following.statement, m.Invoke | m.Bind))


def _is_evaluated_once(statement: m.Statement) -> bool:
    """Return whether a line evaluates all its parts at once, and fails if one has no value."""
    for part in m.walk(statement):
        if isinstance(part, m.Conditional | m.Comprehension):
            return False
        if getattr(part, "op", "") in ("or", "or_none", "or_else", "chain"):
            return False
    match statement:
        case m.Expect(expectation=m.ExpectCondition(window=None) | m.ExpectPython()):
            return not statement.xfail and not statement.invariant
        case m.FaultInjection():
            return statement.trigger is None and statement.every is None
    return isinstance(statement, m.Invoke | m.Bind)


def _replaced(form: Form, name: Form, value: Form) -> Form:
    if form == name:
        return value
    if type(form) is not tuple:
        return form
    parts = tuple(_replaced(each, name, value) for each in form)
    if all(map(operator.is_, parts, form, strict=False)):
        return form
    return (parts[0], *ordered(parts[1:])) if parts[0] in SYMMETRIC else parts


def renumbered(form: Form, numbers: dict[str, int] | None = None) -> Form:
    """Number the remaining names by their first appearance."""
    numbers = {} if numbers is None else numbers
    match form:
        case ("bound", str() as name) if name.startswith("\0"):
            return ("bound", numbers.setdefault(name, len(numbers)))
        case tuple():
            return tuple(renumbered(each, numbers) for each in form)
    return form
