"""Finder of the JUnit reports that one execution of a test command has written.

The first execution shows where a command writes. A file that it names gets a private path from then
on. A command that still writes to the project takes turns with those of other scenarios, and only
the last version of such a file counts. The project is not searched again for a command that wrote
nothing there. `.planc/commands/` records which commands do.

The first execution in a run has its turn alone if it names a report, or if it is a shell without
`{junit}`. Other first executions overlap, and then ignore reports in the project. If such a report
has a failure although the status is 0, the result is inconclusive.

If a file has kept all its old entries and got new ones, only the new ones count. Without times in
the file, an old failure may have happened again, so the result is inconclusive unless that test has
a new entry.
"""

import hashlib
import json
import re
import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from planc_host.atomic_files import write_atomically
from planc_runtime.interfaces.sandboxes import Locate, PrivatePath
from planc_runtime.suites.junit import Report, tally
from planc_runtime.suites.junit_cases import Case, CaseOutcome, InvalidReport, parse_cases
from planc_runtime.suites.launcher import VERSIONS, WATCHED
from planc_runtime.suites.report_files import (
    Snapshot,
    added_cases,
    content_of,
    is_report,
    search,
)
from planc_runtime.suites.turns import Turn

_XML_PATH = re.compile(r"""[^\s=,:;'"<>|&()]+\.xml\b""")
_SHELLS = frozenset({"sh", "ash", "bash", "dash", "ksh", "zsh", "fish"})
_RECORDS = Path(".planc", "commands")
_ADVICE = "let the command write its report to `{junit}`"


class _ReportPlaces(NamedTuple):
    """Where a command writes its reports."""

    named: Sequence[str] = ()
    """The paths in its arguments that are replaced."""
    shares: bool = False
    """It writes other reports to the project."""
    run: str | None = None
    """The run in which that was observed. What another run has observed is only a hint."""


@dataclass(slots=True)
class Reports:
    """For each execution, call `prepare`, then `read` if it has ended, and then `close`."""

    root: Path
    """The folder in which the command runs."""
    workload: str
    run: str
    _habit: _ReportPlaces = field(default_factory=_ReportPlaces)
    _execution: _Prepared | None = None
    _turn: Turn | None = None

    async def prepare(
        self, program: str, arguments: Sequence[str], junit: Path, locate: Locate | None = None
    ) -> list[str]:
        """Wait until the command may run, and return its arguments. `junit` is in a new folder.

        `locate` is given if the command works on private files.
        """
        locate = locate or (lambda path: PrivatePath(path, path))
        self.root = self.root.absolute()
        key = repr((self.workload, program, [e.replace(str(junit), "") for e in arguments]))
        record = self.root / _RECORDS / f"{hashlib.sha256(key.encode()).hexdigest()[:20]}.json"
        has_shell = _is_shell(program)
        await self._take_turn(record, arguments, junit, has_shell)
        names = self._habit.named if self._is_known else ()
        private = {name: junit.with_name(f"{i}-{Path(name).name}") for i, name in enumerate(names)}
        arguments = [_redirected(each, private) for each in arguments]
        places = {name: locate(path) for name, path in self._named(arguments, junit).items()}
        named = {name: each.readable for name, each in places.items()}
        own = [junit, *private.values()]
        for_launcher = [*own, *(each.named for each in places.values())]
        junit.with_name(WATCHED).write_bytes(b"\0".join(map(bytes, for_launcher)))
        watched = [*own, *named.values()]
        folders = [locate(self.root).readable] if self._turn else []
        before = Snapshot([*named.values(), *search(folders, junit)])
        self._execution = _Prepared(
            arguments, junit, has_shell, record, named, watched, folders, before
        )
        return arguments

    def read(self, status: int) -> Report | None:
        """Return what the execution has reported, or None if it wrote no report."""
        ran = self._execution
        assert ran is not None
        own = _Reading(ran)
        for path in _private_files(ran.junit):
            own.add(path)
        whole = _Reading(ran, [*own.documents], own.invalid)
        shared = [path for path in ran.changed_files() if whole.add(path)]
        if shared and self._turn and self._turn.was_shared and not self._is_known:
            self._remember(ran.record, _ReportPlaces(shares=True))
            return self._contested(own, whole, status, shared[0])
        # A command that broke down may not have come to write its report.
        if shared or (not self._is_known and (status == 0 or own.documents)):
            self._learn(ran, shared)
        return whole.report(status)

    def close(self) -> None:
        if self._turn is not None:
            self._turn.release()
        self._turn = self._execution = None

    @property
    def _is_known(self) -> bool:
        return self._habit.run == self.run

    async def _take_turn(
        self, record: Path, arguments: Sequence[str], junit: Path, has_shell: bool
    ) -> None:
        names_report = any(
            is_report(each) or not each.exists() for each in self._named(arguments, junit).values()
        )
        # A shell may lose the status, and then only the report can show a failure.
        needs_report = has_shell and not any(str(junit) in each for each in arguments)
        while True:
            recorded = self._recall(record)
            if not self._is_known:
                self._habit = recorded
            if self._is_known and not self._habit.shares:
                return
            self._turn = Turn(record.with_name("lock"))
            if await self._turn.take(
                is_alone=self._habit.shares or names_report or needs_report,
                is_obsolete=lambda: self._recall(record) != recorded,  # noqa: B023
            ):
                return
            self._turn = None

    def _recall(self, record: Path) -> _ReportPlaces:
        try:
            habit = _ReportPlaces(*json.loads(record.read_text("utf-8")))
        except OSError, ValueError, TypeError:
            return _ReportPlaces()
        return habit if self.run and habit.run == self.run else _ReportPlaces(shares=habit.shares)

    def _remember(self, record: Path, habit: _ReportPlaces) -> None:
        self._habit = habit
        with suppress(OSError):
            write_atomically(record, json.dumps(habit))

    def _learn(self, ran: _Prepared, shared: Sequence[Path]) -> None:
        old = self._habit if self._is_known else _ReportPlaces()
        named = {
            name: path
            for name, path in ran.named.items()
            if path in shared and is_report(path) and ran.can_redirect(name)
        }
        shares = old.shares or any(each not in named.values() for each in shared)
        self._remember(ran.record, _ReportPlaces([*old.named, *named], shares, self.run))

    def _contested(self, own: _Reading, whole: _Reading, status: int, path: Path) -> Report | None:
        """Judge an execution without the files that another one may have written."""
        report, suspected = own.report(status), whole.report(status)
        if report is None and status == 0 and suspected and suspected.failed:
            doubt = f"{path.name} has a failure that may be of another command that ran meanwhile"
            return Report(doubt=f"{doubt}; {_ADVICE}")
        return report

    def _named(self, arguments: Sequence[str], junit: Path) -> dict[str, Path]:
        """Return the XML files that the command names, except for the private ones."""
        public = (_without(junit.parent, each) for each in arguments)
        names = (name for each in public for name in _XML_PATH.findall(each))
        # After its colon, a URL looks like such a path.
        return {name: self.root / name for name in names if not name.startswith("//")}


