"""Checker for `fenced`: fencing tokens increase with every grant, and stale tokens are refused.

A token is stale once a write with a greater one has been acknowledged. A resource that ignores
tokens looks correct until it gets a stale one, so the check passes only if one was refused.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from math import isnan
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.mutual_exclusion import ACQUIRE
from planc_runtime.checkers.operation_formatting import describe, value_text
from planc_runtime.checkers.realtime_order import completion, invocation, was_refused
from planc_runtime.checkers.verdicts import inconclusive, passed, vacuous, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_runtime.interfaces.text_conversion import number_text
from planc_vocabulary.operation_verbs import names_of
from planc_vocabulary.phrases import plural

GUARDED = names_of("write", "append", "add")
_EXPECTATION = "fenced"
_WithToken = tuple[float, Operation]


def fenced(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that tokens increase and that no write with an older token follows a newer one.

    The token is the number that an acquire returned, or the `token` field of a returned record. A
    guarded operation carries it as its last argument: `write(key, value, token)`.
    """
    grants = writes = 0
    stale: list[Operation] = []
    for name, operations in _by_object(history).items():
        for token, operation, newest in _after_newest(operations):
            is_grant = operation.f in ACQUIRE
            if token < newest[0] or (is_grant and token == newest[0]):
                if is_accepted(operation):
                    return _token_regression(_EXPECTATION, name, newest, token, operation)
                stale.append(operation)
            elif is_accepted(operation):
                grants += is_grant
                writes += not is_grant
    refused = sum(map(was_refused, stale))
    if not refused:
        return (inconclusive if stale else vacuous)(_EXPECTATION, _untested(history, stale))
    measured = (
        f"{plural(grants, 'grant')} had a greater token than all earlier grants; "
        f"{plural(writes, 'accepted write')} carried no stale token, and {refused:,} with a stale "
        f"one {'was' if refused == 1 else 'were'} refused"
    )
    return passed(_EXPECTATION, measured, refused=refused)


def token_in(answer: Any) -> Any:
    """Return the fencing token in the response to an acquire, or None."""
    token = answer.get("token") if isinstance(answer, Mapping) else answer
    return None if isinstance(token, bool) or isnan(number(canonical(token))) else token


def is_accepted(operation: Operation) -> bool:
    return operation.outcome is Outcome.OK and operation.value is not False


def refused_stale_writes(operations: Iterable[Operation]) -> Iterator[tuple[Operation, Operation]]:
    """Yield each refused write with a stale token, after the write that made its token stale."""
    for group in _by_object(operations).values():
        for token, operation, newest in _after_newest(group):
            if token < newest[0] and operation.f in GUARDED and was_refused(operation):
                yield newest[1], operation


def _by_object(operations: Iterable[Operation]) -> dict[Hashable, list[_WithToken]]:
    found: dict[Hashable, list[_WithToken]] = defaultdict(list)
    for operation in operations:
        if (token := _token_of(operation)) is not None:
            kind = "grants of" if operation.f in ACQUIRE else "writes to"
            name = f"{kind} {value_text(operation.key)}"
            found[name].append((number(canonical(token)), operation))
    return found


def _token_of(operation: Operation) -> Any:
    if operation.f in ACQUIRE:
        return token_in(operation.value) if operation.outcome is Outcome.OK else None
    if operation.f not in GUARDED:
        return None
    own = operation.own or operation
    if own.means is not None and "token" in own.means.roles:
        return token_in(own.args[own.means.roles.index("token")])
    return token_in(operation.args[-1]) if len(operation.args) > 2 else None


def _after_newest(
    operations: Sequence[_WithToken],
) -> Iterator[tuple[float, Operation, _WithToken]]:
    """Yield each operation with its token, and the greatest token that was accepted before it."""
    accepted = (pair for pair in operations if is_accepted(pair[1]))
    ended = sorted(accepted, key=lambda pair: completion(pair[1]))
    newest: _WithToken | None = None
    place = 0
    for token, operation in sorted(operations, key=lambda pair: invocation(pair[1])):
        while place < len(ended) and completion(ended[place][1]) < invocation(operation):
            if newest is None or ended[place][0] > newest[0]:
                newest = ended[place]
            place += 1
        if newest is not None:
            yield token, operation, newest


def _untested(history: History, stale: Sequence[Operation]) -> str:
    """Return why no stale token was refused, and what to change."""
    if stale:
        error = stale[-1].error or stale[-1].outcome.value
        return (
            f"none of {plural(len(stale), 'write')} with a stale token got a clear refusal "
            f"({error}): if that response is one, name it in the client with `fail on`"
        )
    with_token = [o for o in history if _token_of(o) is not None]
    if not any(o.f in GUARDED for o in with_token):
        return (
            "no write carried a token, so no stale one could be refused: "
            "add `write(key, value, token)` to the client and to the mix"
        )
    if not any(o.f in ACQUIRE for o in with_token):
        return "no acquire returned a token: give it a `returns` that yields the number"
    return (
        "no write carried a stale token, so none could be refused: let locks change hands more "
        "often, with `release` in the mix, fewer keys or a longer run"
    )


def _token_regression(
    expectation: str,
    name: Hashable,
    newest: tuple[float, Operation],
    token: float,
    operation: Operation,
) -> Verdict:
    one, other = f"token {number_text(token)}", f"token {number_text(newest[0])}"
    if operation.f in ACQUIRE:
        previous = "the same one" if token == newest[0] else other
        measured = f"{name}: {one} was granted to client {operation.process} after {previous} to"
        measured += f" client {newest[1].process}"
    else:
        measured = f"{name}: {one} of client {operation.process} was accepted after {other}"
        measured += f" of client {newest[1].process}"
    lines = [describe(newest[1]), describe(operation)]
    return violated(
        expectation, measured, [newest[1], operation], lines, culprits={operation.index}
    )
