"""Extraction of ids and arguments from operations and rows, for invariants across services."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.cross_service.row_values import as_record
from planc_runtime.engine.calls.source_reader import Unreadable
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.actions import Step
from planc_runtime.plan.compound_expr import Items, Record, Text
from planc_runtime.plan.cross_service import RESULT, Appears, Operations
from planc_runtime.plan.entities import Client
from planc_runtime.plan.expr import Expr, Field, NamedValue, Var, subexpressions
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.value_formatting import show

_ACCEPTED = "202"


def is_acknowledged(operation: Operation, client: Client) -> bool:
    """Return whether an operation was acknowledged. 202 promises the effect that is checked."""
    accepted = operation.reply_class is ReplyClass.ACCEPTED
    promised = accepted and not {_ACCEPTED, "2xx"}.intersection(client.unknown_on)
    return promised or operation.outcome is Outcome.OK


def names_of(operation: Operation, selection: Operations) -> dict[str, Any]:
    """Return the variables of an operation. One without a result has no variable for it."""
    names = dict(zip(selection.parameters, operation.args, strict=False))
    return names if operation.value is None else {RESULT: operation.value, **names}


def joined_rows(lookups: Iterable[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the rows of all lookups by node, or `Unreadable` for a node on which one failed."""
    rows: dict[str, Any] = {}
    for results in lookups:
        for name, value in results.items():
            # A target such as `any 1 of api` is another node in each call.
            node = name if len(results) > 1 else ""
            if isinstance(found := rows.setdefault(node, []), Unreadable):
                continue
            if isinstance(value, Unreadable) and not value.absent:
                rows[node] = value
            elif value is not None and not isinstance(value, Unreadable):
                found += value if isinstance(value, list | tuple) else [value]
    return rows


def ids_in(result: Any, identity: Any, *, are_records: bool) -> list[Any] | Unreadable:
    """Return the id of each row of a query's result, in the form that `identity` has.

    `are_records` is true if the ids are records, such as generated values.
    """
    if isinstance(result, Unreadable):
        return result
    if result is None:
        return []
    if not isinstance(result, list | tuple | set | frozenset):
        return Unreadable(f"it returned {show(result)}, not a list; select one with `returns`")
    try:
        return [_id_of(as_record(row), identity, are_records) for row in result]
    except LookupError as error:
        return Unreadable(str(error.args[0]))


def _id_of(row: Any, identity: Any, is_record: bool) -> Any:
    if isinstance(identity, Record):
        if not isinstance(row, Mapping) or not all(name in row for name in identity.fields):
            raise LookupError(f"the row {show(row)} lacks a field of `{identity.describe()}`")
        return {name: row[name] for name in identity.fields}
    if not isinstance(row, Mapping):
        return row
    name = identity.name if isinstance(identity, Var) else None
    name = identity.key if isinstance(identity, Field) and isinstance(identity.key, str) else name
    if is_record:
        # The record is the row itself, or one of its columns.
        inner = row.get(name, next(iter(row.values())) if len(row) == 1 else None)
        return inner if isinstance(inner := as_record(inner), Mapping) else row
    if name in row:
        return row[name]
    if isinstance(identity, Items):
        return list(row.values())
    if len(row) == 1:
        return next(iter(row.values()))
    raise LookupError(
        f"the row {show(row)} has several fields; return only the id, or name its field as in "
        f"`by {{ {next(iter(row), 'FIELD')}: {identity.describe()} }}`"
    )


def is_lookup(wanted: Appears) -> bool:
    """Return whether the query is made once for each operation."""
    return _uses_variables(wanted.query, (RESULT, *wanted.operations.parameters))


def _uses_variables(step: Step, names: Collection[str]) -> bool:
    """Return whether the arguments or the options of a step use one of some variables."""

    def uses(part: Any) -> bool:
        if isinstance(part, Expr):
            return any(isinstance(e, Var) and e.name in names for e in subexpressions(part))
        return isinstance(part, dict) and any(map(uses, part.values()))

    return any(map(uses, (*step.arguments, dict(step.options))))


def bind(step: Step, names: Mapping[str, Any], scope: Scope, used: list[Any]) -> Step:
    """Replace the expressions of a step that use variables of `for each` by their values.

    The values are appended to `used`. Raises Missing if one cannot be evaluated.
    """

    def bound(part: Any) -> Any:
        if isinstance(part, Text):
            # A URL encodes each interpolated value separately.
            return Text(tuple(map(bound, part.pieces)))
        if isinstance(part, Expr):
            variables = (each.name for each in subexpressions(part) if isinstance(each, Var))
            if not any(name in names or name == RESULT for name in variables):
                return part
            used.append(value := part.value(scope))
            return NamedValue(value)
        if isinstance(part, dict):
            return {key: bound(item) for key, item in part.items()}
        return part

    arguments = tuple(map(bound, step.arguments))
    return replace(step, arguments=arguments, options=bound(dict(step.options)))
