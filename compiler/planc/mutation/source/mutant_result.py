"""What became of a change, and how that is told."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass

from planc.mutation.source.operators import Mutant
from planc.runner.result import RunResult

UNNOTICED, UNSURE = "not noticed", "can't tell"
FAILED, BROKEN, ENDLESS = "failed", "error", "endless"
_HOW = {
    FAILED: "a scenario failed",
    BROKEN: "a scenario could not be run, as when a node does not start",
    ENDLESS: "the run did not end",
}


@dataclass(frozen=True)
class MutantResult:
    change: Mutant
    verdict: str
    scenario: str = ""
    """The one that was no longer green."""
    because: str = ""

    @property
    def noticed(self) -> bool:
        return self.verdict in _HOW


def classify_run(change: Mutant, ended: RunResult) -> MutantResult:
    """Read a run; one that was interrupted has taken too long."""
    for verdict in (FAILED, ENDLESS, BROKEN, "inconclusive"):
        if verdict == ENDLESS and ended.interrupted:
            names = [f"{it.line}  {it.title}" for it in ended.progress.running.values()]
            names += [f"{it.line}  {it.title}" for it in ended.outcomes if not it.ok]
            return MutantResult(change, ENDLESS, next(iter(names), "the run"))
        for each in ended.outcomes:
            if each.verdict == verdict:
                told = verdict if verdict in _HOW else UNSURE
                # Further lines name files of the copy, which is gone by then.
                because = each.because.partition("\n")[0]
                return MutantResult(change, told, f"{each.line}  {each.title}", because)
    if ended.status or not any(each.verdict == "passed" for each in ended.outcomes):
        why = ended.progress.error or "the scenarios did not all run to a verdict"
        return MutantResult(change, UNSURE, because=why)
    return MutantResult(change, UNNOTICED)


def summary(found: Sequence[MutantResult]) -> str:
    noticed = [each.verdict for each in found if each.noticed]
    lines = ["", f"{len(noticed)} of {len(found)} changes of the code were noticed"]
    lines += [f"  {noticed.count(how)}: {said}" for how, said in _HOW.items() if how in noticed]
    for verdict, heading in ((UNSURE, "can't tell of:"), (UNNOTICED, "no scenario notices:")):
        these = [each for each in found if each.verdict == verdict]
        lines += ["", heading] if these else []
        for each in these:
            change = each.change
            lines += [f"  {change.path}:{change.line}", f"    - {change.before}"]
            lines.append(f"    + {change.after}")
            lines += [f"    {said}" for said in (each.scenario, each.because) if said]
    return "\n".join(lines)


def as_json(found: Sequence[MutantResult]) -> str:
    told = [
        {
            **{name: getattr(each.change, name) for name in ("path", "line", "before", "after")},
            "noticed_by": each.scenario if each.noticed else "",
            "verdict": each.verdict,
            "because": each.because,
        }
        for each in found
    ]
    return json.dumps(told, indent=2) + "\n"
