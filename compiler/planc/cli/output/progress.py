"""The progress display of a run: live lines on a terminal, and appended lines elsewhere."""

import contextlib
import os
import sys
import textwrap
import time
from collections.abc import Callable, Iterator

lazy from rich.console import Group
lazy from rich.live import Live
lazy from rich.text import Text

from planc.cli.console import colored
from planc.execution.runner.pytest_supervisor import RunObserver, SilentObserver
from planc.execution.runner.result import RunningScenario, RunProgress
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.progress_messages import Phase, ScenarioResult
lazy from planc.cli.output.transcript import Transcript

MAX_RUNNING = 8
"""The maximum number of running scenarios that are listed."""
MAX_ACTIVITY = 100
"""The characters that a log shows of what a scenario does. A step can be a whole block."""
MIN_SILENCE, MAX_SILENCE = 10.0, 60.0
"""The seconds without a line after which a log lists the running scenarios. Between these limits
it is a tenth of the elapsed time, so that a run of hours does not flood the log."""


@contextlib.contextmanager
def progress_display(transcript: Transcript) -> Iterator[RunObserver]:
    """Yield the display that suits the output stream.

    Some CI servers provide a terminal but log every frame of a live display, so `CI` disables it.
    """
    if os.environ.get("CI") or not (sys.stdout.isatty() and colored(sys.stdout)):
        yield LineDisplay(transcript)
        return
    with Live(console=transcript.console, refresh_per_second=8, transient=True) as live:
        yield LiveDisplay(transcript, live)


class LineDisplay:
    """Prints one line when a scenario ends, and the running ones after a silence, for CI logs."""

    def __init__(self, transcript: Transcript, clock: Callable[[], float] = time.monotonic) -> None:
        self._transcript = transcript
        self._clock = clock
        self._began = self._last_line = clock()
        self.number = 0
        self.expected: int | None = None

    def ended(self, outcome: ScenarioResult) -> None:
        self.number += 1
        total_suffix = f"/{self.expected}" if self.expected else ""
        self._transcript.add(outcome, f"[{self.number}{total_suffix}] ")
        self._last_line = self._clock()

    def tick(self, progress: RunProgress) -> None:
        self.expected = progress.expected
        while progress.notices:
            self._print(progress.notices.pop(0))
        now = self._clock()
        self._transcript.announce_folders(progress)
        self._transcript.announce_failures(progress, now)
        if now - self._last_line >= min(max(MIN_SILENCE, (now - self._began) / 10), MAX_SILENCE):
            self._list_running(progress, now)

    def _list_running(self, progress: RunProgress, now: float) -> None:
        # A scenario that has ended may still wait for the verdicts before its own.
        running = [each for each in progress.running.values() if each.phase != Phase.ENDED]
        for each in running[:MAX_RUNNING]:
            line = f"running {each.line}  {each.title} ({now - each.since:.0f} s)"
            activity = textwrap.shorten(each.activity, MAX_ACTIVITY, placeholder=" ...")
            self._print(sanitize(" ".join(f"{line}  {activity}".rstrip().splitlines())))
        if (hidden := len(running) - MAX_RUNNING) > 0:
            self._print(f"running {hidden} more")

    def _print(self, line: str) -> None:
        self._last_line = self._clock()
        print(line, flush=True)

    def leave(self) -> None:
        """Do nothing, because this display does not redraw."""


class NoticeDisplay(SilentObserver):
    """Prints only the builds and slow starts, for a run whose verdict the user did not ask for."""

    def tick(self, progress: RunProgress) -> None:
        while progress.notices:
            print(progress.notices.pop(0), flush=True)


class LiveDisplay:
    """Shows the running scenarios with their phases below the finished ones, on a terminal."""

    def __init__(self, transcript: Transcript, live: Live) -> None:
        self.transcript = transcript
        self.live = live
        self.began = time.monotonic()

    def ended(self, outcome: ScenarioResult) -> None:
        self.transcript.add(outcome)

    def leave(self) -> None:
        self.live.stop()

    def tick(self, progress: RunProgress) -> None:
        if not self.live.is_started:
            return
        while progress.notices:
            self.live.console.print(Text(progress.notices.pop(0), "bright_black"))
        now = time.monotonic()
        self.transcript.announce_folders(progress)
        self.transcript.announce_failures(progress, now)
        rows = [self._running(each, now) for each in list(progress.running.values())[:MAX_RUNNING]]
        hidden = len(progress.running) - len(rows)
        self.live.update(Group(*rows, self._total(progress, hidden, now)))

    def _running(self, scenario: RunningScenario, now: float) -> Text:
        line = Text(no_wrap=True, overflow="ellipsis")
        line.append("running ", "cyan")
        line.append(scenario.title)
        line.append(f"  {now - scenario.since:.0f} s  {scenario.activity}".rstrip(), "bright_black")
        return line

    def _total(self, progress: RunProgress, hidden: int, now: float) -> Text:
        done = len(progress.outcomes)
        if progress.expected is None:
            return Text(f"collecting scenarios  {now - self.began:.0f} s", "bright_black")
        not_passed = sum(not each.ok for each in progress.outcomes)
        line = Text(f"{done} of {progress.expected} scenarios", "bold")
        if not_passed:
            line.append(f", {not_passed} did not pass", "bold red")
        if hidden > 0:
            line.append(f", {hidden} more running")
        seed = "" if progress.seed is None else f", seed {progress.seed}"
        line.append(f"  {progress.backend}{seed}", "bright_black")
        if done == progress.expected:
            line.append("  writing the reports", "bright_black")
        line.append(f"  {now - self.began:.0f} s", "bright_black")
        return line
