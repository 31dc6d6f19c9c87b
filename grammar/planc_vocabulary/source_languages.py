"""The programming languages whose code coverage planc measures, and their source files."""

import posixpath
from enum import StrEnum


class Language(StrEnum):
    PYTHON = "Python"
    GO = "Go"
    JAVASCRIPT = "JavaScript"
    """Includes TypeScript."""
    JAVA = "Java"
    """Includes Kotlin."""
    RUST = "Rust"
    C = "C"
    """Includes C++."""


COMPILED = frozenset({Language.GO, Language.RUST, Language.C})
"""The languages whose programs are built with counters, and list the files that they contain."""
_SUFFIXES = {
    Language.PYTHON: ".py",
    Language.GO: ".go",
    Language.JAVASCRIPT: ".js .mjs .cjs .jsx .ts .mts .cts .tsx",
    Language.JAVA: ".java .kt",
    Language.RUST: ".rs",
    Language.C: ".c .cc .cpp .cxx .c++ .h .hh .hpp .hxx",
}
_BY_SUFFIX = {suffix: each for each, suffixes in _SUFFIXES.items() for suffix in suffixes.split()}


def language_of(path: str) -> Language | None:
    return _BY_SUFFIX.get(posixpath.splitext(path)[1])
