"""The journal of the commands that a scenario ran besides its nodes, with or without measurement.

The measured commands of one program share a data folder, which is laid out like that of a node.
The processes of a load write to the journal too, so each entry is one appended line.
"""

import zlib
from contextlib import suppress
from pathlib import Path

from pydantic import ValidationError

from planc_runtime.code_coverage.node_folder import NODES
from planc_runtime.interfaces.node_commands import Unmeasured
from planc_runtime.results.json_record import Record

_FILE_NAME = "commands.jsonl"


class CommandEntry(Record):
    """A command without its arguments, which may contain secrets."""

    name: str
    """The name of its program."""
    program: str = ""
    """The path of its program. It is empty if this host has no such program."""
    named: tuple[str, ...] = ()
    """The paths of the files and the programs that its arguments name."""
    folder: str
    """Its working directory."""
    unmeasured: Unmeasured | None = None

    def data_folder(self, coverage: Path) -> Path:
        # No node has such a name.
        return coverage / NODES / f"@{zlib.crc32(self.program.encode(errors='replace')):08x}"

    def append_to(self, coverage: Path) -> None:
        """Raises OSError."""
        coverage.mkdir(exist_ok=True)
        with (coverage / _FILE_NAME).open("a", encoding="utf-8") as journal:
            journal.write(f"{self.model_dump_json()}\n")


def read_commands(coverage: Path) -> list[CommandEntry]:
    """Return the different entries in the coverage folder of a scenario."""
    entries = []
    with suppress(OSError):
        for line in dict.fromkeys((coverage / _FILE_NAME).read_bytes().splitlines()):
            with suppress(ValidationError):  # Its writer may have been killed.
                entries.append(CommandEntry.model_validate_json(line))
    return entries
