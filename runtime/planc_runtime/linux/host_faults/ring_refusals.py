"""Refusal of io_uring, which no disk fault could reach, and the remark that tells the user.

Most programs fall back to ordinary calls, but some exit or hang. The supervisor notes a refusal in
a file, because the node may still be running when the result is written.
"""

import contextlib
import errno
from collections.abc import Iterable
from pathlib import Path

from planc_host.output_folders import JOURNALS
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_vocabulary.phrases import join_words


def _note(directory: Path, node: str) -> Path:
    return directory.absolute() / JOURNALS / f"{node}.io_uring"


def prepared_note(directory: Path, node: str) -> str:
    """Return the file for a node's refusals, in the directory of its scenario."""
    note = _note(directory, node)
    note.parent.mkdir(parents=True, exist_ok=True)
    return str(note)


def refuse_rings(broker: SyscallBroker, note: str | None) -> None:
    def refuse(call: Call) -> None:
        if note is not None:
            with contextlib.suppress(OSError):
                Path(note).touch()
        broker.respond(call, errno.ENOSYS)

    broker.handle(syscall_sets.RINGS, refuse)


def remarks(directory: Path, nodes: Iterable[str]) -> list[str]:
    if not (refused := [each for each in nodes if _note(directory, each).exists()]):
        return []
    return [
        f"planc refused io_uring to {join_words(refused)} with ENOSYS, because no disk fault could "
        "reach its requests; a service that needs it must be configured to use ordinary calls"
    ]
