"""The names that a flow had at a step, from which it can be resumed after a fault.

They are the flow's own values, so a resumed flow can read all that the first one could.
"""

import io
import pickle
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.values.responses import Holding, NoValue, holding


@dataclass(frozen=True, eq=False, slots=True)
class Checkpoint:
    names: dict[str, Any]

    def __reduce__(self) -> tuple[Callable[[bytes], Checkpoint], tuple[bytes]]:
        """Keep the responses in lists and records when a load's worker process sends it."""
        buffer = io.BytesIO()
        _ResponsePickler(buffer).dump(self.names)
        return _restored, (buffer.getvalue(),)


class _ResponsePickler(pickle.Pickler):
    def reducer_override(self, obj: Any) -> Any:
        if isinstance(obj, Holding):
            return holding, (obj.held,)
        if isinstance(obj, NoValue):
            return object.__new__, (NoValue,), vars(obj)
        return NotImplemented


def _restored(names: bytes) -> Checkpoint:
    return Checkpoint(pickle.loads(names))
