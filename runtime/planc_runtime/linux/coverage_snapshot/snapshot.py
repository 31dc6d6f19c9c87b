"""The saving of all processes of one node, directly before planc sends it a signal to end it."""

import os
import signal
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import compress
from pathlib import Path

from planc_host.polling import poll
from planc_runtime.code_coverage.node_folder import GO, SAVERS, Program
from planc_runtime.linux.coverage_snapshot import (
    go_counters,
    program_inspection,
    remote_call,
    tracing,
)
from planc_runtime.linux.coverage_snapshot.elf_file import open_elf
from planc_runtime.linux.coverage_snapshot.hooks import FREEZE, Hook, mark_unsaved_scripts
from planc_runtime.linux.coverage_snapshot.process_status import ProcessStatus
from planc_runtime.linux.process import process_tree_signals, procfs
from planc_vocabulary.source_languages import COMPILED, Language

TIMEOUT = 2.0
"""The maximum number of seconds to wait for a process that saves its data."""


@dataclass(frozen=True)
class Saved:
    """The result for one process."""

    program: Program
    is_saved: bool = False
    go_counters: Path | None = None
    """The copy of a Go process's counters, which the process's own file replaces."""


def save_processes(root: int, folder: Path, number: int, is_paused: bool) -> list[Saved]:
    """Save the descendants of `root` into a node's folder, before they get the signal `number`.

    Before SIGKILL, the processes are stopped for good, which makes this the instant of the crash.
    """
    is_crash = number == signal.SIGKILL
    pids = [each.pid for each in procfs.descendants(root)]
    if is_crash:
        _stop(pids, folder / SAVERS, is_paused)
    processes = list(filter(None, map(ProcessStatus.read, pids)))
    mark_unsaved_scripts(folder, {each.inner_pid for each in processes})
    # A container is paused by its cgroup, which no tracer can lift.
    can_run = {pid for pid in pids if not is_paused or (is_crash and procfs.is_stopped(pid))}
    hooks = {each.pid: Hook.find(each, folder / SAVERS) for each in processes}
    asked = [hook for pid, hook in hooks.items() if hook is not None and pid in can_run]
    saved = _ask(asked, is_crash)
    found = []
    for process in processes:
        with suppress(OSError):
            result = _save(process, folder, number if process.pid in can_run else None)
            if (hook := hooks[process.pid]) is not None:
                program = replace(result.program, language=hook.language, is_instrumented=True)
                result = Saved(program, process.pid in saved)
            found.append(result)
    return found


def saves_at_exit(root: int) -> bool:
    """Return whether any descendant of `root` may have counters that only its exit saves.

    A shutdown can take a cluster many seconds, and a run without coverage has none.
    """
    for process in filter(None, (ProcessStatus.read(e.pid) for e in procfs.descendants(root))):
        with suppress(OSError):
            program, _ = _inspect(process)
            if program.language is Language.GO and _has_readable_memory(process.pid):
                continue
            if program.is_instrumented or program.language not in (None, *COMPILED):
                return True
    return False


def _has_readable_memory(pid: int) -> bool:
    with suppress(OSError), open(f"/proc/{pid}/mem", "rb"):
        return True
    return False


def _stop(pids: Sequence[int], hooks: Path, is_paused: bool) -> None:
    for pid in pids:
        process_tree_signals.send(pid, signal.SIGSTOP)
    with suppress(OSError):
        (hooks / FREEZE).touch()
    if not is_paused:
        deadline = time.monotonic() + TIMEOUT
        poll(
            lambda: all(map(procfs.is_stopped, pids)),
            deadline=deadline,
            every=tracing.POLL_INTERVAL,
        )


def _ask(hooks: Sequence[Hook], is_crash: bool) -> set[int]:
    """Make hooks save at the same time, and return the pids of those that did."""
    deadline = time.monotonic() + TIMEOUT

    def ask(hook: Hook) -> bool:
        hook.request()
        return hook.run_alone(deadline) if is_crash else hook.wait(deadline)

    with ThreadPoolExecutor(len(hooks) + 1) as threads:
        return {hook.pid for hook in compress(hooks, threads.map(ask, hooks))}


def _save(process: ProcessStatus, folder: Path, number: int | None) -> Saved:
    """Inspect a process and save its native counters. Raises OSError if it has exited."""
    program, functions = _inspect(process)
    if program.language is not Language.GO or not program.is_instrumented:
        return Saved(program, number is not None and _call(process, functions, number))
    link, copy = f"/proc/{process.pid}/exe", None
    with suppress(OSError), open_elf(link) as file:
        if file is not None:
            address = process.mapped_files().get(os.readlink(link), file.first_address)
            shift = address - file.first_address
            copy = go_counters.save(process.pid, process.inner_pid, file, shift, folder / GO)
    return Saved(program, copy is not None, copy)


def _inspect(process: ProcessStatus) -> tuple[Program, list[int]]:
    """Return a process's program, and the functions that save its counters. Raises OSError."""
    link = f"/proc/{process.pid}/exe"
    mapped, path = process.mapped_files(), os.readlink(link)
    with open_elf(link) as file:
        program = program_inspection.inspect(path.removesuffix(" (deleted)"), file)
    if program.language is Language.JAVA:
        argv, environment = process.strings("cmdline"), process.strings("environ")
        cwd = os.readlink(f"/proc/{process.pid}/cwd")
        program = replace(program, class_path=program_inspection.class_path(argv, environment, cwd))
    if program.language not in (Language.C, Language.RUST):
        return program, []
    functions: list[int] = []
    for name, address in mapped.items():
        with open_elf(link if name == path else f"/proc/{process.pid}/root{name}") as file:
            if file is not None:
                program = program_inspection.with_object(program, name, file)
                found = program_inspection.save_functions(file)
                functions += (each + address - file.first_address for each in found)
    return program, functions


def _call(process: ProcessStatus, functions: Sequence[int], number: int) -> bool:
    is_crash = number == signal.SIGKILL
    # A program that handles the signal saves at its exit, which includes its shutdown code.
    if not functions or not (is_crash or process.dies_of(number)):
        return False
    deadline = time.monotonic() + TIMEOUT
    return remote_call.call(process.pid, functions, deadline, only_if_waiting=not is_crash)
