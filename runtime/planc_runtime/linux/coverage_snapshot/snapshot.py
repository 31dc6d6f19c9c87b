"""The saving of all processes of one node, directly before planc sends it a signal to end it."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from planc_runtime.code_coverage.node_folder import GO, SAVERS, Program
from planc_runtime.linux.coverage_snapshot import go_counters, program_inspection, remote_call
from planc_runtime.linux.coverage_snapshot.elf_file import open_elf
from planc_runtime.linux.coverage_snapshot.process_status import ProcessStatus
from planc_runtime.linux.coverage_snapshot.signalled_savers import FREEZE, Saver, wait_for
from planc_runtime.linux.process import process_tree_signals, procfs
from planc_vocabulary.source_languages import Language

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
    A paused node runs none of its own code.
    """
    deadline = time.monotonic() + TIMEOUT
    is_crash = number == signal.SIGKILL
    processes = [e for each in procfs.descendants(root) if (e := ProcessStatus.read(each.pid))]
    savers = {each.pid: Saver.find(each, folder / SAVERS) for each in processes}
    asked = [] if is_paused else list(filter(None, savers.values()))
    if is_crash:
        with suppress(OSError):
            (folder / SAVERS / FREEZE).touch()
        for pid in (pid for pid, saver in savers.items() if saver is None):
            process_tree_signals.send(pid, signal.SIGSTOP)
    for saver in asked:
        saver.request()
    saved = wait_for(asked, deadline, freeze=is_crash)
    found = []
    for process in processes:
        with suppress(OSError):
            # A container is paused by its cgroup, which no tracer can lift.
            is_frozen = is_paused and not procfs.is_stopped(process.pid)
            result = _save(process, folder, None if is_frozen else number)
            if (hook := savers[process.pid]) is not None:
                program = replace(result.program, language=hook.language, is_instrumented=True)
                result = Saved(program, process.pid in saved)
            found.append(result)
    return found


def _save(process: ProcessStatus, folder: Path, number: int | None) -> Saved:
    """Inspect a process and save its native counters. Raises OSError if it has exited."""
    link = f"/proc/{process.pid}/exe"
    mapped, path = process.mapped_files(), os.readlink(link)
    with open_elf(link) as file:
        program = program_inspection.inspect(path.removesuffix(" (deleted)"), file)
        if file is not None and program.language is Language.GO and program.is_instrumented:
            copy = None
            with suppress(OSError):
                shift = mapped.get(path, file.first_address) - file.first_address
                copy = go_counters.save(process.pid, process.inner_pid, file, shift, folder / GO)
            return Saved(program, copy is not None, copy)
    if program.language is Language.JAVA:
        argv, environment = process.strings("cmdline"), process.strings("environ")
        cwd = os.readlink(f"/proc/{process.pid}/cwd")
        program = replace(program, class_path=program_inspection.class_path(argv, environment, cwd))
    if program.language not in (Language.C, Language.RUST):
        return Saved(program)
    functions: list[int] = []
    for name, address in mapped.items():
        with open_elf(link if name == path else f"/proc/{process.pid}/root{name}") as file:
            if file is not None:
                program = program_inspection.with_object(program, name, file)
                found = program_inspection.save_functions(file)
                functions += (each + address - file.first_address for each in found)
    return Saved(program, number is not None and _call(process, functions, number))


def _call(process: ProcessStatus, functions: Sequence[int], number: int) -> bool:
    is_crash = number == signal.SIGKILL
    # A program that handles the signal saves at its exit, which includes its shutdown code.
    if not functions or not remote_call.IS_SUPPORTED or not (is_crash or process.dies_of(number)):
        return False
    deadline = time.monotonic() + TIMEOUT
    return remote_call.call(process.pid, functions, deadline, only_if_waiting=not is_crash)
