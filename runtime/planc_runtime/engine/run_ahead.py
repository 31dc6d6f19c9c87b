"""The folder through which a scenario's declared run goes ahead, beside its stress run.

The scenario offers that run, and the session's scheduler takes the offer if the host has room. The
order in `attempts/` stays the same: when the declared run is due, the scenario adopts the one that
has gone ahead, or else executes it itself. Each state is the name of one file, so a rename decides
between the two processes.
"""

from __future__ import annotations

import json
import pickle
import time
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.work_folder import WorkFolder
from planc_runtime.errors import CannotRun
from planc_runtime.results.summary import ScenarioSummary

_POLL = 0.02


class _State(StrEnum):
    IDLE = "idle"
    OFFERED = "offered"
    WITHDRAWN = "withdrawn"
    TAKEN = "taken"
    AWAITED = "awaited"


class EarlyResult(NamedTuple):
    run: FinishedRun
    whole_lists: dict[str, str]
    """See `CutLists`. They are masked, because only that run's process knows its secrets."""


@dataclass(frozen=True, slots=True)
class RunAhead:
    folder: Path
    """A private folder, because the notes of a run may have secrets."""

    # --- the scheduler

    def open(self) -> None:
        (self.folder / _State.IDLE).touch()

    @property
    def is_offered(self) -> bool:
        return (self.folder / _State.OFFERED).exists()

    @property
    def is_awaited(self) -> bool:
        return (self.folder / _State.AWAITED).exists()

    def take(self) -> bool:
        return self._change(_State.OFFERED, _State.TAKEN)

    def give_back(self) -> bool:
        """Leave the run to the scenario after all. Return False if that already waits for it."""
        return self._change(_State.TAKEN, _State.WITHDRAWN)

    def note_end(self, error: str, output: str) -> None:
        """Call this when all processes of the run have ended."""
        draft = self.folder / "draft"
        draft.write_text(json.dumps([error, output]), "utf-8")
        draft.replace(self._end)

    # --- the run that goes ahead

    def output(self, name: str) -> Path:
        """Return the place of its files. The last two names mark those of a scenario."""
        return self.folder / "scenarios" / name

    def store(self, run: FinishedRun, whole_lists: dict[str, str]) -> None:
        ended = replace(run, notes=replace(run.notes, provisional=[]))
        self._result.write_bytes(pickle.dumps(EarlyResult(ended, whole_lists)))

    # --- the scenario

    def offer(self) -> bool:
        """Return False if the scenario has made its offer on another backend."""
        return self._change(_State.IDLE, _State.OFFERED)

    def claim(self) -> bool:
        """End the offer. Return whether the run has gone ahead, and must now be adopted."""
        self._change(_State.OFFERED, _State.WITHDRAWN)
        return self._change(_State.TAKEN, _State.AWAITED)

    def adopt(self, output: Path) -> EarlyResult:
        """Wait for the run, and move its files to the scenario's folder.

        Raises what a run in this process would: an interrupt, or an error that is no verdict.
        """
        source = self.output(output.name)
        files, has_changed = WorkFolder(source, source / "data", output), False
        try:
            self._await_end()
        finally:
            # An interrupt ends that run too, and its files show how far it came.
            self._await_end()
            if source.exists():
                has_changed = files.rewrite_paths()
                files.publish()
        error, printed = json.loads(self._end.read_bytes())
        print(printed, end="")
        if error or not self._result.exists():
            raise CannotRun(error or "the declared run was interrupted")
        result: EarlyResult = pickle.loads(self._result.read_bytes())
        if has_changed:
            return result._replace(run=replace(result.run, summary=ScenarioSummary.read(output)))
        return result

    @property
    def _end(self) -> Path:
        return self.folder / "end"

    @property
    def _result(self) -> Path:
        return self.folder / "result"

    def _await_end(self) -> None:
        while not self._end.exists():
            time.sleep(_POLL)

    def _change(self, old: _State, new: _State) -> bool:
        try:
            (self.folder / old).rename(self.folder / new)
        except FileNotFoundError:
            return False
        return True
