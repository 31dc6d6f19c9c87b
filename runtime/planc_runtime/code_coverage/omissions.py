"""Explanations of why a node was not measured or lost data, each with its remedy."""

import posixpath
import signal
from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from planc_runtime.code_coverage import jacoco_installation, node_folder
from planc_runtime.code_coverage.node_folder import Loss, NodeFolder, Program
from planc_runtime.code_coverage.readers.go import modules_of
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import Omission, OmissionKind
from planc_vocabulary.source_languages import COMPILED, Language

_BUILD_FLAGS = {
    Language.GO: "build it with `go build -cover`",
    Language.RUST: 'build it with `RUSTFLAGS="-C instrument-coverage"`',
    Language.C: (
        "build it with `gcc --coverage` or `clang -fprofile-instr-generate -fcoverage-mapping`"
    ),
}
_DATA_FOLDERS = {
    Language.GO: (node_folder.GO,),
    Language.JAVASCRIPT: (node_folder.V8,),
    Language.JAVA: (node_folder.JACOCO,),
    Language.RUST: (node_folder.LLVM,),
    Language.C: (node_folder.LLVM, node_folder.GCOV),
}
_INTERRUPTED = (
    "LLVM assumes that calls return, so the rest of each function that was running at a crash or a "
    "stop may count; a program that exits on its stop signal limits this to crashes"
)
SYSTEM_FOLDERS = ("/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/", "/lib/", "/usr/lib/")


def of_node(
    node: NodeFolder, tree: SourceTree, measured: Mapping[str, Language], errors: Sequence[str]
) -> Iterator[Omission]:
    """Yield what is missing, given the files that have data and the errors of the readers."""
    journal, languages = node.journal, set(measured.values())
    lost = {each.program for each in journal.losses}
    # An interpreter that was ended directly after its start had not loaded planc's hook yet.
    hooked = {each.path for each in journal.programs if each.is_instrumented}
    programs = [
        each for each in journal.programs if each.is_instrumented or each.path not in hooked
    ]
    missing = [each for each in programs if each.language not in languages]
    own = [each for each in missing if is_own(each, node, tree)]

    def omission(kind: OmissionKind, text: str, program: Program | None = None) -> Omission:
        language = program.language if program in own and program else None
        return Omission(kind=kind, node=journal.node, text=text, own_language=language)

    for text in errors:
        kind = OmissionKind.LOST if measured and not own else OmissionKind.NOT_MEASURED
        yield omission(kind, text, next(iter(own), None))
    # Shells and other wrappers are of no interest if the node's real program is known.
    named = own if own or measured else [each for each in missing if each.language][-1:]
    if not errors:
        if not (named or measured):
            named = missing[-1:]
        for program in named:
            if program not in lost:
                text = _why_foreign(program, node, tree) or why_not(program, node)
                yield omission(OmissionKind.NOT_MEASURED, text, program)
    for loss in dict.fromkeys(journal.losses):
        if journal.is_bundled and not measured and loss.program not in own:
            continue
        is_whole = loss.program in own and not errors
        kind = OmissionKind.NOT_MEASURED if is_whole else OmissionKind.LOST
        if is_whole or not measured or loss.program not in missing:
            yield omission(kind, _what_was_lost(loss), loss.program)
    yield from of_unsaved(node, tree, explained={each.language for each in lost})
    yield from outdated(node, tree, measured)
    for program in journal.interrupted:
        if program.profiled_objects and program.language in languages:
            yield omission(OmissionKind.APPROXIMATE, _INTERRUPTED)


def of_unsaved(
    node: NodeFolder, tree: SourceTree, explained: Container[Language | None] = ()
) -> Iterator[Omission]:
    """Yield the losses that only a marker tells of, such as that of a worker."""
    for language in node_folder.unsaved_languages(node.path):
        if language in tree.languages and language not in explained:
            yield loss_of_process(node, language)


def loss_of_process(node: NodeFolder, language: Language) -> Omission:
    text = (
        f"a {language} process ended abruptly, without saving the lines that ran "
        f"{_unsaved_part(language)}"
    )
    return Omission(kind=OmissionKind.LOST, node=node.journal.node, text=text)


