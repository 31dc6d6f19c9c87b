"""The record of what happened to a scenario beside others, in its folder and its summary."""

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from planc_host.written_files.changes import discard_listed, move_listed
from planc_runtime.backend_support.file_reads import may_have_been_read
from planc_runtime.backend_support.tenancy import Cause, Tenancy
from planc_runtime.engine.options import Options
from planc_runtime.history.verdict import Result
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.repetition_rule import Disturbance, is_repeated_alone
from planc_runtime.results.summary import DiscardedRun, Reason, ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import Ending, set_verdict
from planc_vocabulary.result_kinds import ResultKind, Routine


class GuardReport(NamedTuple):
    """What the guard has seen of a run."""

    reason: str | None = None
    """Why the scenario needs the host to itself, if it does."""
    cause: Cause | None = None
    """It is set if the run was evicted."""
    has_early_violation: bool = False
    interruptible: str | None = None
    unseen: str | None = None
    """Why the run may have shared a file all the same."""

    @classmethod
    def of(cls, tenancy: Tenancy, logs: Mapping[str, int]) -> GuardReport:
        """Sum up a run whose processes have ended, given the `logs` that it may have shared."""
        found = cls(tenancy.need, tenancy.cause, tenancy.has_early_violation, tenancy.interruptible)
        if not tenancy.was_accompanied:
            return found
        for path, last_read in logs.items():
            if may_have_been_read(path, last_read):
                # The log was shared from the start, so it may explain any violation.
                return cls(f"{path} is read back, and scenarios would share it", Cause.CONFLICT)
        return found._replace(unseen=tenancy.unseen)

    @property
    def is_void(self) -> bool:
        """Whether the run need not be awaited."""
        return self.cause is not None and not self.has_early_violation

    def joined(self, other: GuardReport) -> GuardReport:
        """Sum up two runs of one scenario. An eviction of either is one of the scenario."""
        evicted = other if other.cause and not self.cause else self
        return GuardReport(
            evicted.reason,
            evicted.cause,
            self.has_early_violation or other.has_early_violation,
            self.interruptible or other.interruptible,
            self.unseen or other.unseen,
        )


class RunRecord:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        # The reports would take a folder among the scenarios for another scenario.
        self._kept = folder.parent.with_name(f".discarded-{folder.name}")
        self._discarded: list[DiscardedRun] = []

    @property
    def summary(self) -> ScenarioSummary | None:
        return ScenarioSummary.find(self._folder)

    @property
    def has_failed(self) -> bool:
        failures = (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR)
        return (summary := self.summary) is not None and summary.verdict in failures

    def discard_if_evicted(
        self, guard_report: GuardReport, declaration: ScenarioDeclaration, options: Options
    ) -> bool:
        """Discard a run that the guard has stopped, unless it counts. Return whether it was."""
        if guard_report.cause is None or guard_report.reason is None:
            return False
        summary, is_marked = self.summary, bool(declaration.xfail) or options.has_xfail_mark
        is_repeated = is_repeated_alone(
            summary.verdict if summary else ScenarioVerdict.INTERRUPTED,
            Disturbance.EVICTED,
            is_certain=guard_report.has_early_violation,
            is_known_bug=is_marked and not options.ignore_xfail,
        )
        if is_repeated:
            self.discard(guard_report.reason, was_killed=not guard_report.has_early_violation)
        return is_repeated

    def annotate(self, guard_report: GuardReport, eviction: str | None) -> None:
        """Add what the guard knows to a run that counts. `eviction` ended the run before it."""
        if eviction and not guard_report.reason:
            self.doubt_pass(eviction)
        if guard_report.cause:
            self.remark(f"after the first violation, planc stopped it: {guard_report.reason}")
        if guard_report.interruptible and self.has_failed:
            self.remark(
                Routine(
                    f"{guard_report.interruptible}, so planc's watch over shared files may have "
                    "made a system call fail with EINTR; `-n 1` runs without that watch"
                )
            )
        if guard_report.unseen and self.has_failed:
            self.remark(
                f"it may have shared a file with other scenarios, because {guard_report.unseen}; "
                "`-n 1` runs one at a time"
            )

    def discard(self, reason: str, *, is_starved: bool = False, was_killed: bool = False) -> None:
        """Move the last run out of the folder, which the next run empties."""
        # The end of an evicted node is no finding.
        verdict, because = _outcome(None if was_killed else self.summary)
        run = DiscardedRun(
            folder=f"discarded-{len(self._discarded) + 1}",
            is_starved=is_starved,
            reason=reason,
            verdict=verdict,
            because=because.partition("\n")[0],
        )
        self.remark(f"this run does not count, because {reason}")
        with suppress(OSError):
            if not self._discarded:
                discard_listed(self._kept)
            move_listed(self._folder, self._kept / run.folder)
        self._discarded.append(run)

    def attach_discarded(self) -> None:
        """Put the discarded runs into the folder, after the last run or in its place."""
        runs, self._discarded = self._discarded, []
        if not runs:
            return
        with suppress(OSError):
            self._folder.mkdir(parents=True, exist_ok=True)
            for run in runs:
                move_listed(self._kept / run.folder, self._folder / run.folder)
            self._kept.rmdir()
        if summary := self.summary:
            summary.discarded_runs = runs
            self._write(summary)

    def remark(self, text: str) -> None:
        if summary := self.summary:
            summary.remarks.insert(0, text)
            self._write(summary)

    def doubt_pass(self, eviction: str) -> None:
        """Withdraw the pass of a repetition that did not do what its first run was evicted for."""
        summary = self.summary
        if summary and summary.verdict in (ScenarioVerdict.PASSED, ScenarioVerdict.XFAILED):
            text = (
                f"only the first run had to be stopped, because {eviction}; that may be the trace "
                "of a rare failure, such as a crash dump\n"
                "if it is routine, add `tags exclusive` to the scenario"
            )
            summary.reasons.append(Reason(kind=ResultKind.NOT_REPRODUCED, text=text))
            set_verdict(summary, Ending.INCOMPLETE, text)
            self._write(summary)

    def remove(self) -> None:
        """Remove all runs, so that the scenario counts as not run."""
        self._discarded = []
        for folder in (self._folder, self._kept):
            discard_listed(folder)

    def _write(self, summary: ScenarioSummary) -> None:
        with suppress(OSError):
            summary.write(self._folder)


def _outcome(summary: ScenarioSummary | None) -> tuple[ScenarioVerdict | None, str]:
    if summary is None:
        return None, ""
    if summary.verdict is not ScenarioVerdict.INTERRUPTED:
        return summary.verdict, summary.because
    failed = [each.text for each in summary.expectations if each.result is Result.FAILED]
    return (ScenarioVerdict.FAILED, failed[0]) if failed else (None, "")
