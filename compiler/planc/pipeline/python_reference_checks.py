"""Static check that the `module:function` references in a plan exist, without importing the
modules.
"""

import ast
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.diagnostics import did_you_mean
from planc_host.program_lookup import driver_extras, find_module, import_advice, install_module

_DYNAMIC_MARKERS = ("import *", "__getattr__", "globals()", "sys.modules", "setattr(", "exec(")
"""A module that contains one of these can define names that its source does not show."""


@dataclass(frozen=True, slots=True)
class UnresolvedReference:
    message: str
    help: str


class PythonReferenceChecker:
    """Inspects the modules of one project. Installed packages only have to exist."""

    def __init__(self, root: Path) -> None:
        self._root = root

    def missing(
        self,
        reference: str,
        folders: Sequence[Path],
        methods: Collection[str] = (),
    ) -> UnresolvedReference | None:
        """Return the reason why a reference cannot be loaded, or None.

        `methods` lists the methods that the referenced class must have.
        """
        module, _, name = reference.partition(":")
        if find_module(module, folders) is None:
            known = (file.stem for folder in folders for file in folder.glob("*.py"))
            folder_list = ", ".join(f"`{self._display(folder)}`" for folder in folders)
            help = self._install_hint(module) or did_you_mean(module, known)
            help = help or f"install it, or put it into one of {folder_list}"
            return UnresolvedReference(f"there is no module `{module}`", help)
        file = _source(module, folders)
        if file is None:
            return None
        try:
            text = file.read_text("utf-8")
            tree = ast.parse(text)
        except SyntaxError as error:
            where = f"{self._display(file)}:{error.lineno}"
            return UnresolvedReference(
                f"`{module}` cannot be imported: {error.msg}", f"correct {where}"
            )
        except OSError, ValueError, RecursionError:
            return None
        static = not any(marker in text for marker in _DYNAMIC_MARKERS)
        found = _missing_name(tree, module, name.partition(".")[0], methods) if static else None
        return found or self._missing_import(file, folders, set())

    def _missing_import(
        self, file: Path, folders: Sequence[Path], seen: set[Path]
    ) -> UnresolvedReference | None:
        """Follow the unconditional imports of a module through the project."""
        seen.add(file)
        try:
            text = file.read_text("utf-8")
            tree = ast.parse(text)
        except OSError, ValueError, SyntaxError, RecursionError:
            return None
        if "sys.path" in text or "importorskip" in text:
            return None
        for module, line in _imports(tree):
            top_package = module.partition(".")[0]
            if find_module(top_package, folders) is None:
                message = (
                    f"there is no module `{top_package}`, "
                    f"which {self._display(file)}:{line} imports"
                )
                fix = f"install the package that provides `{top_package}`"
                return UnresolvedReference(message, self._install_hint(top_package) or fix)
            imported_file = _source(module, folders)
            if (
                imported_file
                and imported_file not in seen
                and (found := self._missing_import(imported_file, folders, seen))
            ):
                return found
        return None

    def _install_hint(self, module: str) -> str:
        if advice := import_advice(module, self._root):
            return advice
        return f"`{install_module(module)}`" if module in driver_extras() else ""

    def _display(self, path: Path) -> str:
        return (
            path.relative_to(self._root).as_posix()
            if path.is_relative_to(self._root)
            else str(path)
        )


def _source(module: str, folders: Sequence[Path]) -> Path | None:
    """Return the source file of a project module."""
    path = module.replace(".", "/")
    files = (folder / f"{path}{end}" for folder in folders for end in ("/__init__.py", ".py"))
    return next((file for file in files if file.is_file()), None)


def _imports(tree: ast.Module) -> Iterator[tuple[str, int]]:
    for node in tree.body:
        if isinstance(node, ast.Import):
            yield from ((alias.name, node.lineno) for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            yield node.module, node.lineno


def _bound_names(tree: ast.AST) -> set[str]:
    """Return every name that is bound anywhere in a tree. Overapproximating avoids false errors."""
    found = set()
    for node in ast.walk(tree):
        match node:
            case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
                found.add(node.name)
            case ast.Name(ctx=ast.Store()):
                found.add(node.id)
            case ast.Attribute(ctx=ast.Store()):
                found.add(node.attr)
            case ast.alias():
                found.add((node.asname or node.name).partition(".")[0])
    return found


def _missing_name(
    tree: ast.Module, module: str, name: str, methods: Collection[str]
) -> UnresolvedReference | None:
    names = _bound_names(tree)
    if name and name not in names:
        help = did_you_mean(name, names) or f"define `{name}` in it"
        return UnresolvedReference(f"the module `{module}` has no `{name}`", help)
    for node in tree.body:
        if isinstance(node, ast.ClassDef) and node.name == name:
            inherits = node.bases or node.decorator_list or node.keywords
            if not inherits and (
                lacking := [each for each in methods if each not in _bound_names(node)]
            ):
                help = "each operation that the plan declares is a method of the class"
                return UnresolvedReference(f"the class `{name}` has no method `{lacking[0]}`", help)
    return None
