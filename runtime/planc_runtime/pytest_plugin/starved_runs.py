"""The rule for repeating a scenario that ran beside others, and the record of its first run.

A pass is repeated for the same lack of CPU time as a failure. Otherwise a bug that shows in only
some runs would get a second chance to hide.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from planc_runtime.engine.options import Options
from planc_runtime.engine.overload.cpu_waits import SLOWED_SHARE, STARVED_SHARE
from planc_runtime.engine.scenario_folder import alias_of
from planc_runtime.engine.verdicts.overload_correction import REACHED
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.results.events import Event
from planc_runtime.results.failed_starts import failed_to_start
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import JUDGED
from planc_vocabulary.result_kinds import ResultKind

STARVED = "starved"
"""The subfolder with the files of the first run."""
_OF_THE_PLAN = {
    ResultKind.FAULT_UNSUPPORTED, ResultKind.FIELDS_NOT_COMPARED, ResultKind.MISSING_COLUMN,
    ResultKind.NOTHING_EVALUATED, ResultKind.UNDECODABLE,
}  # fmt: skip
"""These would leave a repetition inconclusive too."""


def reason_to_repeat(summary: ScenarioSummary, events: Iterable[Event], cpu_wait: float) -> str:
    """Return how neighbours may have caused a result, or "" if it stands."""
    violated = (e for e in summary.expectations if e.result in (Result.FAILED, Result.XFAILED))
    # No lack of CPU time excuses a violation of safety.
    if any(each.concern is Concern.SAFETY for each in violated) or summary.build_failed:
        return ""
    is_starved = cpu_wait > (STARVED_SHARE if _has_had_its_load(summary) else SLOWED_SHARE)
    starvation = f"it waited for a CPU in {cpu_wait:.0%} of its time" if is_starved else ""
    if summary.verdict is ScenarioVerdict.ERROR:
        # A start also waits for the disk and the container engine, which nothing measures.
        return "it did not start" if failed_to_start(summary, events) else starvation
    if summary.verdict not in JUDGED:
        return ""
    kinds = {each.kind for each in summary.reasons} | {each.kind for each in summary.expectations}
    if ResultKind.NOT_SERVING in kinds:
        return starvation  # A long outage is no short delay, and a race may have caused it.
    if summary.verdict is ScenarioVerdict.INCONCLUSIVE and not kinds & _OF_THE_PLAN:
        # It has found nothing that a repetition could hide, and a short delay may be its cause.
        return starvation or "it was inconclusive"
    return starvation


def _has_had_its_load(summary: ScenarioSummary) -> bool:
    """Return whether a run was decided under all of its load. Each wait thins a closed loop."""
    loads = [*summary.workloads, *(summary.other_run.workloads if summary.other_run else ())]
    is_decided = summary.verdict not in (ScenarioVerdict.ERROR, ScenarioVerdict.INCONCLUSIVE)
    return is_decided and all(e.offered and e.reached >= REACHED * e.offered for e in loads)


class StarvedRun:
    """The first run of a scenario that is repeated alone."""

    def __init__(
        self, summary: ScenarioSummary, reason: str, folder: Path, options: Options
    ) -> None:
        self._folder = folder
        self._alias = alias_of(folder, options)
        self._kept = self._alias.with_name(f"{self._alias.name}-{STARVED}")
        outcome = ": ".join(filter(None, (summary.verdict, summary.because.partition("\n")[0])))
        self._remark = (
            f"repeated alone, because {reason} beside other scenarios; "
            f"the first run is in {STARVED}/ ({outcome})"
        )
        # An interrupt may leave this run as the only one.
        summary.remarks.insert(0, f"this run does not count: {reason} beside other scenarios")
        with suppress(OSError):
            summary.write(folder)

    def set_aside(self) -> None:
        """Move its files out of the folder, which the next run empties."""
        with suppress(OSError):
            self._alias.unlink(missing_ok=True)
            shutil.rmtree(self._kept, ignore_errors=True)
            self._kept.parent.mkdir(exist_ok=True)
            shutil.move(self._folder, self._kept)

    def add_to_repetition(self) -> None:
        with suppress(OSError):
            shutil.move(self._kept, self._folder / STARVED)
        if summary := ScenarioSummary.find(self._folder):
            summary.remarks.insert(0, self._remark)
            with suppress(OSError):
                summary.write(self._folder)
