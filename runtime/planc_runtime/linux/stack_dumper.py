"""Requests to the runtimes of a node's processes to print the stack traces of all their threads.

Go and Python exit when they have done so, and the other processes may stay stopped, so the node
must be killed afterwards. The privileged container of the `docker` backend runs this module too.
"""

import os
import resource
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from planc_runtime.interfaces.stack_dumps import StackDump
from planc_runtime.linux.coverage_snapshot import program_inspection
from planc_runtime.linux.coverage_snapshot.elf_file import open_elf
from planc_runtime.linux.coverage_snapshot.process_status import ProcessStatus
from planc_runtime.linux.process import procfs
from planc_runtime.linux.process.process_tree_signals import send
from planc_vocabulary.source_languages import Language

_TIMEOUT, _QUIET = 5.0, 0.2
"""Seconds for one dump, and without output at its end. A pipe delivers it after the exit."""
_MAX_PROCESSES, _MAX_BYTES = 16, 32 << 20


class _Request(NamedTuple):
    signal: int
    descriptor: int
    last_words: bytes | None = None
    """The end of the stack traces, if the process does not exit."""


_REQUESTS = {
    # Many Go servers take SIGQUIT for a request to shut down.
    Language.GO: _Request(signal.SIGABRT, 2),
    Language.JAVA: _Request(signal.SIGQUIT, 1, b"JNI global ref"),
    # This needs PYTHONFAULTHANDLER. Gunicorn replaces its handler of SIGABRT.
    Language.PYTHON: _Request(signal.SIGBUS, 2),
}


def dump_stacks(root: int, log: Path) -> list[StackDump]:
    """Ask the descendants of `root` one by one, because they share a log."""
    processes = procfs.descendants(root)[::-1]
    languages = {each.pid: found for each in processes if (found := _language_of(each.pid))}
    # A parent would exit with its child and end the others. A `tee` has to run, though.
    held = set(languages)
    for each in processes:
        if each.pid in held:
            held.add(each.parent)
        send(each.pid, signal.SIGSTOP if each.pid in held else signal.SIGCONT)
    dumps = []
    for pid, language in list(languages.items())[:_MAX_PROCESSES]:
        text = b""
        with suppress(OSError):
            text = _dump(pid, _REQUESTS[language], log)
        dumps.append(StackDump(language, text.decode("utf-8", "replace")))
    return dumps


@contextmanager
def discarding_output(log: Path) -> Iterator[None]:
    """Keep the dumps out of a log, whose readers would take them for a crash."""
    size = log.stat().st_size
    try:
        yield
    finally:
        os.truncate(log, min(size, log.stat().st_size))


def _language_of(pid: int) -> Language | None:
    link = f"/proc/{pid}/exe"
    with suppress(OSError), open_elf(link) as file:
        program = program_inspection.inspect(os.readlink(link).removesuffix(" (deleted)"), file)
        return program.language if program.language in _REQUESTS else None
    return None


def _dump(pid: int, request: _Request, log: Path) -> bytes:
    status = ProcessStatus.read(pid)
    if status is None or not status.catches(request.signal):
        return b""
    with suppress(OSError):
        resource.prlimit(pid, resource.RLIMIT_CORE, (0, 0))
    # A start script may have redirected the output to a file.
    own = Path(f"/proc/{pid}/fd/{request.descriptor}")
    with (own if own.is_file() else log).open("rb", buffering=0) as output:
        output.seek(0, os.SEEK_END)
        send(pid, request.signal)
        send(pid, signal.SIGCONT)
        text, deadline = b"", time.monotonic() + _TIMEOUT
        while time.monotonic() < deadline and len(text) < _MAX_BYTES:
            is_complete = request.last_words in text if request.last_words else procfs.is_gone(pid)
            time.sleep(_QUIET)
            text += (more := output.read(_MAX_BYTES))
            if is_complete and text and not more:
                break
    return text
