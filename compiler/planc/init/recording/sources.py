"""Choice of where the recording comes from: HAR files, a command, an earlier call or a person."""

import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.init.recording.exchanges import Recording
from planc.init.recording.har_file import read_har
from planc.init.recording.kept_recording import KeptRecording, at_present_ports
from planc.init.recording.recorded_command import RecordedCommand
from planc_formats.compose.stack import Stack


@dataclass(frozen=True)
class Source:
    """Without any field, it is the person at the terminal."""

    har_files: Sequence[str] = ()
    command: str | None = None
    kept: Recording | None = None

    def existing(self, stack: Stack) -> Recording | None:
        """Return None if the recording has yet to be made. Raises UsageError."""
        if self.har_files:
            return read_har([Path(file) for file in self.har_files], stack)
        return self.kept and at_present_ports(self.kept, stack)


def source_of(
    root: Path, har_files: Sequence[str], command: str | None, *, is_update: bool
) -> Source | None:
    """Return None if there is nothing to record. Raises UsageError before anything starts.

    `is_update` says that a plan exists and no option has changed, so a new recording is meant.
    """
    if command is not None:
        RecordedCommand(root, command)
    if har_files or command is not None:
        return Source(har_files, command)
    kept = KeptRecording(root)
    if (kept.is_unused or not is_update) and (recording := kept.read()):
        return Source(kept=recording)
    return Source() if has_person() else None


def has_person() -> bool:
    return all(each is not None and each.isatty() for each in (sys.stdin, sys.stdout))
