"""The parameters and fields in which a proposed request names other records.

Paths, fields and gRPC methods name a kind of record alike. `/boards/{id}`, `board_id` and
`GetBoard` all have the noun "board".
"""

import re
from collections.abc import Mapping
from dataclasses import replace
from urllib.parse import quote

from planc.init.recording.exchanges import GRPC
from planc.init.recording.survey.request_templates import (
    INTEGER,
    KEY,
    ExampleRequest,
    Place,
    leaves,
    replaced,
)

Scope = Mapping[str, object]
"""The id of one record of each kind, by its noun."""
_ACTION = re.compile(r"/(create|add|new|list|all|mine|my|get|update|edit|delete|remove)$")


def noun_of(request: ExampleRequest) -> str:
    """Return the kind of record that a request adds or lists."""
    if request.method == GRPC:
        return _noun(re.sub("^[A-Z][a-z]+", "", request.path.rpartition(".")[2]))
    return _last_noun((request.route or request.path).partition("?")[0])


def owners(request: ExampleRequest) -> list[str]:
    """Return the kind of record that each parameter of a request's path names."""
    if request.method == GRPC:
        return [noun_of(request)] if request.has(KEY) else []
    parts = request.route.split(KEY)
    return [_last_noun(KEY.join(parts[:at])) for at in range(1, len(parts))]


def references(request: ExampleRequest) -> dict[Place, str]:
    """Return the fields of a body that may hold the id of a record, each with its noun."""
    found = {}
    for place, value in leaves(request.json):
        name = next((each for each in reversed(place) if isinstance(each, str)), "")
        stem = re.sub("(_id|_ID|Id|ID)s?$", "", name)
        if stem != name or type(value) is int or value == INTEGER:
            found[place] = _noun(stem)
    return found


def created_noun(write: ExampleRequest) -> str:
    return owners(write)[-1] if write.chosen_key else noun_of(write)


def needs(write: ExampleRequest) -> list[str]:
    """Return the kinds of records that a write names."""
    above = owners(write)[: -1 if write.chosen_key else None]
    return [*above, *(noun for noun in references(write).values() if noun != noun_of(write))]


def names_record(request: ExampleRequest) -> bool:
    """Return whether a request goes to a record itself, and not to a path below it."""
    return request.method == GRPC or request.route.partition("?")[0].rstrip("/").endswith(KEY)


def within(scope: Scope, request: ExampleRequest, key: object = None) -> ExampleRequest:
    """Return a request that names the records of a scope. Other parameters keep their examples.

    `key` is for the last parameter: 7 turns `/boards/{id}/cards/{id}` into `/boards/2/cards/7`.
    """
    if key is not None:
        scope = {**scope, owners(request)[-1]: key}
    body, path = request.json, request.path
    for place, noun in references(request).items():
        body = replaced(body, place, scope[noun]) if noun in scope else body
    for place, value in leaves(request.json):
        if value == KEY and (owner := (owners(request) or [""])[-1]) in scope:
            body = replaced(body, place, scope[owner])
    if request.route:
        path, *parts = request.route.split(KEY)
        examples = [*request.parameters.values()] or [KEY] * len(parts)
        for noun, example, part in zip(owners(request), examples, parts, strict=True):
            path += (quote(str(scope[noun]), safe="@") if noun in scope else example) + part
    return replace(request, path=path, json=body)


def _last_noun(path: str) -> str:
    return _noun(_ACTION.sub("", path.rstrip(f"/{KEY}")).rstrip(f"/{KEY}").rpartition("/")[2])


def _noun(word: str) -> str:
    return re.sub("(ies|es|s|y|e)$", "", re.sub("[_-]", "", word.lower()))
