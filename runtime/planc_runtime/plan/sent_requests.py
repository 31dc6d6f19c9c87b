"""The requests of a workload as a list of records, each of which exists only while it is read."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any

from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, kind_of

_STATUS = re.compile(r"(?:HTTP )?([1-5]\d\d)\b")
"""The history has a status only at the start of the error of an operation that is not ok."""


class SentRequests(Sequence[Any], list[Any]):  # type: ignore[misc]
    """It is a `list` for the functions of the language, but stores no items of its own."""

    is_lazy = True

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations

    @classmethod
    def of(cls, workload: str, operations: Sequence[Operation]) -> SentRequests:
        """A flow is no request, but each of its calls is one."""
        return cls([o for o in operations if o.workload == workload and kind_of(o) != FLOW])

    def __len__(self) -> int:
        return len(self._operations)

    def __iter__(self) -> Iterator[Any]:
        return map(_record, self._operations)

    def __getitem__(self, index: Any) -> Any:
        found = self._operations[index]
        return SentRequests(found) if isinstance(index, slice) else _record(found)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, list) and len(self) == len(other) and list(self) == list(other)

    def __mul__(self, count: Any) -> list[Any]:
        return list(self) * int(count)

    __rmul__ = __mul__

    def __reduce__(self) -> tuple[type[list[Any]], tuple[list[Any]]]:
        return list, (list(self),)

    def __repr__(self) -> str:
        return f"a list of {len(self):,} requests"


def _record(operation: Operation) -> dict[str, Any]:
    status = _STATUS.match(operation.error or "")
    return {
        "operation": operation.f,
        "outcome": operation.outcome.value,
        "code": int(status[1]) if status else None,
        "error": operation.error,
        "node": operation.display_node,
        "at": operation.invoked,
        "latency": operation.latency,
        "arguments": list(operation.args),
        "value": operation.value,
    }
