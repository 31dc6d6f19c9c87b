"""Measurements of one pair, each of which gives a row of the benchmark's table."""

from __future__ import annotations

import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc import exit_status

from .installation import install
from .manifest import Pair, Version
from .workspace import BLIND, INFORMED, Hunt, Workspace

Verdicts = Mapping[Version, str]
_SHOWS_THE_BUG: Verdicts = {"buggy": "failed", "fixed": "passed"}
_HUNT_RAN = (exit_status.CLEAN, exit_status.FINDINGS, exit_status.INCONCLUSIVE)


@dataclass(frozen=True)
class Row:
    cells: tuple[str, ...]
    counts: bool
    """Whether the pair adds to the total below the table."""
    is_broken: bool
    """Whether the benchmark itself needs attention. A hunt that misses its bug is a result."""
    seconds: float | None = None


@dataclass(frozen=True)
class Benchmark:
    cache: Path
    output: Path
    hunt_options: Sequence[str]

    def install(self, pair: Pair) -> Row:
        folders = tuple(str(install(pair, each, self.cache)) for each in pair.versions)
        return Row(folders, counts=True, is_broken=False)

    def baseline(self, pair: Pair) -> Row:
        verdicts = tuple(each.run(BLIND) for each in self._workspaces(pair, blind=True).values())
        passed = set(verdicts) == {"passed"}
        return Row(verdicts, counts=passed, is_broken=not passed)

    def informed(self, pair: Pair) -> Row:
        verdicts = {
            version: each.run(INFORMED) if pair.shown_by == "plan" else each.run_script()
            for version, each in self._workspaces(pair, blind=False).items()
        }
        shown = verdicts.items() <= _SHOWS_THE_BUG.items()
        return Row((pair.shown_by, *verdicts.values()), counts=shown, is_broken=not shown)

    def hunt(self, pair: Pair) -> Row:
        hunted = self._workspaces(pair, blind=True)
        hunts = {version: each.hunt(self.hunt_options) for version, each in hunted.items()}
        # The fixed version's own findings may have the same names, so replays get new copies.
        copies = self._workspaces(pair, blind=True, suffix="-replay")
        for each in copies.values():
            shutil.copytree(hunted["buggy"].root / "plans", each.root / "plans", dirs_exist_ok=True)
        replays = {
            finding: {version: each.run(finding) for version, each in copies.items()}
            for finding in hunts["buggy"].findings
        }
        return hunt_row(hunts, replays)

    def _workspaces(self, pair: Pair, *, blind: bool, suffix: str = "") -> dict[Version, Workspace]:
        return {
            version: Workspace(
                pair,
                install(pair, version, self.cache),
                self.output / f"{pair.name}-{version}{suffix}",
                blind=blind,
            )
            for version in pair.versions
        }


def hunt_row(hunts: Mapping[Version, Hunt], replays: Mapping[Path, Verdicts]) -> Row:
    """Count a bug as found if a finding fails on the buggy version and passes on the fixed one."""
    times = hunts["buggy"].findings
    seconds = min((times[each] for each in times if replays[each] == _SHOWS_THE_BUG), default=None)
    missed = "missed" if "fixed" in hunts else "no fixed version"
    cells = (
        missed if seconds is None else f"{seconds:.0f} s",
        ", ".join("/".join(each.values()) for each in replays.values()) or "none",
        str(len(hunts["fixed"].findings)) if "fixed" in hunts else "",
        "/".join(str(each.status) for each in hunts.values()),
    )
    is_broken = any(each.status not in _HUNT_RAN for each in hunts.values())
    is_broken |= any("error" in each.values() for each in replays.values())
    return Row(cells, counts=seconds is not None, is_broken=is_broken, seconds=seconds)
