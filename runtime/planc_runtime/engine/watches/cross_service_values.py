"""Extraction of ids and arguments from operations and rows, for invariants across services."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.row_values import as_record
from planc_runtime.engine.calls.source_reader import Unreadable
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.compound_expr import Items, Record, Text
from planc_runtime.plan.expressions.expr import Expr, Field, NamedValue, Var, subexpressions
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.cross_service import RESULT, Appears, Operations
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show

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
    if wanted.query.kind == "list":
        return False
    return _uses_variables(wanted.query, (RESULT, *wanted.operations.parameters))


def looks_up_by_result(wanted: Appears) -> bool:
    """Return whether the id is a parameter that the lookup does not send, and so cannot echo."""
    parameters = wanted.operations.parameters
    is_parameter = isinstance(wanted.id, Var) and wanted.id.name in parameters
    return is_parameter and is_lookup(wanted) and not _uses_variables(wanted.query, parameters)


def with_id_field(rows: Any, identity: Var, known: Iterable[Any]) -> Any:
    """Reduce records that lack the id's own field to the one field that holds the known ids.

    The plan cannot know under which name, or how deep, a service returns what it was sent.
    """
    if not isinstance(rows, list | tuple):
        return rows
    records = [as_record(row) for row in rows]
    if not all(isinstance(each, Mapping) and identity.name not in each for each in records):
        return rows
    ids, leaves = set(map(canonical, known)) - {None}, [dict(_leaves(each)) for each in records]
    found = {(path, key) for e in leaves for path, v in e.items() if (key := canonical(v)) in ids}
    counts = Counter(path for path, _ in found)
    # A numeric id of the service may equal a few of the values by coincidence.
    best = [path for path, count in counts.items() if count == max(counts.values())]
    if len({tuple(canonical(each.get(path)) for each in leaves) for path in best}) != 1:
        return rows
    return [each.get(best[0]) for each in leaves]


def _leaves(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[tuple[Any, ...], Any]]:
    if isinstance(value, Mapping | list):
        for name, item in value.items() if isinstance(value, Mapping) else enumerate(value):
            yield from _leaves(item, (*path, name))
    else:
        yield path, value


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
