"""Helpers that compare a measured ratio with its threshold and build the pass/fail result of a
quality gate.
"""

from collections.abc import Iterable

from planc_runtime.results.quality_gate_results import Gate, GateVerdict

_EPSILON = 1e-9
"""The tolerance for rounding errors, so that 49 of 50 meets a threshold of 98 %."""


def gate(
    name: str, verdict: GateVerdict, measured: str, wanted: str, details: Iterable[str] = ()
) -> Gate:
    return Gate(name=name, verdict=verdict, measured=measured, wanted=wanted, details=list(details))


def at_least(hits: int, of: int, share: float) -> GateVerdict:
    return GateVerdict.PASSED if hits >= share * of - _EPSILON else GateVerdict.FAILED
