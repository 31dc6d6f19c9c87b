"""The limit that a scenario sets on `delivery latency`, which its subscribers must wait for.

The expectation comes after the block whose subscribers wait, so the limit is read from the
bytecode of the scenario's body, as its other requirements are.
"""

from __future__ import annotations

import dis
from collections.abc import Callable
from itertools import pairwise
from typing import Any

_MEASURE = "delivery latency"
COMPUTED = 60.0
"""The seconds that stand for a limit that is not a literal."""


def delivery_limit(body: Callable[..., Any]) -> float:
    """Return the greatest limit in seconds, or 0 if the scenario has none."""
    limits, is_open = [0.0], False
    for before, each in pairwise(dis.get_instructions(body)):
        if each.opname == "LOAD_CONST" and each.argval == _MEASURE:
            is_open = True
        elif is_open and each.opname == "COMPARE_OP":
            is_literal = before.opname == "LOAD_CONST" and isinstance(before.argval, int | float)
            limits.append(before.argval if is_literal else COMPUTED)
            is_open = False
    return max(*limits, COMPUTED if is_open else 0.0)
