"""Terminal progress display for `planc hunt`, the randomized search for failing fault schedules."""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

from planc.cli.console import colored
from planc.hunt.finding_store import Finding
from planc.hunt.plurals import plural
from planc.hunt.stats import HuntStats
from planc.hunt.summary import progress_line

_LOG_INTERVAL = 60.0
_TERMINAL_INTERVAL = 0.5
_CLEAR_LINE = "\r\x1b[K"


class HuntProgress:
    def __init__(self) -> None:
        self._interactive = sys.stdout.isatty() and colored(sys.stdout) and not os.environ.get("CI")
        self._notices: set[str] = set()
        self._next_update = time.monotonic() + (0.0 if self._interactive else _LOG_INTERVAL)

    def tick(self, stats: HuntStats) -> None:
        if (now := time.monotonic()) >= self._next_update:
            self._next_update = now + (_TERMINAL_INTERVAL if self._interactive else _LOG_INTERVAL)
            # The opening reports only when its first cluster ends.
            incidents = 0 if stats.runs else len(stats.opening.missing())
            line = (
                f"the opening runs {plural(incidents, 'incident')}"
                if incidents
                else progress_line(stats)
            )
            if self._interactive:
                print(_CLEAR_LINE + line, end="", flush=True)
            else:
                print(line, flush=True)

    def notice(self, text: str) -> None:
        """Print a line once, although each run may report it."""
        if text not in self._notices:
            self._notices.add(text)
            self.clear()
            print(text, flush=True)

    def found(self, finding: Finding, report: Path | None) -> None:
        self.clear()
        print(f"found {finding.plan.path}: `{finding.violation.text}` does not hold", flush=True)
        for line in (finding.violation.measured, *finding.details):
            print(f"  {line}", flush=True)
        if report is not None:
            print(f"  report: {os.path.relpath(report)}", flush=True)

    def clear(self) -> None:
        if self._interactive:
            print(_CLEAR_LINE, end="", flush=True)
