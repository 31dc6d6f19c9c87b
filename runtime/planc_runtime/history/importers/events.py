"""An event of an imported history: the invocation of an operation, or its completion."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.importers.edn import text_of
from planc_vocabulary.operation_verbs import VERBS, canonical_verb


def name_of(f: str) -> str:
    """Return the name of an operation; `compare-and-set` is Clojure's spelling of a known one."""
    normalized = f.replace("-", "_")
    return normalized if normalized == "final_read" or canonical_verb(normalized) in VERBS else f


@dataclass(slots=True)
class Event:
    type: str
    f: str
    value: Any = None
    process: Any = None
    key: Any = None
    """The key, in formats that store it separately from the value, as Porcupine's does."""
    time: float | None = None
    error: Any = None
    node: Any = None

    @classmethod
    def of_row(cls, row: Mapping[str, Any]) -> Event:
        value, time = row.get("value"), row.get("time")
        process = row.get("process")
        return cls(
            type=row["type"],
            f=name_of(str(row.get("f") or ("txn" if isinstance(value, list) else "unnamed"))),
            value=value,
            process=text_of(process) if isinstance(process, list | dict) else process,
            key=row.get("key"),
            time=time if isinstance(time, (int, float)) else None,
            error=row.get("error"),
            node=row.get("node"),
        )
