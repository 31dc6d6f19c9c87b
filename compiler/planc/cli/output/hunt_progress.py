"""Terminal progress display for `planc hunt`, the randomized search for failing fault schedules."""

import os
import shutil
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from planc.cli.console import colored
from planc.hunt.findings.finding_store import Finding
from planc.hunt.stats import HuntStats
from planc.hunt.summary import progress_line
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.failure_text import Row, row_lines
from planc_vocabulary.phrases import plural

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
                f"trying {plural(incidents, 'usual incident')}, such as a restart or a stall"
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
            self._print(text)

    def found(self, finding: Finding, report: Path | None) -> None:
        self._print("\n".join(_lines_of(finding, report)))

    def _print(self, text: str) -> None:
        """Several threads print, so each message is written in one piece."""
        self.clear()
        print(sanitize(text) + "\n", end="", flush=True)

    def clear(self) -> None:
        if self._interactive:
            print(_CLEAR_LINE, end="", flush=True)


def _lines_of(finding: Finding, report: Path | None) -> Iterator[str]:
    path, advisory = finding.plan.path, finding.advisory
    failure, occasion = f"`{finding.violation.text}` does not hold", finding.occasions[0]
    if advisory is not None and advisory.accepted:
        yield f"accepted advisory {advisory.name}: {failure} {occasion} ({advisory.accepted})"
    elif finding.known_bug:
        yield f"known bug {path}: {failure} {occasion} ({finding.known_bug})"
    elif finding.is_earlier:
        yield f"{'advisory ' if advisory else ''}found before: {path}: {failure} {occasion}"
    else:
        yield f"{'advisory' if advisory else 'found'} {path}: {failure}"
        notes = [*finding.details]
        if advisory is not None:
            notes += [f"This is an advisory: {advisory.description}."]
        rows = [Row("occurs", occasion), Row("measured", finding.violation.measured)]
        rows += (*finding.violation.evidence, *(Row("note", each) for each in notes))
        yield from row_lines(rows, shutil.get_terminal_size().columns)
        # These lines are not wrapped, because users copy from them.
        if advisory:
            yield from (f"  {each}" for each in advisory.advice())
        yield f"  replay: {finding.replay}"
        if report is not None:
            yield f"  report: {os.path.relpath(report)}"
