"""The private folder of one run of a scenario, and the move of its masked files to the reports."""

import errno
import json
import os
import shutil
import stat
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from planc_host.atomic_files import discard, write_atomically
from planc_host.file_extents import copy_with_holes
from planc_host.output_folders import COVERAGE
from planc_host.private_folders import parent_of_private_folders, private_folder
from planc_host.written_files.changes import discard_listed
from planc_host.written_files.listing import announce_copy
from planc_runtime.engine.node_data import DATA, crowds_out_results, is_disk_full, left_out_remark
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.summary.storage_remarks import note_left_out
from planc_runtime.results.redaction import RECORD
from planc_runtime.results.summary import FILE_NAME as SUMMARY
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

_FILES_WITH_PATHS = (SUMMARY, RECORD, "events.jsonl", f"{COVERAGE}/**/*.json")
"""Logs keep their text, because other files have offsets into them."""
_READY = ".ready"


@dataclass(frozen=True, slots=True)
class WorkFolder:
    path: Path
    alias: Path
    """A short path for the nodes' data, because that of a Unix socket is limited to 107 bytes."""
    output: Path
    """The scenario's folder in the reports."""

    def rewrite_paths(self) -> bool:
        """Let planc's records name the output folder, and return whether the summary changed."""
        with writing(self.path):
            files = (each for pattern in _FILES_WITH_PATHS for each in self.path.glob(pattern))
            changed = [each for each in files if each.is_file() and self._rewrite(each)]
        return self.path / SUMMARY in changed

    def clear(self) -> None:
        with writing(self.path):
            for each in self.path.iterdir():
                discard(each)
            (self.path / "logs").mkdir()

    def mark_ready(self) -> None:
        """Note that the files are complete and masked. Another process may publish them."""
        with writing(self.path):
            (self.path / _READY).touch()

    @property
    def is_ready(self) -> bool:
        return (self.path / _READY).exists()

    def publish(self) -> list[str]:
        """Move the sealed files to the output folder, and return the remarks on what did not fit.

        Only a pass needs all of its files. Raises CannotRun.
        """
        with writing(self.output):
            (self.path / _READY).unlink(missing_ok=True)
            announce_copy(self.path, self.output)
            names = sorted(set(os.listdir(self.path)) - {SUMMARY}, key=_rank)
            stored = [name for name in names if self._fits(name)]
            # The summary comes last, so that a verdict always has its evidence.
            while True:
                remarks = [left_out_remark(each) for each in names if each not in stored]
                try:
                    self._publish_summary(remarks)
                except OSError as error:
                    if not (is_disk_full(error) and stored):
                        raise
                    discard_listed(self.output / stored.pop())
                else:
                    return remarks

    def _fits(self, name: str) -> bool:
        """Move an entry, or else leave nothing of it in the output folder."""
        try:
            _move(self.path / name, self.output / name)
            if name != DATA or not crowds_out_results(self.output):
                return True
        except OSError as error:
            if not is_disk_full(error):
                raise
        discard_listed(self.output / name)
        return False

    def _publish_summary(self, remarks: list[str]) -> None:
        if remarks:
            summary = ScenarioSummary.read(self.path)
            if summary.verdict is ScenarioVerdict.PASSED:
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            note_left_out(summary, remarks)
            summary.write(self.output)
        elif (self.path / SUMMARY).exists():
            write_atomically(self.output / SUMMARY, (self.path / SUMMARY).read_text("utf-8"))

    def _rewrite(self, file: Path) -> bool:
        output = self.output.absolute()
        text = original = file.read_bytes()
        for old, new in ((self.path, output), (self.alias, output / "data")):
            for is_ascii in (True, False):
                text = text.replace(_in_json(old, is_ascii), _in_json(new, is_ascii))
        if text != original:
            file.write_bytes(text)
        return text != original


@contextmanager
def work_folder(output: Path, *, is_passable: bool) -> Iterator[WorkFolder]:
    """Yield an empty folder. What is not published is lost with it. Raises CannotRun."""
    with ExitStack() as stack:
        with writing(parent_of_private_folders()):
            top = stack.enter_context(private_folder(output, is_passable=is_passable))
            # These two names mark a scenario's files, and label its coverage.
            path = top / output.parent.name / output.name
            (path / "logs").mkdir(parents=True)
        yield WorkFolder(path, top / "data", output)


def _rank(name: str) -> tuple[bool, bool, str]:
    """Order the entries of a run by how much its verdict needs them."""
    return name == DATA, name not in (RECORD, "history.jsonl"), name


def _in_json(path: Path, is_ascii: bool) -> bytes:
    return json.dumps(str(path), ensure_ascii=is_ascii)[1:-1].encode("utf-8", "backslashreplace")


def _move(source: Path, target: Path) -> None:
    """Merge a tree into another. What this user cannot change was not masked, and stays behind."""
    status = source.lstat()
    if stat.S_ISDIR(status.st_mode):
        if not os.access(source, os.R_OK | os.W_OK | os.X_OK):
            return
        target.mkdir(exist_ok=True)
        for name in os.listdir(source):
            _move(source / name, target / name)
        shutil.copymode(source, target)
    elif stat.S_ISLNK(status.st_mode) or os.access(source, os.R_OK):
        shutil.move(source, target, copy_function=copy_with_holes)
    else:
        return
    if sys.platform != "win32" and status.st_uid != os.geteuid():
        with suppress(OSError):
            os.chown(target, status.st_uid, status.st_gid, follow_symlinks=False)
