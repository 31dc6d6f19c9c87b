"""The end of a run with gates: judge them, print them, put them into the summaries."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.output.verdicts import not_reached
from planc.gates import inputs
from planc.gates.evaluation import GateInputs, evaluate, exit_status
from planc.gates.thresholds import Gate, GateVerdict
from planc.gates.weakening import gone_rows, weakened
from planc.project.project import Compiled, Project
from planc.runner.result import ScenarioResult

if TYPE_CHECKING:
    from rich.console import Console

    from planc.config.schema import Gates

STYLE = {GateVerdict.PASSED: "green", GateVerdict.FAILED: "bold red", GateVerdict.UNKNOWN: "yellow"}
_DETAILS = 8


def pass_gates(
    project: Project,
    wanted: Gates,
    rows: Iterable[str] | None,
    profile: str | None,
    compiled: Compiled,
    outcomes: Sequence[ScenarioResult],
    reports: Path,
    console: Console,
    otherwise: int,
) -> int:
    """Return the exit status of a run that is held to gates; `otherwise` is it without them.

    `rows` are those of the project's catalogue.
    """
    measured = GateInputs(
        outcomes,
        compiled,
        reports,
        catalogue=rows,
        weakening=lambda ref: weakened(project.root, ref),
        gone=lambda: gone_rows(project.root, wanted.weakening),
        not_reached=not_reached(reports),
    )
    gates = evaluate(wanted, measured)
    if gates:
        show(console, profile, gates)
        trouble = inputs.add(reports, profile, gates)
        if trouble:
            print(f"warning: the gates are not in the reports: {trouble}", file=sys.stderr)
    return exit_status(wanted, gates, outcomes, otherwise, measured)


def show(console: Console, profile: str | None, gates: Sequence[Gate]) -> None:
    from rich.text import Text

    console.print()
    console.print(f"gates{f' of profile {profile}' if profile else ''}", style="bold")
    name = max(len(gate.name) for gate in gates)
    for gate in gates:
        line = Text(f"  {gate.state:<11}", STYLE[gate.state])
        line.append(f"{gate.name:<{name}}  {gate.measured}; wanted {gate.wanted}", "default")
        console.print(line, soft_wrap=True)
        for each in gate.details[:_DETAILS]:
            console.print(Text(f"    {each}"), soft_wrap=True)
        if len(gate.details) > _DETAILS:
            console.print(f"    and {len(gate.details) - _DETAILS} more")
