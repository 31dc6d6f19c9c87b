"""Test of whether a plan has chosen the fields that a source of `agrees with` returns.

A source that lacks a field looks the same whether it has lost the field or was never asked for it.
Only the plan can tell: `select id, amount` leaves the other columns out on purpose, and
`GET "/ledger"` does not.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from planc_runtime.plan.actions import Step
from planc_runtime.plan.compound_expr import Call, Items, Record, Text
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
