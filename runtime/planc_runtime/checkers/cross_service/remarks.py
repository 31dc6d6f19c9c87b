"""Remarks on what the invariants across services have seen without failing, or have not covered."""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import NamedTuple

from planc_runtime.checkers.cross_service.evidence import operation_line
from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import FaultWindow


class Effect(NamedTuple):
    """Whether a source showed the effect of an operation with an unknown outcome."""

    operation: Operation
    is_shown: bool
    source: str


def partial_writes(
    name: str,
    effects: Mapping[Hashable, Mapping[Hashable, Effect]],
    faults: Sequence[FaultWindow],
) -> str:
    """Describe the operations that took effect in only some sources, or return "".

    `effects` has the latest effect of each operation in each source.
    """
    partial = [e for e in effects.values() if len({each.is_shown for each in e.values()}) > 1]
    if not partial:
        return ""
    example = list(partial[0].values())
    shown, lacking = (
        ", ".join(dict.fromkeys(f"`{e.source}`" for e in example if e.is_shown is wanted))
        for wanted in (True, False)
    )
    return (
        f"{plural(len(partial), 'operation')} `{name}` with an unknown outcome took effect only "
        f"in part, which is no failure; one shows in {shown}, but not in {lacking}: "
        f"{operation_line(example[0].operation, faults)}"
    )


def unmet_faults(
    name: str,
    checked: Sequence[Operation],
    load: Iterable[Operation],
    faults: Sequence[FaultWindow],
) -> str:
    """Say that a load met the faults, but not with the checked operations, or return ""."""

    def meets(operation: Operation) -> bool:
        end = operation.invoked if operation.completed is None else operation.completed
        return any(f.start <= end and (f.end is None or operation.invoked <= f.end) for f in faults)

    if not faults or any(map(meets, checked)) or not any(map(meets, load)):
        return ""
    return (
        f"no `{name}` was sent during a fault, so its checks do not show how it handles one: "
        "send it more often, or let its flow wait between the request before it and this one"
    )
