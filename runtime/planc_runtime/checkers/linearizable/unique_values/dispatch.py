"""Dispatcher that selects the near-linear linearizability check for an object's data type, if one
applies.
"""

from collections.abc import Sequence

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import Element, List, Queue, Set, Stack
from planc_runtime.checkers.linearizable.models import Model, Register
from planc_runtime.checkers.linearizable.result import CheckResult
from planc_runtime.checkers.linearizable.unique_values.register import (
    check_unique_values,
    find_unwritten_value,
)
lazy from planc_runtime.checkers.linearizable.unique_values.grow_only import (
    check_growing_set,
    check_unique_list,
)
lazy from planc_runtime.checkers.linearizable.unique_values.queue import check_unique_messages
lazy from planc_runtime.checkers.linearizable.unique_values.set_element import check_element
lazy from planc_runtime.checkers.linearizable.unique_values.stack import check_unique_pushes


def check_without_search(
    model: Model, calls: Sequence[Call], budget: Budget | None = None
) -> CheckResult | None:
    """Check one object without a search. Return None if no near-linear algorithm can decide it."""
    name = object_name(calls)
    match model:
        case Register():
            certain = [call for call in calls if call.certain]
            writers = [call for call in calls if call.f != "read"]
            return check_unique_values(name, calls, budget) or find_unwritten_value(
                name, certain, writers
            )
        case Queue():
            return check_unique_messages(name, calls)
        case Stack():
            return check_unique_pushes(name, calls)
        case Element():
            return check_element(name, calls)
        case Set():
            return check_growing_set(name, calls)
        case List():
            return check_unique_list(name, calls)
        case _:
            return None


def object_name(calls: Sequence[Call]) -> str:
    """Return the name of an object for messages: its key, or "it"."""
    operation = calls[0].operation
    return str(operation.args[0]) if len(operation.args) > len(calls[0].args) else "it"
