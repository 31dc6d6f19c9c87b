"""The remark on a run that used an earlier simulator, which finds fewer bugs."""

from __future__ import annotations

import itertools
import re
from dataclasses import replace
from pathlib import Path

from planc_runtime.engine.options import Options
from planc_runtime.engine.replay_command import named_simulator
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.sourcemap import PlanLine, find_plan, locate
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.simulator_versions import CURRENT, SEED_ADVICE, seed_notice

_SEED = re.compile(r"(?:^|\{)\s*seed\s+\d")


def add_simulator_remark(
    summary: ScenarioSummary, declaration: ScenarioDeclaration, options: Options
) -> None:
    """Say which earlier simulator ran. If the user did not name it, say which line selected it."""
    if named_simulator(declaration, options):
        summary.remarks.append(
            f"this ran on simulator {summary.simulator}, which keeps saved seeds reproducible but"
            f" finds fewer bugs; write `simulator {CURRENT}` for the current one"
        )
        return
    owner = declaration.plan if declaration.seed is None else declaration
    assert owner.seed is not None
    place = f"{_seed_line(owner.location, declaration.plan.source)}: " if owner.location else ""
    summary.seed_notice = f"{place}{seed_notice(owner.seed)}; {SEED_ADVICE}"
    summary.remarks.append(summary.seed_notice)


def _seed_line(owner: SourceLocation, plan: str) -> PlanLine:
    """Return the line of a plan's or a scenario's seed, or else the line where that begins.

    A generated module marks the lines of declarations and statements, and not those of settings.
    """
    first = locate(owner, plan)
    path = find_plan(Path(owner.file), plan, first.file)
    if path is None or path.suffix != ".plan":
        return first
    lines = enumerate(path.read_text("utf-8-sig", "replace").split("\n"), 1)
    rest = itertools.islice(lines, first.number - 1, None)
    return next((replace(first, number=at) for at, text in rest if _SEED.search(text)), first)
