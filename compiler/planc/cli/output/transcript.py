"""The lasting lines about the scenarios of a run. Each is printed once, as early as possible."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from pathlib import Path

lazy from rich.console import Console

from planc.cli.console import print_wrapped, rich_console, text_width
from planc.cli.output.verdicts import STYLE, seeds_by_cause, show_failure, show_parts, show_verdict
from planc.execution.runner.flake_rates import by_scenario
from planc.execution.runner.result import RunProgress
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.failure_text import WHOLE_LISTS
from planc_runtime.results.progress_messages import CheckFailed, ScenarioResult
from planc_runtime.results.run_remarks import notable_remarks, once_each
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.output_terms import explain_terms

_VERDICT_WAIT = 3.0
"""The seconds for which a failed check waits for its scenario's verdict, which says more."""
_TOGETHER = 1.0
_MAX_ANNOUNCED = 3
"""The most checks that are announced for one scenario. One outage can fail dozens."""


class Transcript:
    def __init__(
        self, reports: Path, *, backend: str = "sim", verbose: bool = False, repeats: bool = False
    ) -> None:
        self._reports, self._backend, self._repeats = reports, backend, repeats
        self.verbose = verbose
        self._announced: dict[str, dict[tuple[str, str], CheckFailed]] = defaultdict(dict)
        self._listed: set[tuple[str, str]] = set()
        """The folder and the verdict of each run that has got its line."""
        self._reported: dict[tuple[str, str], ScenarioResult] = {}
        """The run of each scenario whose failure has been printed."""
        self._has_gap = False

    @cached_property
    def console(self) -> Console:
        return rich_console(width=text_width())

    def announce_folders(self, progress: RunProgress) -> None:
        """Name the private folders of running scenarios, for someone who follows a log."""
        for scenario in progress.running.values():
            if self.verbose and scenario.new_folder:
                # A wrapped path could not be copied.
                text = sanitize(f"{scenario.line} works in {scenario.new_folder}")
                self.console.print(text, markup=False, highlight=False, soft_wrap=True)
            scenario.new_folder = ""

    def announce_failures(self, progress: RunProgress, now: float) -> None:
        """Print the checks that have failed in scenarios which go on."""
        for scenario in progress.running.values():
            while scenario.failures and now - scenario.failures[0][0] >= _VERDICT_WAIT:
                at, check = scenario.failures.pop(0)
                announced = self._announced[scenario.id]
                if (check.line, check.text) in announced or len(announced) == _MAX_ANNOUNCED:
                    continue
                # Checks that fail together mostly see one loss, which the verdict tells once.
                scenario.failures[:] = [e for e in scenario.failures if e[0] - at > _TOGETHER]
                announced[check.line, check.text] = check
                heading = f"{scenario.line}  {scenario.title} (after {at - scenario.since:.0f} s)"
                self._print(f"failing {heading}", 8, STYLE["failed"])
                self._print(f"  {check.line}  {check.text}", 6)
                self._print(f"      {check.measured}", 6)

    def add(self, outcome: ScenarioResult, number: str = "") -> None:
        """Print the verdict of a run, with its failure if that is known and new."""
        self._listed.add((outcome.folder, outcome.verdict))
        self._has_gap = False
        show_verdict(self.console, outcome, self._backend, number)
        show_parts(self.console, outcome, len(number) + 2)
        self._withdraw(outcome)
        if outcome.verdict == "xfailed" and not self._repeats:
            # The second line is the failure, which may not be the one that the reason describes.
            for line in outcome.because.splitlines()[:2]:
                self._print(f"  {line}", 4, STYLE["xfailed"])
        if self.verbose:
            counts = {"reached": outcome.reach, "added": outcome.added}
            details = [f"{name}: {text}" for name, text in counts.items() if text]
            for line in (*details, *outcome.routine_remarks):
                self._print(f"  {line}", 4, "bright_black")
        if not (outcome.ok or self._is_reported(outcome)):
            summary = ScenarioSummary.find(self._reports / outcome.folder)
            # The files of a run on another host may arrive later, and replace older ones.
            if summary is not None and summary.wall == outcome.wall:
                self._report(outcome, summary)

    def finish(self, outcomes: Sequence[ScenarioResult]) -> None:
        """Print what the progress has not shown, as after a merge, and then the remarks."""
        # Stored results have shorter ids than those that the session has sent.
        reported = {each.folder: each for each in self._reported.values()}
        self._reported = {
            (e.plan, e.case): reported[e.folder] for e in outcomes if e.folder in reported
        }
        for outcome in outcomes:
            if (outcome.folder, outcome.verdict) not in self._listed:
                self.add(outcome)
        for runs in by_scenario(outcomes).values():
            self._finish_scenario(runs)
        notes = once_each(outcomes, self._notes_of, is_whole=self.verbose)
        texts = (text for e in outcomes for text in (e.verdict, e.because, *e.remarks))
        terms = explain_terms(texts) if self.verbose else []
        self._leave_gap()
        for note in notes:
            self._print(note, 2, "yellow")
        for term in terms:
            self._print(term, 2, "bright_black")
        self._leave_gap()

    def _finish_scenario(self, runs: Sequence[ScenarioResult]) -> None:
        failed = sorted(
            (e for e in runs if not e.ok), key=lambda e: (e.verdict != "failed", e.seed)
        )
        if not failed or (len(runs) == 1 and self._is_reported(failed[0])):
            return
        first = failed[0]
        self._leave_gap()
        self._print(f"{first.line}  {first.title}", 2, "bold")
        if len(runs) > 1:
            for line in seeds_by_cause(failed, self._reports):
                self._print(f"  {line}", 4)
        if not self._is_reported(first):
            self._report(first, ScenarioSummary.find(self._reports / first.folder))

    def _notes_of(self, outcome: ScenarioResult) -> list[str]:
        remarks = notable_remarks(outcome)
        if self.verbose:
            remarks += (f"the whole list is {each}" for each in outcome.whole_lists)
        elif remarks and outcome.whole_lists:
            remarks.append(WHOLE_LISTS)
        if self._repeats:
            # Skips and discarded runs follow the flake rates, with their counts and seeds.
            return [f"note: {each}" for each in remarks if each not in outcome.discarded_runs]
        is_skipped = outcome.verdict == "skipped"
        return [f"skipped: {outcome.because}"] * is_skipped + [f"note: {e}" for e in remarks]

    def _is_reported(self, outcome: ScenarioResult) -> bool:
        reported = self._reported.get((outcome.plan, outcome.case))
        return reported is not None and reported.verdict in (outcome.verdict, "failed")

    def _report(self, outcome: ScenarioResult, summary: ScenarioSummary | None) -> None:
        self._reported[outcome.plan, outcome.case] = outcome
        show_failure(self.console, outcome, summary, verbose=self.verbose)
        self._leave_gap()

    def _withdraw(self, outcome: ScenarioResult) -> None:
        """Take back the announced failures on which the verdict does not rest."""
        if outcome.verdict == "interrupted":
            return
        standing = outcome.failed_lines if outcome.verdict == "failed" else ()
        reason = {
            "xfailed": "it is a known bug",
            "error": "the scenario ended with an error",
        }.get(outcome.verdict, "planc could not confirm it")
        if outcome.unavailable:
            reason = "the scenario cannot run here"
        for line in dict.fromkeys(e.line for e in self._announced.pop(outcome.id, {}).values()):
            if line not in standing:
                text = f"  withdrawn: the failure at {line} does not count, because {reason}"
                self._print(text, 4, "yellow")

    def _print(self, text: str, indent: int, style: str | None = None) -> None:
        self._has_gap = False
        print_wrapped(self.console, text, indent, style)

    def _leave_gap(self) -> None:
        if not self._has_gap:
            self.console.print()
        self._has_gap = True
