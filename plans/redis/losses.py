"""A measurement of the number and time span of lost acknowledged writes.

`expect some acknowledged write is lost` shows that there is a loss. This module quantifies it.
"""

from __future__ import annotations

from typing import Any


def lost(history: list[Any], kept: list[Any]) -> dict[str, Any]:
    """Compare the acknowledged additions to a set with its final contents.

    `seconds` is the time between the first and the last acknowledgement of a lost write.
    """
    left = {str(element) for element in kept}
    acknowledged = [op for op in history if op.f == "add" and op.outcome == "ok"]
    gone = [op.completed for op in acknowledged if str(op.args[-1]) not in left]
    return {
        "count": len(gone),
        "of": len(acknowledged),
        "seconds": round(max(gone) - min(gone), 3) if gone else 0.0,
    }
