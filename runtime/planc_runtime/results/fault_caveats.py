"""The sentences that say what a scenario's faults left out, or did besides their purpose."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from planc_runtime.interfaces.fault_evidence import InjectionStatus

if TYPE_CHECKING:
    from planc_runtime.results.summary import FaultSummary

_MAX_LISTED = 3


def shortfalls(faults: Sequence[FaultSummary]) -> Iterator[str]:
    """Yield a sentence for each statement whose faults all fell short of what it asks for.

    A statement without any effect is not named, because the verdict reports it.
    """
    statements = defaultdict(list)
    for fault in faults:
        if fault.hold is InjectionStatus.INSTALLED and fault.met != 0:
            statements[fault.line, fault.kind].append(fault)
    for first, *others in statements.values():
        if all(each.shortfall for each in (first, *others)):
            yield f"{first.line}: {first.shortfall}"


def spared_code(faults: Sequence[FaultSummary]) -> Iterator[str]:
    """Yield a sentence if disk faults have spared files."""
    if spared := list(dict.fromkeys(each for fault in faults for each in fault.spared)):
        more = f", and {len(spared) - _MAX_LISTED} more" if len(spared) > _MAX_LISTED else ""
        listed = ", ".join(spared[:_MAX_LISTED]) + more
        yield f"disk faults spared installed code and its caches: {listed}"
