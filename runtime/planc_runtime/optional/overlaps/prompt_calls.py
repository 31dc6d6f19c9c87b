"""The calls of a block that had no job in its last run, for whose jobs a replay need not wait.

The run in order follows each write for some seconds, which would be most of a replay's time. The
selected calls are followed all the same, because a fix may move their work into a job.
"""

from __future__ import annotations

import hashlib
from contextlib import suppress
from pathlib import Path

from planc_runtime.atomic_files import write_whole
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.optional.overlaps.session import Session


class PromptCalls:
    """It is only an aid, so a missing or read-only file is no error."""

    def __init__(self, config: ScenarioConfig, block_number: int) -> None:
        block = config.declaration.plan.source, config.folder.name, block_number
        name = hashlib.sha256(ascii(block).encode()).hexdigest()[:16]
        self._file = Path(config.root, ".planc", "prompt-calls", name)

    def read(self) -> set[str]:
        with suppress(OSError, ValueError):
            return set(self._file.read_text("utf-8").split())
        return set()

    def write(self, session: Session) -> None:
        """Call this after the run in order."""
        entries = session.entries.values()
        slow = {each.call.name for each in entries if each.late.places or each.late.declared}
        prompt = {each.call.name for each in entries} - slow - set(session.skipped)
        # A job that follows no write reliably may belong to any call.
        names = () if session.job_finder.unclaimed else sorted(prompt)
        with suppress(OSError):
            self._file.parent.mkdir(parents=True, exist_ok=True)
            write_whole(self._file, "\n".join(names))
