"""Import graph of a project's Python code. It over-approximates what a module can execute.

The module search path is only known at run time, from `pythonpath`, PYTHONPATH and the installed
packages. A name that is not found nearby therefore matches every module of that name in any folder.
"""

import ast
import posixpath
import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc.execution.impact.work_tree import WorkTree
from planc.tools.diff.files.referenced_code_discovery import (
    SUFFIX,
    imports_as_written,
    parse_python,
    paths_of,
    programs_in_command,
)

_DOTTED = re.compile(r"\w+(\.\w+)+")
_WORD = re.compile(r"[\w.*-]+")
_IMPORT_BY_NAME = frozenset({"import_module", "__import__", "run_module"})
"""Functions that import the module whose name they receive."""
_DYNAMIC_LOADERS = frozenset({
    "spec_from_file_location", "SourceFileLoader", "module_from_spec", "run_path", "resolve_name",
    "iter_modules", "walk_packages", "entry_points", "import_string", "exec", "eval",
    "django", "celery", "alembic", "pluggy", "stevedore", "hydra",
})  # fmt: skip
"""Functions and packages that load modules without an `import` statement."""
_DIRECTORY_LISTERS = frozenset({"listdir", "scandir", "iterdir", "glob", "rglob", "walk"})
_PROCESS_STARTERS = re.compile(
    r"subprocess|create_subprocess_\w+|subprocess_(exec|shell)|system|popen|exec[lv]p?e?"
    r"|posix_spawnp?|fork|multiprocessing|ProcessPoolExecutor|ctypes|cffi"
)
"""Functions and packages that start programs or call native code."""


@dataclass(frozen=True)
class ImportClosure:
    """A set of Python files with everything that they import."""

    files: frozenset[str] = frozenset()
    words: frozenset[str] = frozenset()
    """The words of its string literals, which include the names of the files that it reads."""
    loads: str = ""
    """A file that loads modules whose names are only known at run time, or ""."""
    starts: str = ""
    """A file that starts programs, or ""."""
    lists: bool = False
    """Whether it lists folders, and can thus read files that it does not name."""


@dataclass(frozen=True)
class _Module:
    imports: tuple[tuple[str, Sequence[str]], ...]
    words: frozenset[str]
    loads: bool
    starts: bool
    lists: bool


def words_of(texts: Iterable[str]) -> frozenset[str]:
    return frozenset(word for text in texts for word in _WORD.findall(text))


class ImportGraph:
    """The Python files among `paths`. A deleted file is still found through its importers."""

    def __init__(self, tree: WorkTree, paths: Iterable[str]) -> None:
        self._tree = tree
        self._paths = {path for path in paths if path.endswith(SUFFIX)}
        self._read: dict[str, _Module] = {}
        self._imports: dict[tuple[str, tuple[str, ...]], set[str]] = {}
        self._codes: dict[tuple[frozenset[str], tuple[str, ...]], ImportClosure] = {}
        self._folders: dict[str, set[str]] = {}
        """For each name, the folders that contain a module or package of that name."""
        for path in self._paths:
            parts = path.removesuffix(SUFFIX).split("/")
            for depth, part in enumerate(parts):
                self._folders.setdefault(part, set()).add("/".join(parts[:depth]))

    def find(self, name: str, near: Sequence[str]) -> frozenset[str]:
        """Return the files of a module or script, with those of its parent packages."""
        if name.endswith(SUFFIX):
            tail = "/" + re.sub(r"^[./]*/", "", name)
            found = self._in(name, near)
            return found or frozenset(path for path in self._paths if f"/{path}".endswith(tail))
        top = name.partition(".")[0]
        found = self._in(name, near)
        searched = [each for each in near if not self._is_package(each)]
        if top in sys.stdlib_module_names or self._in(top, searched):
            return found
        others = [each for each in self._folders.get(top, ()) if not self._is_package(each)]
        return found | self._in(name, others)

    def code(self, files: Iterable[str], near: Sequence[str]) -> ImportClosure:
        """Return the import closure of some files. `near` are the folders that the runtime searches
        first.
        """
        key = (frozenset(files), tuple(near))
        if key not in self._codes:
            found: dict[str, _Module] = {}
            pending = list(key[0])
            while pending:
                if (path := pending.pop()) not in found:
                    found[path] = self._module(path)
                    if (path, key[1]) not in self._imports:
                        self._imports[path, key[1]] = set(self._imported(path, near))
                    pending += self._imports[path, key[1]]
            self._codes[key] = ImportClosure(
                frozenset(found),
                frozenset().union(*(each.words for each in found.values())),
                min((path for path, each in found.items() if each.loads), default=""),
                min((path for path, each in found.items() if each.starts), default=""),
                any(each.lists for each in found.values()),
            )
        return self._codes[key]

    def _imported(self, path: str, near: Sequence[str]) -> Iterator[str]:
        yield self._tree.name(self._tree.root / path)  # The target, if the file is a link.
        for name, folders in self._module(path).imports:
            if name.startswith("."):
                yield from self._in(name[1:] or "__init__", folders)
            else:
                yield from self.find(name, [*folders, *near])

    def _in(self, name: str, folders: Iterable[str]) -> frozenset[str]:
        return frozenset(path for folder in folders for path in paths_of(name, folder)
                         if path in self._paths)  # fmt: skip

    def _is_package(self, folder: str) -> bool:
        return posixpath.join(folder, "__init__.py") in self._paths

    def _module(self, path: str) -> _Module:
        if path not in self._read:
            self._read[path] = _module(self._tree.data(path) or b"", path)
        return self._read[path]


def _module(data: bytes, path: str) -> _Module:
    here = [posixpath.dirname(path)]
    found = list(imports_as_written(data, path))
    tree = parse_python(data)
    nodes = list(ast.walk(tree)) if tree else []
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    texts = [node.value for node in nodes if isinstance(node, ast.Constant)
             and isinstance(node.value, str) and node not in docstrings]  # fmt: skip
    used = {*name.split(".") for name, _ in found} - _IMPORT_BY_NAME
    used |= {each.name for node in nodes if isinstance(node, ast.ImportFrom)
             for each in node.names if each.asname}  # fmt: skip
    for node in nodes:
        match node:
            case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name), args=arguments):
                match arguments:
                    case [ast.Constant(value=str(text)), *_] if (
                        name in _IMPORT_BY_NAME and text.partition(".")[0]
                    ):
                        found += [(text, here), (f"{text}.__main__", here)]
                    case _:
                        used.add(name)
    for text in texts:
        found += [(name, here) for name in programs_in_command(text)]
        found += [(text, here)] if _DOTTED.fullmatch(text) else []
    if "__all__" in (node.id for node in nodes if isinstance(node, ast.Name)):
        # `from package import *` imports the modules that `__all__` lists.
        found += [(f".{text}", here) for text in texts if text.isidentifier()]
    return _Module(
        tuple(found),
        words_of(texts),
        loads=bool(used & (_DYNAMIC_LOADERS | _IMPORT_BY_NAME)),
        starts=any(map(_PROCESS_STARTERS.fullmatch, used)),
        lists=bool(used & _DIRECTORY_LISTERS),
    )
