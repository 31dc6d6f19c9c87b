"""Fixtures that compile the committed tree-sitter parser."""

import ctypes
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from planc_grammar.editors.generated_files import TREE_SITTER

INSTALL = "pip install -e '.[test]', and a C compiler (apt-get install gcc libc6-dev)"
Parse = Callable[[str], Any]


@pytest.fixture(scope="session")
def language(tmp_path_factory: pytest.TempPathFactory) -> Any:
    """The language, loaded by the tree-sitter library."""
    compiler = shutil.which("cc")
    try:
        # The package is optional.
        import tree_sitter  # noqa: PLC0415
    except ImportError:
        tree_sitter = None
    if compiler is None or tree_sitter is None:
        if os.environ.get("PLANC_REQUIRE_SYSTEMS"):
            pytest.fail(f"tree-sitter or a C compiler is missing: {INSTALL}")
        pytest.skip(f"needs {INSTALL}")
    library = tmp_path_factory.mktemp("tree-sitter") / "plan.so"
    sources = [str(TREE_SITTER / "src" / name) for name in ("parser.c", "scanner.c")]
    flags = ["-shared", "-fPIC", "-Wall", "-Werror", "-I", str(TREE_SITTER / "src")]
    subprocess.run([compiler, *flags, *sources, "-o", str(library)], check=True)
    return tree_sitter.Language(_capsule(ctypes.CDLL(str(library)).tree_sitter_plan))


def _capsule(function: Any) -> Any:
    """Wrap the pointer to the language in a capsule, as grammar packages do."""
    function.restype = ctypes.c_void_p
    make = ctypes.pythonapi.PyCapsule_New
    make.restype = ctypes.py_object
    make.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_void_p]
    return make(function(), b"tree_sitter.Language", None)


@pytest.fixture(scope="session")
def parse(language: Any) -> Parse:
    # The package is optional.
    import tree_sitter  # noqa: PLC0415

    parser = tree_sitter.Parser(language)
    return lambda text: parser.parse(text.encode()).root_node


def wrong(node: Any) -> Iterator[str]:
    """Yield the error and missing nodes of a tree."""
    if node.is_error or node.is_missing:
        yield f"{node.start_point.row + 1}: {node.type} {node.text[:60]!r}"
    elif node.has_error:
        for child in node.children:
            yield from wrong(child)
