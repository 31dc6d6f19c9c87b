"""Encoding and decoding of history operations as JSON Lines.

Keys have a fixed order and empty ones are kept, so two runs of one seed can be compared byte for
byte and `jq` can extract a column.
"""

from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from planc_formats.migrations import upgrade_error
from planc_runtime.history.operation import (
    Operation,
    Outcome,
    SpilledOperation,
    stored_args,
    stored_value,
)
from planc_runtime.history.operation_kinds import CHECKPOINTS
from planc_runtime.history.padding_compression import LARGE, Padded, restored, shortened
from planc_runtime.history.spilled_values import (
    SPILL_SIZE,
    SpilledArguments,
    loaded,
    spilled_arguments,
)
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.text_conversion import bytes_text, scalar_text
from planc_vocabulary.decimals import plain_number
from planc_vocabulary.format_versions import HISTORY, PADDED
from planc_vocabulary.operation_semantics import parse_meaning

SURROGATE_ERRORS = "backslashreplace"
"""The codec error handler for lone surrogates, which UTF-8 cannot encode. Python's escape for them
is also valid JSON.
"""


def encode(operation: Operation) -> str:
    """Encode an operation without a trailing newline. The first operation carries the format
    version.
    """
    if type(operation) is SpilledOperation:
        stored = (*stored_args(operation), stored_value(operation))
        values = tuple(each if type(each) is Padded else loaded(each) for each in stored)
    else:
        values = (*operation.args, operation.value)
    row: dict[str, Any] = {} if operation.index else {"version": HISTORY}
    row |= {
        "index": operation.index,
        "process": operation.process,
        "f": operation.f,
        "args": values[:-1],
        "intended": operation.intended,
        "invoked": operation.invoked,
        "completed": operation.completed,
        "outcome": operation.outcome.value,
        "value": values[-1],
        "error": operation.error,
        "workload": operation.workload,
        "node": operation.node,
        "began": operation.began,
        "ended": operation.ended,
    }
    if operation.displays_cluster:
        row["cluster"] = operation.cluster
    # A reader would otherwise derive the class from the error's text.
    if operation.outcome is not Outcome.OK and (
        operation.error_class or operation.error is not None
    ):
        row["error_class"] = operation.reply_class.value
    if operation.means is not None:
        row["means"] = str(operation.means)
    if operation.extra:
        row["extra"] = extra = operation.extra
        if CHECKPOINTS in extra:
            row["extra"] = {key: each for key, each in extra.items() if key != CHECKPOINTS}
    for each in values:
        if type(each) is Padded or (type(each) is str and len(each) >= LARGE):
            row |= shortened(values)
            row |= {"version": PADDED} if "padding" in row else {}
            break
    return json_text(row, ensure_ascii=False, separators=(",", ":"), default=plain_value)


def decode(line: str) -> Operation:
    """Return the operation that a line describes."""
    row = parse_json(line)
    if not isinstance(row, dict):
        raise ValueError("expected an object")
    return of_line(line, row)


def of_line(line: str, row: Mapping[str, Any]) -> Operation:
    """Return the operation of a parsed line. A large value does not stay in memory."""
    operation = of_row(row)
    if len(line) >= SPILL_SIZE and "padding" not in row:
        operation.keep(operation.value)
        if type(args := spilled_arguments(operation.args)) is SpilledArguments:
            operation.__class__, operation.args = SpilledOperation, args
    return operation


def of_row(row: Mapping[str, Any]) -> Operation:
    """Return the operation that a row describes."""
    if is_padded := "padding" in row:
        row = restored(row)
    error, error_class = upgrade_error(row["outcome"], row["error"], row.get("error_class"))
    return (SpilledOperation if is_padded else Operation)(
        index=row["index"],
        process=row["process"],
        f=row["f"],
        args=(SpilledArguments if is_padded else tuple)(row["args"]),
        intended=row["intended"],
        invoked=row["invoked"],
        completed=row["completed"],
        outcome=Outcome(row["outcome"]),
        value=row["value"],
        error=error,
        workload=row["workload"],
        node=row["node"],
        extra=row.get("extra", {}),
        began=row.get("began", -1),
        ended=row.get("ended", -1),
        means=parse_meaning(row["means"]) if row.get("means") else None,
        error_class=None if error_class is None else ReplyClass(error_class),
        cluster=row.get("cluster"),
        displays_cluster=row.get("cluster") is not None,
    )


def plain_value(value: object) -> object:
    """Convert a value that JSON cannot represent, deterministically and without memory
    addresses.
    """
    if isinstance(value, bytes):
        return bytes_text(value)
    if isinstance(value, Decimal):
        return scalar_text(plain_number(value))
    if isinstance(value, (set, frozenset)):
        return sorted(value, key=repr)
    return f"<{type(value).__name__}>"