def _unsaved_part(language: Language | None) -> str:
    return "in its last second" if language is Language.PYTHON else "since it started"


def is_own(program: Program, node: NodeFolder, tree: SourceTree) -> bool:
    """Return whether a program is probably built from the project's source."""
    journal = node.journal
    if program.language not in tree.languages:
        return False
    if program.go_module:
        return program.go_module in modules_of(tree)
    if program.language not in COMPILED:
        if journal.is_bundled:
            return False
        # An interpreter on this host that was measured and ran no file of the project is not ours.
        has_run_nothing = program.is_instrumented and all(
            e.program != program for e in journal.losses
        )
        return journal.is_built if journal.has_image else not has_run_nothing
    if program.is_instrumented:
        return True
    if journal.has_image:
        return journal.is_built and not program.path.startswith(SYSTEM_FOLDERS)
    return tree.name_of(Path(program.path)) is not None


def _why_foreign(program: Program, node: NodeFolder, tree: SourceTree) -> str:
    """Describe a program that it would be useless to instrument. Return "" for any other."""
    name = f"`{posixpath.basename(program.path)}`"
    if program.language is None or is_own(program, node, tree):
        return ""
    if node.journal.is_bundled:
        return f"{name} is the server of a bundled library, and third-party code never counts"
    if program.language in COMPILED or program.language not in tree.languages:
        return f"{name} is not among the project's programs, and third-party code never counts"
    return ""


def why_not(program: Program, node: NodeFolder) -> str:
    name, language = f"`{posixpath.basename(program.path)}`", program.language
    folders = _DATA_FOLDERS.get(language, ()) if language else ()
    if variable := next(filter(None, map(node.journal.redirected.get, folders)), None):
        return f"the service's own {variable} sends the data elsewhere; remove that setting"
    if language is None:
        return f"{name} is in no language that planc measures"
    if program.is_instrumented:
        maps = ", and build with source maps" if language is Language.JAVASCRIPT else ""
        return f"{name} ran no file of the project; run the current source{maps}"
    if language in COMPILED:
        return f"{name} has no coverage counters; {_BUILD_FLAGS[language]}"
    if language is Language.JAVA and jacoco_installation.find_agent() is None:
        return f"the JaCoCo agent is missing; {jacoco_installation.INSTALL}"
    if language is Language.PYTHON:
        return (
            f"{name} did not start coverage.py; install `coverage` in its environment, "
            "keep PYTHONPATH, and do not use -I, -E or -S"
        )
    variable = "JAVA_TOOL_OPTIONS" if language is Language.JAVA else "NODE_OPTIONS"
    return f"{name} wrote no data; let the service's command keep {variable}"


def _what_was_lost(loss: Loss) -> str:
    program = loss.program
    how = f"exited with status {loss.status}"
    with suppress(ValueError):
        how = f"was ended by {signal.Signals(-loss.status).name}"
    part = "after its stop signal" if loss.is_shutdown else _unsaved_part(program.language)
    text = f"`{posixpath.basename(program.path)}` {how} without saving the lines that ran {part}"
    if not loss.was_requested or loss.is_shutdown:
        return text
    obstacle = "stripped" if program.language in COMPILED else "blocked"
    return f"{text}; it must not be paused or {obstacle}, and must exit on its stop signal"


def outdated(
    node: NodeFolder, tree: SourceTree, measured: Mapping[str, Language]
) -> Iterator[Omission]:
    """Compilers do not record the version of the source, so only the times can be compared."""
    if not node.journal.has_image:
        for program in node.journal.programs:
            if program.language in COMPILED and program.is_instrumented:
                with suppress(OSError):
                    built = Path(program.path).stat().st_mtime
                    sources = (path for path in measured if measured[path] is program.language)
                    if newer := [e for e in sources if (tree.root / e).stat().st_mtime > built]:
                        name = posixpath.basename(program.path)
                        text = f"`{name}` is older than {newer[0]}; build it again"
                        kind = OmissionKind.OUTDATED
                        yield Omission(kind=kind, node=node.journal.node, text=text, paths=newer)
