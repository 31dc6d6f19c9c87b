"""The writer of a measured node's journal, which a backend informs of each start and end."""

import os
import signal
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from planc_runtime.code_coverage.node_folder import (
    GO,
    SAVERS,
    Journal,
    Loss,
    Program,
    mark_unsaved,
    unsaved_languages,
)
from planc_runtime.linux.coverage_snapshot import program_inspection
from planc_runtime.linux.coverage_snapshot.elf_file import open_elf
from planc_runtime.linux.coverage_snapshot.hooks import mark_unsaved_scripts
from planc_runtime.linux.coverage_snapshot.snapshot import Saved
from planc_vocabulary.source_languages import Language

_GO_PANIC = 2
_INTERPRETED = (Language.PYTHON, Language.JAVASCRIPT, Language.JAVA)


class NodeRecorder:
    def __init__(self, folder: Path, journal: Journal) -> None:
        self.folder = folder
        self.journal = journal
        self._first: Program | None = None
        self._is_crash = False
        self._snapshot: Sequence[Saved] | None = None
        self._earlier_counters: set[Path] = set()

    def starting(self, program: str) -> None:
        """Prepare for an incarnation. `program` is the first word of its command."""
        for stale in (self.folder / SAVERS).glob("*"):
            stale.unlink(missing_ok=True)
        path = program if self.journal.has_image else os.path.realpath(program)
        with open_elf("" if self.journal.has_image else path) as file:
            self._first = program_inspection.inspect(path, file)
        self._snapshot = None
        self._earlier_counters = self._go_counters()
        self._write()

    def saved(self, snapshot: Sequence[Saved], number: int) -> None:
        """Take the result of the save that precedes a signal."""
        self._snapshot, self._is_crash = snapshot, number == signal.SIGKILL

    def ended(self, status: int) -> None:
        """Record the programs of the incarnation, and those that could not save their data."""
        if self._first is None:
            return
        if not self._snapshot:
            self._mark_losses()
        # Of a node that exits by itself, only the programs of earlier incarnations are known.
        unseen = [Saved(each) for each in self.journal.programs or [self._first]]
        for each in self._snapshot or unseen:
            if each.program not in self.journal.programs:
                self.journal.programs.append(each.program)
            if each.is_saved and each.program not in self.journal.interrupted:
                self.journal.interrupted.append(each.program)
            if each.go_counters is not None:
                _remove_if_replaced(each.go_counters)
            # Whether an interpreter is measured shows only in a snapshot.
            is_measured = each.program.is_instrumented or (
                not self._snapshot and each.program.language in _INTERPRETED
            )
            if is_measured and not each.is_saved and self._loses_data(each.program, status):
                self.journal.losses.append(Loss(each.program, status, bool(self._snapshot)))
            elif each.is_saved and not self._is_crash and _cuts_shutdown(each.program, status):
                self.journal.losses.append(Loss(each.program, status, True, is_shutdown=True))
        self._first = None
        self._write()

    def _mark_losses(self) -> None:
        """Find the losses of an exit by their files, because a script may have run the program."""
        mark_unsaved_scripts(self.folder, alive=())
        has_run_go = any(self.folder.glob(f"{GO}/covmeta.*"))
        if has_run_go and self._go_counters() <= self._earlier_counters:
            mark_unsaved(self.folder, Language.GO)

    def _go_counters(self) -> set[Path]:
        return set(self.folder.glob(f"{GO}/covcounters.*"))

    def _loses_data(self, program: Program, status: int) -> bool:
        """Return whether a process that planc has not saved skips its own save at such an exit."""
        if program.language is Language.GO and status == _GO_PANIC:
            return True
        if program.language is Language.PYTHON:
            return status < 0 and Language.PYTHON in unsaved_languages(self.folder)
        return status < 0 and not (program.language is Language.JAVA and status == -signal.SIGTERM)

    def _write(self) -> None:
        with suppress(OSError):
            self.journal.write(self.folder)


def _cuts_shutdown(program: Program, status: int) -> bool:
    return status == -signal.SIGKILL or (program.language is Language.GO and status == _GO_PANIC)


def _remove_if_replaced(copy: Path) -> None:
    """Remove planc's copy of Go's counters if the process wrote its own, or both would count."""
    with suppress(OSError):
        of_process = copy.parent.glob(f"{copy.stem}.*")
        if any(
            each != copy and each.stat().st_mtime >= copy.stat().st_mtime for each in of_process
        ):
            copy.unlink()
