"""The state of the stack before an incident: which reads and which other writes work."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.calls import StudiedCall, Write, distinct
from planc_runtime.races.record.entries import Omissions
from planc_runtime.races.record.runs import Run
from planc_runtime.races.stack.stages import StagedRun
from planc_runtime.races.study.repeatability import repeatable_run
from planc_runtime.races.study.serial_runs import Runner


@dataclass(slots=True)
class Scenes:
    """It serves all writes of a stack."""

    runner: Runner
    omissions: Omissions
    undisturbed: dict[StudiedCall, StagedRun | None]
    """The latest run of each write without a fault."""
    _sound_reads: dict[StudiedCall, list[StudiedCall]] = field(default_factory=dict)

    async def sound_reads(self, write: StudiedCall) -> Sequence[StudiedCall]:
        """Return the reads that work after a write."""
        runner = self.runner
        if runner.is_patient or not self._sound_reads.get(write):
            stage = (await runner.alone(write.start, Write(write))).stage
            view = await runner.read(stage, distinct(runner.session.reads))
            self._sound_reads[write] = [
                read for read, reply in view.items() if not is_broken(reply)
            ]
        return self._sound_reads[write]

    async def other_writes(self, write: StudiedCall) -> list[Run]:
        """Return a run of each other write that can be repeated."""
        runner, runs = self.runner, list[Run]()
        writes = runner.session.writes
        for entry in (e for e in writes if not e.is_writing_get or e in distinct(writes)):
            if entry is write or entry.position in self.omissions.unrepeatable:
                continue
            whole = self.undisturbed.get(entry)
            is_outdated = whole and whole.start.is_fresh != entry.needs_fresh_records
            # A confirmation follows a restart, after which the connections must be opened again.
            if runner.is_patient or is_outdated or entry not in self.undisturbed:
                whole = self.undisturbed[entry] = await repeatable_run(runner, entry)
            runs += [whole] if whole else []
        return runs
