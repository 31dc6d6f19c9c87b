"""Tests of whether the second source of `agrees with` may lack a field of the first.

A source that lacks a field looks the same whether it has lost the field or never had it. Only the
plan can tell: `select id, amount` leaves the other columns out on purpose, and a field that no
request has supplied, such as a link, is made by the first source.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from planc_runtime.engine.clients.sent_operations import only_reads
from planc_runtime.history.operation import Operation
from planc_runtime.plan.actions import Step
from planc_runtime.plan.compound_expr import Call, Items, Record, Text
from planc_runtime.plan.entities import Client
from planc_runtime.plan.expr import Expr
from planc_runtime.plan.requests import Command, Http, Line, ProtocolRequest, Query, Redis

_ALL_COLUMNS = re.compile(r"(select|distinct|returning|[,.])\s*\*", re.IGNORECASE)


def selects_fields(step: Step, returned: Collection[str], missing: Collection[str]) -> bool:
    """Return whether a call names every field that it returned, or excludes every missing one."""
    parts: tuple[Any, ...] = (step.arguments, step.options.get("json"), step.options.get("body"))
    returns = None
    if step.kind == "call":
        client, name, *arguments = step.arguments
        returns = client.operations[name].returns
        parts = (arguments, client.operations[name].action, returns)
    if isinstance(returns, Call) and returns.name == "without":
        return set(missing) <= set(_literals(returns.arguments[1:]))
    text = " ".join(_literals(parts))
    return not _ALL_COLUMNS.search(text) and all(
        re.search(rf"(?<!\w){re.escape(name)}(?!\w)", text, re.IGNORECASE) for name in returned
    )


def supplied_fields(fields: Iterable[str], sent: Iterable[tuple[Client, Operation]]) -> set[str]:
    """Return the fields that requests have supplied. Without such requests, any field is data."""
    samples = {(client, o.f): o.args for client, o in sent}
    parts = [
        (client.operations[name].parameters, client.operations[name].action, _keys(arguments))
        for (client, name), arguments in samples.items()
        if not only_reads(client, name)
    ]
    words = {_plain(word) for text in _literals(parts) for word in re.findall(r"\w+", text)}
    return {name for name in fields if not parts or _plain(name) in words}


def _keys(arguments: Iterable[Any]) -> list[str]:
    return [str(key) for each in arguments if isinstance(each, Mapping) for key in each]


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
        case Record(fields=fields) | (Mapping() as fields):
            inner = (*fields, *fields.values())
        case Http():
            inner = (part.path, part.json, part.body)
        case Text(pieces=inner) | Items(members=inner) | Query(texts=inner) | Redis(words=inner):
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
