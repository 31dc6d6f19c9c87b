"""Recognition of a project's own tests by their content, in any folder.

A test uses a test framework. The other files of a folder that consists of tests support them.
"""

import posixpath
import re
from collections import Counter
from collections.abc import Collection, Iterator

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_vocabulary.source_languages import Language

_TEST = {
    # pytest needs no import. A function whose name begins with `test` is what it collects.
    Language.PYTHON: re.compile(
        rb"^(?:import|from)[ \t]+(?:pytest|unittest(?!\.mock| import mock)|behave)\b"
        rb"|^class \w+\([\w.]*TestCase\)"
        rb"|^(?:async )?def test\w*\(.*\n(?:[ \t].*\n|\r?\n)*?[ \t]+assert\b",
        re.MULTILINE,
    ),
    # Jest and Mocha provide their functions without an import.
    Language.JAVASCRIPT: re.compile(
        rb"""(?:from|require\()\s*["'](?:node:test|vitest|mocha|ava|@jest/globals|@playwright/test)["']"""
        rb"""|^(?:describe|test|it)\(["'`]""",
        re.MULTILINE,
    ),
    Language.JAVA: re.compile(
        rb"^import (?:static )?(?:org\.junit|org\.testng|kotlin\.test)\b", re.MULTILINE
    ),
    Language.GO: re.compile(rb"^func \w+\(\w+ \*?testing\.[TBM]B?\b", re.MULTILINE),
    Language.C: re.compile(
        rb"""^#\s*include\s*[<"](?:gtest/|catch2/|doctest|cmocka\.h|criterion/)""", re.MULTILINE
    ),
}
"""Rust is missing, because its unit tests are in the files that they test."""


def find_tests(
    tree: SourceTree, language: Language, paths: Collection[str], loaded: Collection[str]
) -> set[str]:
    """Return the tests among some files, with their helpers. Nodes have run the `loaded` files."""
    if (pattern := _TEST.get(language)) is None:
        return set()
    contents = {path: tree.data(path) for path in paths if path not in loaded}
    tests = {path for path, data in contents.items() if pattern.search(data)}
    others = {path for path, data in contents.items() if data.strip()} - tests
    tests_in, others_in = (Counter(map(posixpath.dirname, each)) for each in (tests, others))
    of_system = {folder for path in loaded for folder in _folders_above(path)} | {""}
    # A folder with as many tests as other files may be a program with a test for each file.
    suites = {e for e in tests_in.keys() - of_system if tests_in[e] > others_in[e]}
    return tests | {path for path in others if posixpath.dirname(path) in suites}


def _folders_above(path: str) -> Iterator[str]:
    while path := posixpath.dirname(path):
        yield path