class _Prepared(NamedTuple):
    arguments: Sequence[str]
    junit: Path
    has_shell: bool
    record: Path
    named: dict[str, Path]
    watched: list[Path]
    """The files of which the launcher keeps each version."""
    folders: list[Path]
    before: Snapshot

    def changed_files(self) -> list[Path]:
        named = filter(self.before.has_changed, self.named.values())
        found = filter(self.before.has_changed, search(self.folders, self.junit))
        return sorted({*named, *filter(is_report, found)})

    def versions(self, path: Path) -> list[bytes]:
        """Return what a file has held during the execution, except for its last content."""
        if path not in self.watched:
            return []
        copies = self.junit.with_name(VERSIONS).glob(f"{self.watched.index(path)}-*")
        return [content_of(each) for each in sorted(copies)]

    def can_redirect(self, name: str) -> bool:
        """In the script of `sh -c`, a path with a blank would need quotes."""
        is_plain = shlex.quote(str(self.junit)) == str(self.junit)
        return is_plain or not any(name in each and " " in each for each in self.arguments)


@dataclass(slots=True)
class _Reading:
    execution: _Prepared
    documents: list[list[Case]] = field(default_factory=list)
    invalid: str = ""
    doubt: str = ""

    def add(self, path: Path) -> bool:
        """Take what the execution has written to a file. Return False if that is other XML."""
        versions: list[list[Case] | None] = []
        for content in self.execution.versions(path):
            with suppress(InvalidReport):
                versions.append(parse_cases(content))
        is_invalid = False
        try:
            versions.append(parse_cases(content_of(path)))
        except InvalidReport as error:
            is_invalid, self.invalid = True, str(error)
        old = self.execution.before.cases(path)
        reports = _without_drafts([each for each in versions if each is not None])
        self.documents += [self._without_old(old, each, path) for each in reports]
        return is_invalid or bool(reports)

    def _without_old(self, old: Sequence[Case], new: list[Case], path: Path) -> list[Case]:
        # A report that is the same as before has been written again.
        if not (added := added_cases(old, new, by_time=True)):
            return new
        # Without times, a report that was extended looks like a new one with more tests.
        again = {each.identity for each in added}
        for each in old:
            is_untimed = not (each.suite.timestamp or each.time.strip("0."))
            if each.outcome is CaseOutcome.FAILED and is_untimed and each.identity not in again:
                self.doubt = f"{path.name} has a failure that may be of an earlier run; {_ADVICE}"
        return added

    def report(self, status: int) -> Report | None:
        if not (self.documents or self.invalid):
            return None
        has_succeeded = status == 0 and not self.execution.has_shell
        report = tally(self.documents, has_succeeded=has_succeeded)
        if has_succeeded and report.failed:
            # The status does not follow the tests, so it excuses none.
            report = tally(self.documents, has_succeeded=False)
        if self.invalid:
            report.add_invalid(self.invalid)
        report.doubt = self.doubt
        return report


def _without_drafts(versions: list[list[Case]]) -> list[list[Case]]:
    """Leave out each version of a file that the next one contains."""
    pairs = zip(versions, versions[1:], strict=False)  # noqa: RUF007
    return [a for a, b in pairs if added_cases(a, b, by_time=False) is None] + versions[-1:]


def _private_files(junit: Path) -> Iterator[Path]:
    """`{junit}` may be a file, a folder, or the start of several names."""
    for path in sorted(junit.parent.rglob("*")):
        is_beside = path.parent == junit.parent and path.name.startswith(junit.name)
        if (path.suffix == ".xml" and path.is_file()) or (is_beside and is_report(path)):
            yield path


def _redirected(argument: str, private: dict[str, Path]) -> str:
    return _XML_PATH.sub(lambda path: str(private.get(path[0], path[0])), argument)


def _without(folder: Path, argument: str) -> str:
    return re.sub(rf"{re.escape(str(folder))}[^\s,;'\"]*", "", argument)


def _is_shell(program: str) -> bool:
    """Return whether a program is a shell or its script, whose status may not be the runner's."""
    first = content_of(Path(program), 256).partition(b"\n")[0].decode(errors="replace")
    interpreter = first[2:].split() if first.startswith("#!") else []
    return any(Path(each).name in _SHELLS for each in (program, *interpreter))
