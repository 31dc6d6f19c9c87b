"""One gate: what was measured beside what was wanted, and which of three answers that is."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum


class GateVerdict(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    UNKNOWN = "can't tell"


@dataclass(frozen=True, slots=True)
class Gate:
    name: str
    state: GateVerdict
    measured: str
    wanted: str
    details: Sequence[str] = ()
    """What a failed gate failed for, or what would let it tell, a line each."""


_EXACT = 1e-9
"""What a product of floating-point numbers may be wrong by: 98 % of 50 is 49."""


def at_least(hits: int, of: int, share: float) -> GateVerdict:
    return GateVerdict.PASSED if hits >= share * of - _EXACT else GateVerdict.FAILED


def percent(share: float) -> str:
    """Return a share as people write it; one that is not whole never looks as if it were."""
    for digits in (1, 2, 3, 6):
        text = f"{share * 100:.{digits}f}"
        if (float(text) == 100) == (share == 1) and (float(text) == 0) == (share == 0):
            break
    return f"{text.rstrip('0').rstrip('.')} %"
