"""Search for the parameters that a plan's Python code reads, without importing it."""

import ast
from collections.abc import Iterable, Iterator
from pathlib import Path

from planc.analysis.loading.python_module_checks import pythonpath
from planc_host import bundled_libraries
lazy from planc.analysis.loading.project_loader import SourceTree

_NAMES = ("params", "_params")


def parameters_read(root: Path, file: SourceTree, references: Iterable[str]) -> set[str] | None:
    """Return the keys that some modules, and the project's modules that they import, read.

    The result is None if they may read any: one uses `params` as a whole, or cannot be examined.
    """
    own = (each.path for each in file.reach() if not bundled_libraries.is_bundled(each.path))
    folders = [*dict.fromkeys((root / each).parent for each in own), root, *pythonpath(root)]
    bundled = Path(bundled_libraries.directory())

    def sources(module: str) -> list[Path]:
        path = module.replace(".", "/")
        places = [bundled.parent] if module.partition(".")[0] == bundled.name else folders
        tried = [folder / f"{path}{end}" for folder in places for end in (".py", "/__init__.py")]
        # The compiler's cache must notice a change of these files.
        inside = (each for each in tried if each.is_relative_to(root) and places is folders)
        file.tried.update(each.relative_to(root).as_posix() for each in inside)
        return [each for each in tried if each.is_file()]

    modules = list({each.partition(":")[0] for each in references})
    if not all([sources(each) for each in modules]):  # noqa: C419
        return None
    found: set[str] = set()
    for module in modules:
        for source in sources(module):
            try:
                tree = ast.parse(source.read_bytes())
            except OSError, ValueError, SyntaxError, RecursionError:
                return None
            if (keys := _keys(tree)) is None:
                return None
            found |= keys
            package = module if source.name == "__init__.py" else module.rpartition(".")[0]
            modules += sorted(set(_imports(tree, package)).difference(modules))
    return found


def _imports(tree: ast.Module, package: str) -> Iterator[str]:
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from (each.name for each in node.names)
        elif isinstance(node, ast.ImportFrom):
            parts = package.split(".")
            base = parts[: len(parts) + 1 - node.level] if node.level else []
            module = ".".join(filter(None, [*base, node.module]))
            yield from filter(None, [module])
            yield from (f"{module}.{each.name}".lstrip(".") for each in node.names)


def _keys(tree: ast.Module) -> set[str] | None:
    """Return the constant keys with which a module reads `params`, or None for any other use."""
    nodes = list(ast.walk(tree))
    uses = {id(e) for e in nodes if _is_params(e) and isinstance(getattr(e, "ctx", None), ast.Load)}
    if not any(isinstance(each, ast.Attribute) and each.attr == "params" for each in nodes):
        return set()
    found = set()
    for node in nodes:
        match node:
            case (
                ast.Subscript(value=owner, slice=ast.Constant(value=str() as key))
                | ast.Call(
                    func=ast.Attribute(value=owner, attr="get"),
                    args=[ast.Constant(value=str() as key), *_],
                )
            ) if id(owner) in uses:
                found.add(key)
                uses.remove(id(owner))
            case ast.Assign(targets=[ast.Tuple(elts=targets)], value=ast.Tuple(elts=values)):
                uses -= {id(v) for t, v in zip(targets, values, strict=False) if _is_params(t)}
            case ast.Assign(targets=[target], value=value) if _is_params(target):
                uses.discard(id(value))
    return None if uses else found


def _is_params(node: ast.AST) -> bool:
    """Return whether a node is the attribute, or a variable that by convention holds it."""
    if isinstance(node, ast.Attribute):
        return node.attr in _NAMES
    return isinstance(node, ast.Name) and node.id in _NAMES
