"""Formatting of faults in plan syntax: "slow links of n1 by 80ms +/- 20ms for 3s".

Reports and terminal output show a fault as the user wrote it, without parameter names.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from planc_runtime.plan.expr import Expr, describe
from planc_runtime.plan.node_targets import Clients
from planc_vocabulary.faults import FAULTS

if TYPE_CHECKING:
    from planc_runtime.plan.actions import Fault


def fault_text(fault: Fault) -> str:
    """Return a fault in plan syntax."""
    text = FAULTS[fault.kind].render(_values(fault))
    if fault.port is not None:
        text += f" on port {fault.port}"
    if (step := fault.trigger) is not None:
        subject = "it" if step.subject is None else describe(step.subject)
        text += f" {step.moment} {subject} {step.verb} {describe(step.label)}"
        text += "" if step.peer is None else f" to {describe(step.peer)}"
        text += (
            "" if describe(step.occurrence) == "1" else f" occurrence {describe(step.occurrence)}"
        )
    if fault.seconds is not None:
        text += f" for {duration(fault.seconds)}"
    if fault.every is not None:
        text += f" every {duration(fault.every)}"
    return text


@dataclass(frozen=True, eq=False, slots=True)
class _Names(Expr):
    names: Sequence[str]

    def describe(self) -> str:
        return ", ".join(self.names)


def applied_text(fault: Fault, sides: Sequence[Sequence[str]], amounts: Mapping[str, Any]) -> str:
    """Return a fault with the nodes and amounts that its expressions had, and without its times."""
    targets = tuple(_Names(side) if side else Clients() for side in sides)
    links = fault.links and replace(fault.links, first=targets[0], second=targets[-1])
    applied = replace(fault, targets=targets, links=links, params=amounts, seconds=None, every=None)
    return applied.describe()


def _values(fault: Fault) -> Callable[[str], str]:
    """Return a function that formats each slot of the fault's syntax, in source order."""
    targets = [describe(target) for target in fault.targets]
    if fault.kind == "partition" and len(targets) > 2:
        targets = [targets[0], " | ".join(targets[1:])]
    waiting = iter(targets)
    given = fault.params
    shown: dict[str, Callable[[Any], str]] = {
        "delay": duration,
        "period": duration,
        "by": percent if fault.kind == "drift" else duration,
        "share": percent,
        "rate": bandwidth,
        "size": size,
        "signal": str,
        "hook": str,
    }
    jitter = f" +/- {duration(given['jitter'])}" if given.get("jitter") else ""

    def value(slot: str) -> str:
        match slot:
            case "nodes":
                return next(waiting, "")
            case "links":
                return fault.links.describe() if fault.links else ""
            case "pattern" | "outcome" if slot not in given:
                return ""
            case "delay" | "by":
                return shown[slot](given[slot]) + jitter
        return shown.get(slot, describe)(given[slot])

    return value


def duration(seconds: Any) -> str:
    """Format seconds in the largest unit that needs at most two decimals."""
    units = ((60.0, "min"), (1.0, "s"), (1e-3, "ms"), (1e-6, "us"))
    return _with_unit(seconds, units, "s")


def bandwidth(rate: Any) -> str:
    return _with_unit(rate, ((1e9, "Gbit/s"), (1e6, "Mbit/s"), (1e3, "Kbit/s")), "bit/s")


def size(count: Any) -> str:
    return _with_unit(count, ((2.0**30, "GiB"), (2.0**20, "MiB"), (2.0**10, "KiB")), "B")


def percent(share: Any) -> str:
    return f"{share * 100:.6g}%" if _is_number(share) else describe(share)


def _with_unit(value: Any, units: tuple[tuple[float, str], ...], smallest: str) -> str:
    if not _is_number(value):
        return describe(value)
    for factor, unit in units:
        if abs(value) >= factor and round(value / factor, 6) == round(value / factor, 2):
            return f"{value / factor:.6g}{unit}"
    return f"{value:.6g}{smallest}"


def _is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)
