"""Counts of operations by outcome."""

from __future__ import annotations

from collections import Counter
from typing import Any


def outcomes(history: Any) -> dict[str, int]:
    found = Counter(operation.outcome for operation in history)
    return {name: found[name] for name in ("ok", "fail", "unknown")}
