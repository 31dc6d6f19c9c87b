"""The folder through which a scenario's declared run goes ahead, beside its stress run.

The scenario offers that run, and the session's scheduler takes the offer if the host has room. The
order in `attempts/` stays the same: when the declared run is due, the scenario adopts the one that
has gone ahead, or else executes it itself. Each state is the name of one file, so a rename decides
between the two processes.
"""

import json
import time
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

_POLL = 0.02


class _State(StrEnum):
    IDLE = "idle"
    OFFERED = "offered"
    WITHDRAWN = "withdrawn"
    TAKEN = "taken"
    AWAITED = "awaited"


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

    @property
    def result(self) -> Path:
        """The file that `early_result` writes and reads."""
        return self.folder / "result"

    # --- the scenario

    def offer(self) -> bool:
        """Return False if the scenario has made its offer on another backend."""
        return self._change(_State.IDLE, _State.OFFERED)

    def claim(self) -> bool:
        """End the offer. Return whether the run has gone ahead, and must now be adopted."""
        self._change(_State.OFFERED, _State.WITHDRAWN)
        return self._change(_State.TAKEN, _State.AWAITED)

    def await_end(self) -> tuple[str, str]:
        """Return what `note_end` was given."""
        while not self._end.exists():
            time.sleep(_POLL)
        error, output = json.loads(self._end.read_bytes())
        return error, output

    @property
    def _end(self) -> Path:
        return self.folder / "end"

    def _change(self, old: _State, new: _State) -> bool:
        try:
            (self.folder / old).rename(self.folder / new)
        except FileNotFoundError:
            return False
        return True
