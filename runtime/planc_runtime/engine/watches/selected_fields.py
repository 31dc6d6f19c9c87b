"""Tests of whether the second source of `agrees with` may lack a field of the first.

A field that only the first source has may be stale there, lost in the second, or never meant to be
in the second. Only the plan can say that it does not matter.
"""

import re
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from functools import cached_property
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.agreement import records_in
from planc_runtime.checkers.cross_service.row_values import as_record
from planc_runtime.engine.clients.sent_operations import only_reads
from planc_runtime.history.operation import Operation
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.requests import (
    Command,
    Http,
    Line,
    ProtocolRequest,
    Query,
    Redis,
)
from planc_runtime.plan.expressions.compound_expr import Call, ComputedRecord, Items, Record, Text
from planc_runtime.plan.expressions.expr import Expr, NamedValue
from planc_runtime.plan.statements.actions import Step


def excluded_fields(step: Step) -> set[str]:
    """Return the fields that a call removes from its result with `without`."""
    if step.kind != "call":
        return set()
    client, name, *_ = step.arguments
    returns = client.operations[name].returns
    excludes = isinstance(returns, Call) and returns.name == "without"
    return set(_literals(returns.arguments[1:])) if excludes else set()


class FieldEvidence:
    """What the operations of a scenario show about the fields of its records."""

    def __init__(self, sent: Callable[[], Iterable[tuple[Client, Operation]]]) -> None:
        self._sent = sent

    def is_shared(self, first: Step, second: Step, name: str) -> bool:
        """Return whether the second call would return a field if its source had it."""
        if (call := _identity(second)) is None:
            return False
        if call == _identity(first):
            return _plain(name) in (self._supplied or ())
        return name in self._returned.get(call, ())

    @cached_property
    def _supplied(self) -> set[str] | None:
        """The names in all writes, since the one that removes a field need not mention it."""
        arguments: dict[tuple[Client, str], list[Any]] = {}
        for client, each in self._sent():
            arguments.setdefault((client, each.f), []).extend(map(as_record, each.args))
        writes = {key: values for key, values in arguments.items() if not only_reads(*key)}
        declared = [client.operations[name] for client, name in writes]
        texts = _literals([(each.parameters, each.action) for each in declared])
        words = [*re.findall(r"\w+", text) for text in texts]
        return set(map(_plain, (*words, *_literals(list(writes.values()))))) if writes else None

    @cached_property
    def _returned(self) -> dict[Hashable, set[str]]:
        found: dict[Hashable, set[str]] = {}
        for client, each in self._sent():
            if not each.succeeded:
                continue
            for row in records_in(each.value):
                found.setdefault((client, each.f, canonical(list(each.args))), set()).update(row)
        return found


def _identity(step: Step) -> Hashable:
    """Return the client, operation and arguments of a call, or None if they are not constant."""
    if step.kind != "call":
        return None
    client, name, *arguments = step.arguments
    values = [each.known if isinstance(each, NamedValue) else each for each in arguments]
    return None if any(isinstance(e, Expr) for e in values) else (client, name, canonical(values))


def _plain(name: str) -> str:
    """Return one spelling for `unit_price` and `unitPrice`."""
    return name.replace("_", "").lower()


def _literals(part: Any) -> Iterator[str]:
    """Yield the strings that the plan writes in a request or an expression, but no variables."""
    inner: Any
    match part:
        case str():
            yield part
            return
        case Record(fields=fields) | ComputedRecord(fields=fields) | (Mapping() as fields):
            inner = (*fields, *fields.values())
        case Redis():
            inner = (*part.words, part.rest)
        case Http():
            inner = (part.path, part.json, part.body)
        case Text(pieces=inner) | Items(members=inner) | Query(texts=inner):
            pass
        case ProtocolRequest(arguments=inner) | (list() | tuple() as inner):
            pass
        case Command() | Line():
            inner = (part.text,)
        case Expr():
            inner = part.parts()
        case _:
            return
    for each in inner:
        yield from _literals(each)
