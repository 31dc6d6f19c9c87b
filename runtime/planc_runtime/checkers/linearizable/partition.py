"""Partitioning of a history into independent objects, so that each is checked for linearizability
separately.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from typing import Any

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import Element, Set
from planc_runtime.checkers.linearizable.model_registry import MODELS, choose_model
from planc_runtime.checkers.linearizable.models import Custom, Model
from planc_runtime.checkers.linearizable.operation_keys import key_of
from planc_runtime.checkers.operation_formatting import format_value
from planc_runtime.history import History, Operation, Outcome
lazy from planc_runtime.checkers.linearizable.initial_values import (
    initial_calls,
    initial_value_error,
)

_ELEMENT = Element()

Objects = dict[Hashable, tuple[Model, list[Call]]]


def partition_history(
    history: History, options: Mapping[str, Any], chosen: Iterable[Operation] | None = None
) -> Objects | str:
    """Return the model and the calls of each object, or an error message.

    The option `model` is a name in MODELS or a function, and `initial` is each object's initial
    state. Without a model, the names of all operations select one, including failed operations. If
    no model fits the whole history, one is selected per workload. `chosen` restricts the check to
    some operations. Failed calls and indeterminate read-only calls constrain nothing and are
    dropped.
    """
    choose = _chooser(history.operations, options)
    if isinstance(choose, str):
        return choose
    objects: Objects = {}
    for operation in history if chosen is None else chosen:
        if operation.outcome is Outcome.FAIL:
            continue
        model = choose(operation)
        known = model.call(operation) if model is not None else None
        if model is None or known is None:
            call_text = f"{operation.f}{format_value(operation.args)}"
            return (
                f"the meaning of {call_text} is unknown: declare it in the client, as in "
                f"`{operation.f}(...) as write`, or name a custom model; if it only sets up, "
                "leave it out of the workload's `mix`"
            )
        name, call = known
        if call.certain or not model.pure(call):
            objects.setdefault((model.name, name), (model, []))[1].append(call)
    first = options.get("initial")
    if first is not None:
        for model, calls in objects.values():
            if isinstance(model, Custom):
                continue
            if problem := initial_value_error(model, first):
                return problem
            calls[:0] = initial_calls(model, calls, first)
    return dict(_parts(objects))


def _parts(objects: Objects) -> Iterator[tuple[Hashable, tuple[Model, list[Call]]]]:
    """Yield the objects, splitting a set that is never read as a whole into one per element."""
    for name, (model, calls) in objects.items():
        if not isinstance(model, Set) or any(call.f == "read" for call in calls):
            yield name, (model, calls)
            continue
        elements: dict[Hashable, list[Call]] = {}
        for call in calls:
            elements.setdefault(call.args[0], []).append(call)
        for element, part in elements.items():
            if not all(call.synthetic for call in part):
                yield (name, element), (_ELEMENT, part)


def _chooser(
    operations: list[Operation], options: Mapping[str, Any]
) -> Callable[[Operation], Model | None] | str:
    model_name = options.get("model")
    if callable(model_name):
        custom = Custom(model_name, options.get("initial"), _keys(operations))
        return lambda operation: custom
    if model_name is not None:
        named = MODELS.get(str(model_name))
        known = ", ".join(sorted(MODELS))
        return (
            (lambda _: named)
            if named
            else (f"there is no model {model_name!r}; the models are {known}")
        )
    possible = [operation for operation in operations if operation.outcome is not Outcome.FAIL]
    model = choose_model(operations) or choose_model(possible)
    if model is not None:
        return lambda operation: model
    return _by_workload(possible)


def _keys(operations: Iterable[Operation]) -> Callable[[Operation], Hashable]:
    """Return the key function for a custom model. If any operation has no key, there is one
    object.
    """
    if any(key_of(operation) is None for operation in operations):
        return lambda _: None
    return key_of


def _by_workload(operations: list[Operation]) -> Callable[[Operation], Model | None]:
    """Choose a model for each workload; a final read belongs to the workload that used its key."""
    users = {repr(o.key): o.workload for o in operations if o.workload}
    by_workload: dict[str, list[Operation]] = {}
    for operation in operations:
        workload = operation.workload or users.get(repr(operation.key), "")
        by_workload.setdefault(workload, []).append(operation)
    models = {workload: choose_model(members) for workload, members in by_workload.items()}
    return lambda operation: models[operation.workload or users.get(repr(operation.key), "")]
