"""Store for the schedules of `planc hunt` that did not pass."""

import shutil
import textwrap
import threading
from collections import Counter
from pathlib import Path

from planc.execution.runner.report_dir import LOG
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.trials.trial import Trial
from planc_host.atomic_files import write_atomically
from planc_host.written_files.changes import discard_listed
from planc_host.written_files.listing import announce_copy

_MAX_PER_OUTCOME = 20
_COMMENT_WIDTH = 96
_EVIDENCE = ("logs", "history.jsonl", "events.jsonl", "summary.json", LOG)


class UnresolvedSchedules:
    """Writes them as plans into a folder, which holds those of the last hunt only."""

    def __init__(self, folder: Path | None = None) -> None:
        self.folder = folder
        self.counts: Counter[str] = Counter()
        self._lock = threading.Lock()
        if folder is not None:
            discard_listed(folder)

    def add(self, outcome: str, trial: Trial, reason: str, run: Path | None = None) -> Path | None:
        """Save a schedule with the logs and the history of its run, and return their new folder."""
        with self._lock:
            self.counts[outcome] += 1
            number = self.counts[outcome]
        if self.folder is None or number > _MAX_PER_OUTCOME:
            return None
        plant = f" with --plant {trial.planted_bug}" if trial.planted_bug else ""
        comments = [
            *textwrap.wrap(f"{outcome}: {reason}", _COMMENT_WIDTH, max_lines=20),
            f"To replay it, copy it to the folder of {trial.base.plan} and run it{plant}.",
        ]
        self.folder.mkdir(parents=True, exist_ok=True)
        text = print_plan(trial, comments, catches=False)
        write_atomically(self.folder / f"{outcome}_{number}.plan", text)
        if run is None or not run.is_dir():
            return None
        _copy_evidence(run, kept := self.folder / f"{outcome}_{number}")
        return kept


def _copy_evidence(run: Path, target: Path) -> None:
    target.mkdir(exist_ok=True)
    for path in (run / name for name in _EVIDENCE):
        announce_copy(path, target / path.name)
        if path.is_dir():
            shutil.copytree(path, target / path.name, dirs_exist_ok=True)
        elif path.exists():
            shutil.copy(path, target)
