"""The sentences that say what a scenario's faults left out, or did besides their purpose."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_vocabulary.phrases import first_few
lazy from planc_runtime.results.fault_summary import FaultSummary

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
        listed = first_few(spared, _MAX_LISTED, last=", and ")
        yield f"disk faults spared installed code and its caches: {listed}"


def cut_replies(faults: Sequence[FaultSummary]) -> Iterator[str]:
    """Yield a sentence if a fault has cut replies, since only some clients can notice that."""
    if cuts := [each for each in faults if each.kind == "cut_mid_reply" and each.met]:
        count = sum(each.met or 0 for each in cuts)
        yield (
            f"{cuts[0].line}: {count:,} of the replies {'was' if count == 1 else 'were'} cut short "
            "by planc; a client that misses this, as with a body without Content-Length, takes "
            "the part for the whole"
        )
