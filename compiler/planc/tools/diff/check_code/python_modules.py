"""The top level of Python modules: what each statement defines, and which ones have effects."""

import ast
import posixpath
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import cache, cached_property
from typing import NamedTuple

from planc.tools.diff.files.file_trees import Tree, ancestors, joined
from planc.tools.diff.files.referenced_code_discovery import parse_python

Function = ast.FunctionDef | ast.AsyncFunctionDef
Definition = Function | ast.ClassDef
Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp

CACHED_STATEMENTS = 20_000
"""The checks and the tests of a project share most of what they reach."""
_WRAPPERS = frozenset({"abc", "contextlib", "dataclasses", "enum", "functools", "pytest", "typing"})
"""The packages whose decorators affect only the users of what they decorate."""


class Import(NamedTuple):
    level: int
    """The number of leading dots."""
    parts: tuple[str, ...]


class Module:
    def __init__(self, path: str, data: bytes) -> None:
        self.path = path
        tree = parse_python(data)
        self.is_parsed = tree is not None
        self.body = [e for e in tree.body if not is_inert(e)] if tree else []
        self.bindings: dict[str, list[ast.stmt | Import]] = {}
        """What defines each name. The name of `from x import *` is the star."""
        for statement in self.body:
            if not is_main(statement):
                for name, imported in bound_names([statement]):
                    self.bindings.setdefault(name, []).append(imported or statement)

    @cached_property
    def effects(self) -> list[ast.stmt]:
        return [each for each in self.body if self._has_effect(each) and not is_main(each)]

    @cached_property
    def constants(self) -> dict[ast.stmt, str]:
        """The assignments of literals to names that nothing in the module binds again."""
        bound = Counter(name for name, _ in bound_names(self.body))
        for node in (each for statement in self.body for each in ast.walk(statement)):
            match node:
                case ast.Global():
                    bound.update(node.names)
                case ast.ClassDef():
                    bound.update(name for name, _ in bound_names(node.body))
                case ast.ExceptHandler(name=str(name)) | ast.MatchAs(name=str(name)):
                    bound[name] += 1
        found: dict[ast.stmt, str] = {}
        for statement in self.body:
            match statement:
                case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(ast.Name(id=name)):
                    if bound[name] == 1 and (literal := literal_text(statement.value)):
                        found[statement] = literal
        return found

    def _has_effect(self, statement: ast.stmt) -> bool:
        """Return whether a statement of the top level may do more than define names."""
        match statement:
            case ast.Import() | ast.ImportFrom():
                return False
            case ast.Assign(targets=[ast.Name()]) | ast.AnnAssign(target=ast.Name()):
                calls = (each for each in ast.walk(statement) if isinstance(each, ast.Call))
                origins = (e for call in calls for e in self.bindings.get(_root(call), ()))
                return not all(map(_is_standard, origins))
        return not isinstance(statement, Definition) or self.is_registered(statement)

    def is_registered(self, definition: Definition) -> bool:
        """Return whether a decorator may hand a definition to other code."""
        origins = (e for d in definition.decorator_list for e in self.bindings.get(_root(d), ()))
        return not all(isinstance(e, Import) and e.parts[0] in _WRAPPERS for e in origins)


class Modules:
    """The modules of one revision."""

    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        self._parsed: dict[str, Module] = {}
        self.find = cache(self._find)

    def at(self, path: str) -> Module:
        if path not in self._parsed:
            self._parsed[path] = Module(path, self.tree.read(path))
        return self._parsed[path]

    def _find(
        self, name: Import, importer: str, folders: tuple[str, ...]
    ) -> tuple[list[Module], tuple[str, ...]]:
        """Return the packages and the module with which a name begins, and the rest of the name."""
        above = list(ancestors(importer))
        if name.level:
            searched = above[name.level - 1 : name.level]
        else:
            searched = [*(e for e in above if not self._is_package(e)), *folders]
            if not _is_standard(name) and name.parts[0] != "planc_runtime":
                searched += [*above, *self._other_folders(name.parts)]
        for folder in searched:
            found, rest = [], name.parts
            for end in range(0 if name.level else 1, len(name.parts) + 1):
                stem = joined(folder, "/".join(name.parts[:end]))
                for path in (joined(stem, "__init__.py"), f"{stem}.py"):
                    if path in self.tree.paths:
                        found.append(self.at(path))
                        rest = name.parts[end:]
                        break
            if found:
                return found, rest
        return [], name.parts

    def _other_folders(self, parts: tuple[str, ...]) -> Iterator[str]:
        """Yield the folders that `sys.path` or an editable install may add."""
        for stem in dict.fromkeys((parts[0], "/".join(parts[:2]))):
            for tail in (f"{stem}/__init__.py", f"{stem}.py"):
                for path in self.tree.ending_with(tail):
                    if not self._is_package(folder := path.removesuffix(tail).rstrip("/")):
                        yield folder

    def _is_package(self, folder: str) -> bool:
        return posixpath.join(folder, "__init__.py") in self.tree.paths


def bound_names(nodes: Iterable[ast.AST]) -> Iterator[tuple[str, Import | None]]:
    """Yield the names that some nodes bind in their own scope, each with its import."""
    for node in nodes:
        if isinstance(node, Definition):
            yield node.name, None
        elif isinstance(node, ast.Import | ast.ImportFrom):
            for alias, imported in zip(node.names, imports_of(node), strict=True):
                if isinstance(node, ast.Import) and not alias.asname:
                    yield imported.parts[0], Import(0, imported.parts[:1])
                else:
                    yield alias.asname or alias.name, imported
        elif isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
            yield node.id, None
        elif not isinstance(node, ast.Lambda | Comprehension):
            yield from bound_names(ast.iter_child_nodes(node))


def imports_of(node: ast.AST) -> list[Import]:
    if isinstance(node, ast.Import):
        return [Import(0, tuple(each.name.split("."))) for each in node.names]
    if isinstance(node, ast.ImportFrom):
        package = node.module.split(".") if node.module else []
        return [Import(node.level, (*package, each.name)) for each in node.names]
    return []


def literal_text(node: object) -> str:
    """Return the text of a literal that cannot be modified, or "" for anything else."""
    match node:
        case ast.Constant():
            return ascii(node.value)
        case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=value)):
            return f"-{value!a}"
        case ast.Tuple() if all(items := [literal_text(each) for each in node.elts]):
            return f"({', '.join(items)})"
    return ""


def is_inert(node: ast.AST) -> bool:
    """Return whether a statement does nothing when it runs, like a docstring."""
    match node:
        case ast.Pass() | ast.Expr(value=ast.Constant()) | ast.TypeAlias():
            return True
        case ast.If(test=ast.Name(id=name) | ast.Attribute(attr=name), orelse=[]):
            return name == "TYPE_CHECKING"
    return False


def is_main(statement: ast.stmt) -> bool:
    if not isinstance(statement, ast.If) or statement.orelse:
        return False
    return ast.unparse(statement.test) == "__name__ == '__main__'"


def _root(node: ast.expr) -> str:
    """Return the name with which an expression such as `app.route("/")` begins."""
    while isinstance(node, ast.Call | ast.Attribute | ast.Subscript):
        node = node.func if isinstance(node, ast.Call) else node.value
    return node.id if isinstance(node, ast.Name) else ""


def _is_standard(origin: ast.stmt | Import) -> bool:
    if not isinstance(origin, Import) or origin.level:
        return False
    return origin.parts[0] in sys.stdlib_module_names
