"""Static discovery of the plans' own Python code: their clients, checks, models and inputs.

The plans are searched as text, because the runtime has no parser and must also see the plans that
did not run.
"""

import ast
import posixpath
import re
import warnings
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.code_coverage.source_tree import SourceTree

_REFERENCE = re.compile(
    rb'(?P<setting>(?:^|[{;])[ \t]*)?\bpython[ \t]+"(?P<module>[\w.]+):[\w.]+"(?P<call>[ \t]*\()?',
    re.MULTILINE,
)
"""Only a service has `python` as a setting of its own, without arguments."""


@dataclass(frozen=True)
class PlanHelpers:
    """The helpers' files that no Python service imports."""

    named: set[str]
    """The modules that a plan names."""
    imported: set[str]
    """The modules that those import, which may well be part of the system."""


def find_helpers(tree: SourceTree, plans: Iterable[str]) -> PlanHelpers:
    references: dict[bool, set[tuple[str, str]]] = {True: set(), False: set()}
    for plan in plans:
        for found in _REFERENCE.finditer(tree.data(plan)):
            is_service = found["setting"] is not None and found["call"] is None
            references[is_service].add((found["module"].decode(), posixpath.dirname(plan)))
    finder = _ModuleFinder(tree)
    of_services = finder.closure(references[True])
    named = {path for each in references[False] for path in finder.files(*each)[-1:]}
    return PlanHelpers(named - of_services, finder.closure(references[False]) - of_services)


class _ModuleFinder:
    def __init__(self, tree: SourceTree) -> None:
        self._tree = tree
        self._paths = set(tree.paths)
        self._imports: dict[str, Sequence[str]] = {}

    def files(self, module: str, folder: str) -> list[str]:
        """Return the files of a module's packages and of the module, as a plan would find them."""
        parts = module.split(".")
        for base in (
            folder,
            posixpath.join(folder, "systems"),
            posixpath.dirname(folder),
            "",
            "src",
        ):
            stems = [posixpath.join(base, *parts[: end + 1]) for end in range(len(parts))]
            names = (stem + suffix for stem in stems for suffix in ("/__init__.py", ".py"))
            if found := [name for name in names if name in self._paths]:
                return found
        return []

    def closure(self, references: Iterable[tuple[str, str]]) -> set[str]:
        seen: set[tuple[str, str]] = set()
        pending = [
            (path, folder) for name, folder in references for path in self.files(name, folder)
        ]
        while pending:
            if (entry := pending.pop()) not in seen:
                seen.add(entry)
                path, folder = entry
                if path not in self._imports:
                    self._imports[path] = list(_imported(self._tree.data(path), path))
                found = (each for name in self._imports[path] for each in self.files(name, folder))
                pending += ((each, folder) for each in found)
        return {path for path, _ in seen}


def _imported(source: bytes, path: str) -> Iterator[str]:
    """Yield the modules that a file may import. Relative ones are named from the project's root."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            nodes = ast.walk(ast.parse(source))
    except SyntaxError, ValueError, RecursionError:
        return
    for node in nodes:
        if isinstance(node, ast.Import):
            yield from (each.name for each in node.names)
        elif isinstance(node, ast.ImportFrom):
            package = path.split("/")[: -node.level] if node.level else []
            for each in node.names:
                yield ".".join(filter(None, (*package, node.module, each.name)))
