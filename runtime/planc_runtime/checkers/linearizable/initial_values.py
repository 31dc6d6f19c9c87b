"""Builder of synthetic operations that give objects their initial values before a linearizability
check.

A register that starts at 0 is treated as one to which 0 was written before the history began. Every
algorithm therefore supports initial values without special cases. Counterexamples omit the
synthetic operations.
"""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from math import inf, isnan
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.linearizable.models import Model
from planc_runtime.history import Operation, Outcome

_PUTS = {"set": "add", "list": "append", "queue": "enqueue", "stack": "push"}
"""The operation that inserts one element into each kind of collection."""
_SETS = {"register": "write", "text": "write", "counter": "increment"}


def initial_value_error(model: Model, first: Any) -> str:
    """Return why `first` is not a valid initial state for the model, or an empty string."""
    if model.name in _PUTS:
        invalid = not isinstance(first, (list, tuple, set, frozenset))
        return (
            f"the initial value of a {model.name} must be a list of its elements, not {first!r}"
        ) * invalid
    if model.name == "counter":
        return f"the initial value of a counter must be a number, not {first!r}" * isnan(
            number(canonical(first))
        )
    return (
        ""
        if model.name in _SETS
        else (f"a {model.name} takes no initial value: it starts unlocked")
    )


def initial_calls(model: Model, calls: Sequence[Call], first: Any) -> list[Call]:
    """Return the synthetic calls that set the initial state of the object that `calls` act on."""
    operation = calls[0].operation
    named = operation.args[:1] if len(operation.args) > len(calls[0].args) else ()
    if model.name == "counter" and not named:
        named = (None,)
    return list(_calls(model, named, first)) if first is not None else []


def _calls(model: Model, named: tuple[Hashable, ...], first: Any) -> Iterator[Call]:
    put = _PUTS.get(model.name)
    values = [first] if put is None else list(first)
    for place, value in enumerate(values):
        operation = Operation(
            index=-1,
            process=-1,
            f=put or _SETS[model.name],
            args=(*named, value),
            intended=-inf,
            invoked=-inf,
            completed=-inf,
            outcome=Outcome.OK,
            began=2 * place,
            ended=2 * place + 1,
        )
        known = model.call(operation)
        assert known is not None, "a model defines its own verbs"
        yield replace(known[1], synthetic=True)
