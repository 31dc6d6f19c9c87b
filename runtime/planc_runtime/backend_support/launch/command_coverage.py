"""Measurement of the commands that a scenario runs besides its nodes, such as `exec` steps.

Each command is entered in a journal, so that the report can name those that were not measured.
The functions do nothing outside of `measuring_commands`.
"""

import os
import re
import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import ClassVar

from planc_runtime.backend_support.launch import node_coverage
from planc_runtime.code_coverage.command_journal import CommandEntry
from planc_runtime.code_coverage.node_folder import STARTS
from planc_runtime.interfaces.node_commands import Unmeasured

_WORD = re.compile(r"""[^\s'";&|()<>=\x00\ud800-\udfff]+""")
"""A word of an argument, which may be a whole script, as after `sh -c`."""
_MAX_SEARCHED = 2000
"""The number of characters of a command in which files are looked for. It may carry much data."""


@dataclass
class _Journal:
    current: ClassVar[_Journal | None] = None
    """A measured scenario has its process to itself, and the processes of its loads are forks."""
    coverage: Path
    written: list[CommandEntry] = field(default_factory=list)

    def add(self, entry: CommandEntry) -> None:
        if entry not in self.written:
            self.written.append(entry)
            with suppress(OSError):
                entry.append_to(self.coverage)


@contextmanager
def measuring_commands(coverage: Path) -> Iterator[None]:
    """Measure the commands that run in the block, into the coverage folder of a scenario."""
    _Journal.current = _Journal(coverage.absolute())
    try:
        yield
    finally:
        _Journal.current = None


def measure(argv: Sequence[str], folder: Path, env: Mapping[str, str]) -> dict[str, str]:
    """Return the variables that a command needs besides `env`. Raises CannotRun."""
    if (journal := _Journal.current) is None:
        return {}
    entry = _entry(argv, folder, env, None)
    journal.add(entry)
    added = node_coverage.prepare_command(data := entry.data_folder(journal.coverage), env)
    with suppress(OSError), (data / STARTS).open("ab") as starts:
        starts.write(b".")
    return added


def skip(kind: Unmeasured, argv: Sequence[str], folder: Path, env: Mapping[str, str]) -> None:
    """Record a command that runs without measurement."""
    if _Journal.current is not None:
        _Journal.current.add(_entry(argv, folder, env, kind))


def _entry(
    argv: Sequence[str], folder: Path, env: Mapping[str, str], unmeasured: Unmeasured | None
) -> CommandEntry:
    def find(word: str) -> str:
        in_folder = os.path.join(folder, word)
        found = in_folder if os.path.isfile(in_folder) else None
        if found is None and os.sep not in word:
            found = shutil.which(word, path=env.get("PATH"))
        return os.path.realpath(found) if found else ""

    words = _WORD.findall(" ".join(argv[1:])[:_MAX_SEARCHED])
    return CommandEntry(
        name=os.path.basename(argv[0]),
        program=find(argv[0]),
        named=tuple(dict.fromkeys(filter(None, map(find, dict.fromkeys(words))))),
        folder=os.path.realpath(folder),
        unmeasured=unmeasured,
    )
