"""Finder of the JUnit reports that one execution of a test command has written."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from planc_runtime.engine.suites.junit import Report, read_report

_XML_PATH = re.compile(r"""[^\s=,:;'"<>]+\.xml\b""")


@dataclass(slots=True)
class Reports:
    root: Path
    """The folder in which the command runs."""
    _own_report: str = ""
    """The path in the command to which it writes JUnit. Parallel runs would share that file, so it
    is replaced as soon as it is known."""
    _before: dict[str, int] = field(default_factory=dict)

    def prepare(self, arguments: Sequence[str], junit: Path) -> list[str]:
        """Return the arguments of the next execution, whose `{junit}` is given."""
        redirected = [
            _XML_PATH.sub(lambda path: str(junit) if path[0] == self._own_report else path[0], each)
            for each in arguments
        ]
        self._before = self._named(redirected)
        return redirected

    def read(self, arguments: Sequence[str], junit: Path) -> Report | None:
        """Return what the execution with the prepared arguments has reported."""
        if report := read_report(junit):
            return report
        for name, changed in self._named(arguments).items():
            if changed != self._before.get(name) and (report := read_report(self.root / name)):
                self._own_report = name
                return report
        return None

    def _named(self, arguments: Sequence[str]) -> dict[str, int]:
        """Return the time of the last change to each XML file that the command names."""
        found = {}
        for name in (path for each in arguments for path in _XML_PATH.findall(each)):
            with suppress(OSError):
                found[name] = (self.root / name).stat().st_ctime_ns
        return found
