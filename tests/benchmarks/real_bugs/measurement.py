"""Measurements of one version of a pair, each of which gives a row of the benchmark's table."""

import shutil
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from planc import exit_status

from .installation import install
from .manifest import Pair, Version
from .workspace import BLIND, INFORMED, Workspace

_EXPECTED: Mapping[Version, str] = {"buggy": "failed", "fixed": "passed", "current": "passed"}
_HUNT_RAN = (exit_status.CLEAN, exit_status.FINDINGS, exit_status.INCONCLUSIVE)


@dataclass(frozen=True)
class Row:
    cells: tuple[str, ...]
    counts: bool
    """Whether it adds to the total below the table."""
    is_broken: bool
    """Whether the benchmark itself needs attention. A hunt that misses its bug is a result."""
    seconds: float | None = None


@dataclass(frozen=True)
class Benchmark:
    cache: Path
    output: Path
    hunt_options: Sequence[str]

    def install(self, pair: Pair, version: Version) -> Row:
        return Row((str(install(pair, version, self.cache)),), counts=True, is_broken=False)

    def baseline(self, pair: Pair, version: Version) -> Row:
        verdict = self._workspace(pair, version, blind=True).run(BLIND)
        return Row((verdict,), counts=verdict == "passed", is_broken=verdict != "passed")

    def informed(self, pair: Pair, version: Version) -> Row:
        workspace = self._workspace(pair, version, blind=False)
        verdict = workspace.run(INFORMED) if pair.shown_by == "plan" else workspace.run_script()
        is_right = verdict == _EXPECTED[version]
        return Row((pair.shown_by, verdict), counts=is_right, is_broken=not is_right)

    def hunt(self, pair: Pair, version: Version) -> Row:
        hunted = self._workspace(pair, version, blind=True)
        hunt = hunted.hunt(self.hunt_options)
        row = Row(("", ""), counts=bool(hunt.findings), is_broken=False)
        if version == "buggy" and pair.fixed:
            scenarios = hunted.split(hunt.findings)
            # The fixed version's own findings may have the same names, so it gets a new copy.
            fixed = self._workspace(pair, "fixed", blind=True, suffix="-replay")
            shutil.copytree(hunted.root / "plans", fixed.root / "plans", dirs_exist_ok=True)
            copies = {"buggy": hunted, "fixed": fixed}
            row = replay_findings(scenarios, lambda finding, on: copies[on].run(finding))
        times = ", ".join(f"{each:.0f} s" for each in sorted(hunt.findings.values())) or "none"
        return replace(
            row,
            cells=(str(hunt.status), times, *row.cells),
            is_broken=row.is_broken or hunt.status not in _HUNT_RAN,
        )

    def _workspace(
        self, pair: Pair, version: Version, *, blind: bool, suffix: str = ""
    ) -> Workspace:
        root = self.output / f"{pair.name}-{version}{suffix}"
        return Workspace(pair, install(pair, version, self.cache), root, blind=blind)


def replay_findings(times: Mapping[Path, float], run: Callable[[Path, Version], str]) -> Row:
    """Find the earliest scenario that fails on the buggy version and passes on the fixed one."""
    replays: list[list[str]] = []
    result, seconds = "missed", None
    for finding in sorted(times, key=times.__getitem__):
        replays.append(verdicts := [run(finding, "buggy")])
        if verdicts == ["failed"]:
            verdicts.append(run(finding, "fixed"))
        if verdicts == ["failed", "passed"]:
            seconds = times[finding]
            result = f"found after {seconds:.0f} s: {finding.name}"
            break
    cells = (", ".join(map("/".join, replays)), result)
    is_broken = any("error" in each for each in replays)
    return Row(cells, counts=seconds is not None, is_broken=is_broken, seconds=seconds)
