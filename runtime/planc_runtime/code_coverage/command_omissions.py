"""Explanations of why the project's code was not measured in a command, such as an `exec` step.

Commands that cannot run any of that code, such as `curl`, are not mentioned.
"""

import os
from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path

from planc_host.system_calls.paths import bytes_or_empty
from planc_runtime.code_coverage.command_journal import CommandEntry
from planc_runtime.code_coverage.node_folder import GO, STARTS, NodeFolder, Program
from planc_runtime.code_coverage.omissions import (
    SYSTEM_FOLDERS,
    is_own,
    loss_of_process,
    of_unsaved,
    why_not,
)
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.interfaces.node_commands import Unmeasured
from planc_runtime.results.scenario_coverage import Omission, OmissionKind
from planc_vocabulary.source_languages import COMPILED, Language, language_of
lazy from planc_runtime.linux.coverage_snapshot import program_inspection

_KINDS = {
    Unmeasured.SETUP: "`setup` commands",
    Unmeasured.PROBE: "the commands of probes",
    Unmeasured.LOAD: "an exec client in a load, but only in a `call`",
    Unmeasured.CLIENT_PROGRAM: "the long-lived program of an exec client",
    Unmeasured.TESTS: "the processes of a test command, but only the nodes that it calls",
    Unmeasured.CONTAINER: "commands in a container",
}
_NO_DATA = {
    Language.PYTHON: "it must keep PYTHONPATH, and not use -I, -E or -S",
    Language.JAVASCRIPT: "it must keep NODE_V8_COVERAGE, and exit by itself",
}


def programs_of(command: CommandEntry) -> list[Program]:
    """Describe a command's program, and those that its arguments name."""
    paths = dict.fromkeys((command.program, *command.named))
    return [program_inspection.inspect_file(each) for each in paths if os.access(each, os.X_OK)]


def of_command(
    command: CommandEntry,
    data: NodeFolder,
    tree: SourceTree,
    measured: Collection[str],
    languages: Collection[Language | None],
) -> Iterator[Omission]:
    """Yield what is missing, given the files that have data and the languages of the nodes."""
    programs = programs_of(command)

    def omission(text: str, language: Language | None = None) -> Omission:
        # A gate waits for a command's missing data only in a language that it counts anyway.
        own = language if language in languages else None
        return Omission(kind=OmissionKind.NOT_MEASURED, node="exec", text=text, own_language=own)

    if command.unmeasured is not None:
        is_unknown = command.unmeasured is Unmeasured.TESTS or not command.program
        if is_unknown or any(_may_run_project(each, data, tree) for each in programs):
            text = f"planc does not measure {_KINDS[command.unmeasured]}"
            yield Omission(kind=OmissionKind.NOT_MEASURED, node=f"`{command.name}`", text=text)
        return
    for program in (each for each in programs if is_own(each, data, tree)):
        if program.language in COMPILED and not program.is_instrumented:
            yield omission(why_not(program, data), program.language)
        elif program.language is Language.JAVA:
            yield omission("planc does not measure the JVM of a command")
    if command.name == "go" and Language.GO in tree.languages and not measured:
        yield omission("`go` ran no program with coverage counters; use `go run -cover`")
    if (script := _script_of(command, programs, tree)) and script not in measured:
        remedy = _NO_DATA[language_of(script) or Language.PYTHON]
        yield omission(f"`{command.name}` left no data of {script}; {remedy}")


def losses(command: CommandEntry, data: NodeFolder, tree: SourceTree) -> Iterator[Omission]:
    """Yield the losses of all commands of one program."""
    # Each run of a Go program writes one file, unless it ends by a panic, a signal or `exec`.
    is_go = any(
        each.path == command.program and each.language is Language.GO and each.is_instrumented
        for each in data.journal.programs
    )
    starts = len(bytes_or_empty(data.path / STARTS))
    if has_lost := is_go and len(data.data_files(f"{GO}/covcounters.*")) < starts:
        yield loss_of_process(data, Language.GO)
    yield from of_unsaved(data, tree, explained=[Language.GO] if has_lost else [])


def _may_run_project(program: Program, data: NodeFolder, tree: SourceTree) -> bool:
    if program.language is not None:
        return is_own(program, data, tree)
    # The scripts of the system start its own tools, unless they are a language's, as `npm` is.
    is_tool = program.path.startswith(SYSTEM_FOLDERS) and not language_of(program.path)
    with suppress(OSError), open(program.path, "rb") as file:
        return not is_tool and file.read(2) == b"#!"
    return False


def _script_of(command: CommandEntry, programs: list[Program], tree: SourceTree) -> str | None:
    """Return the file of the project that a command gives to an interpreter, or that it is."""
    interpreted = {language_of(command.program), *(each.language for each in programs)}
    for path in (command.program, *command.named):
        if language_of(path) in interpreted.intersection(_NO_DATA):
            name = tree.name_of(Path(path))
            # The data of a compiled script has the names of its sources.
            return name if name and b"sourceMappingURL=" not in tree.data(name) else None
    return None
