"""Detection of data that a new cluster already has, because it is stored outside its nodes."""

from itertools import islice

from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation_kinds import is_stream_event

_EXAMINED = 2_000


def began_with_data(history: History) -> bool:
    """Return whether a load read a value before anything had begun to change its key."""
    operations = [
        normalize_operation(o) for o in islice(history, _EXAMINED) if not is_stream_event(o)
    ]
    changed: dict[str, float] = {}
    for o in operations:
        if o.f != "read":
            changed.setdefault(str(o.key), o.invoked)
    return any(
        o.workload
        and o.f == "read"
        and o.succeeded
        and o.value
        and o.completed is not None
        and o.completed < changed.get(str(o.key), 0.0)
        for o in operations
    )
