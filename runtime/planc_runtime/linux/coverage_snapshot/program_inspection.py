"""Recognition of a program's language and of its coverage instrumentation."""

import posixpath
import re
from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise

from planc_runtime.code_coverage.node_folder import Program
from planc_runtime.linux.coverage_snapshot import go_counters
from planc_runtime.linux.coverage_snapshot.elf_file import ElfFile, open_elf
from planc_vocabulary.source_languages import Language

_INTERPRETERS = (
    (re.compile(r"(python|pypy)[\d.]*t?"), Language.PYTHON),
    (re.compile(r"node(js)?"), Language.JAVASCRIPT),
    (re.compile(r"java"), Language.JAVA),
)
_OTHER = re.compile(
    r"(ba|da|a|z)?sh|busybox|sleep|env|tail|cat|tee|timeout|(docker-|dumb-)init|tini.*"
    r"|(ruby|perl|php|php-fpm|lua|luajit)[\d.]*|beam.*|dotnet|deno|bun"
)
"""Wrappers, and interpreters of other languages. Building them with coverage would be useless."""
_CLASS_PATH_OPTIONS = ("-cp", "-classpath", "--class-path", "-jar", "-p", "--module-path")
_LLVM_MAPPING = "__llvm_covmap"
_LLVM_SAVE, _GCOV_SAVE = "__llvm_profile_write_file", "__gcov_exit"
_GCOV_MARK = b"GCOV_PREFIX_STRIP"


def inspect(path: str, file: ElfFile | None) -> Program:
    """Describe an executable, given its path as the node sees it."""
    name = posixpath.basename(path)
    for pattern, language in _INTERPRETERS:
        if pattern.fullmatch(name):
            return Program(path, language)
    if file is None or _OTHER.fullmatch(name):
        return Program(path)
    if ".go.buildinfo" in file.sections:
        return Program(
            path,
            Language.GO,
            go_counters.is_instrumented(file),
            go_counters.module_of(file),
            go_package=go_counters.package_of(file),
        )
    is_rust = b"rustc" in file.content(".comment") or b"/rustc/" in file.content(".rodata")
    return with_object(Program(path, Language.RUST if is_rust else Language.C), path, file)


def inspect_file(path: str) -> Program:
    """Describe an executable of this host."""
    with open_elf(path) as file:
        return inspect(path, file)


def with_object(program: Program, path: str, file: ElfFile) -> Program:
    """Add the instrumentation of a native executable or of one of its libraries."""
    if _LLVM_MAPPING in file.sections and path not in program.profiled_objects:
        objects = (*program.profiled_objects, path)
        return replace(program, is_instrumented=True, profiled_objects=objects)
    is_instrumented = program.is_instrumented or _GCOV_MARK in file.content(".rodata")
    return replace(program, is_instrumented=is_instrumented)


def save_functions(file: ElfFile) -> list[int]:
    """Return the addresses of the functions that write a native file's counters."""
    return list(filter(None, map(file.address_of, (_LLVM_SAVE, _GCOV_SAVE))))


def class_path(argv: Sequence[str], environment: Sequence[str], folder: str) -> tuple[str, ...]:
    """Return the absolute class path of a JVM. A folder stands for its jars too."""
    given = [value for option, value in pairwise(argv) if option in _CLASS_PATH_OPTIONS]
    inherited = [e.removeprefix("CLASSPATH=") for e in environment if e.startswith("CLASSPATH=")]
    entries = (entry for value in given or inherited for entry in value.split(":") if entry)
    return tuple(posixpath.normpath(posixpath.join(folder, e.removesuffix("*"))) for e in entries)
