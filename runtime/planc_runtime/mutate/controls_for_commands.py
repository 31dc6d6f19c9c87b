"""Derivation of the deliberate defects that a test command must detect."""

from dataclasses import dataclass

from planc_runtime.mutate.detection_requirement_types import (
    CheckedPart,
    Requirement,
    Requirements,
)
from planc_runtime.mutate.run_interface import Run, injected_faults
from planc_vocabulary.controls.argument_parser import ControlSettings


@dataclass(frozen=True, slots=True)
class CommandCheck:
    """The `run` of a test command."""

    workload: str
    load_start: float | None
    """The start of its block, if it ran as load."""


def command_requirements(check: CommandCheck, run: Run) -> Requirements:
    settings = ControlSettings("error-responses", lines=frozenset())
    items = [Requirement(settings, CheckedPart(frozenset({check.workload})))]
    if (start := check.load_start) is not None:
        faults = enumerate(injected_faults(run), 1)
        if ordinal := next((n for n, each in faults if each.record.start >= start), 0):
            items.append(Requirement(ControlSettings("no-recovery", fault=ordinal)))
    return Requirements(tuple(items))
