"""Payload size of an operation: the bytes that it wrote, or else the bytes that it read.

Only the value counts, as a string. Keys, field names and protocol overhead do not.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from planc_runtime.history import Operation
from planc_vocabulary.operation_semantics import VALUES
from planc_vocabulary.operation_verbs import VERBS


def payload(operation: Operation) -> int:
    """Return the bytes that an ok operation wrote, or returned where it writes nothing."""
    verb = operation.f if operation.means is None else operation.means.verb
    if verb == "txn":
        done = operation.value if isinstance(operation.value, list) else operation.args[0]
        return sum(_size(step[-1]) for step in done)
    known = VERBS[verb].roles if verb in VERBS else ()
    roles = known if operation.means is None else operation.means.roles
    written = [arg for role, arg in zip(roles, operation.args, strict=False) if role in VALUES]
    return _size(written) if written else _size(operation.value)


def _size(value: Any) -> int:
    match value:
        case None | True | False:
            return 0
        case str():
            return len(value) if value.isascii() else len(value.encode("utf-8", "replace"))
        case bytes():
            return len(value)
        case Mapping():
            return sum(map(_size, value.values()))
        case Iterable():
            return sum(map(_size, value))
    return len(str(value))
