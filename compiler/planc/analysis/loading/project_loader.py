"""Loader that parses the plan files of a project and follows their `use` imports."""

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.loading.file_path_resolver import PathError, ResolvedPath, resolve_library
from planc.analysis.loading.used_stack import ReadData
from planc.cache import Inputs
from planc.diagnostics import Diagnostic
from planc.syntax import nodes as n
from planc_vocabulary.limits import USE_CHAIN
lazy from planc.analysis.compose.stack_loader import load_used_stack

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc.analysis.compose.stack_loader import LoadedStack

Read = Callable[[str], tuple[n.File, list[Diagnostic]]]
"""A function that parses the file at a path relative to the project root."""


@dataclass(frozen=True, slots=True)
class ResolvedUse:
    """A resolved `use` declaration."""

    node: n.Use
    file: SourceTree


@dataclass(eq=False)
class SourceTree:
    """A parsed file and the libraries that it uses."""

    path: str
    tree: n.File
    diagnostics: list[Diagnostic]
    uses: list[ResolvedUse] = field(default_factory=list)
    stacks: list[LoadedStack] = field(default_factory=list)
    incomplete: bool = False
    """Whether a `use` could not be resolved, so that names may be missing."""
    tried: set[str] = field(default_factory=set)
    """The paths that affect resolution: missing files that would be used if they existed, and
    symbolic links to used files.
    """
    chain: int = 0
    """The most `use` lines that lead from this file to a library."""

    def reach(self) -> list[SourceTree]:
        """Return this file and its transitive dependencies, in order of first use."""
        found: dict[str, SourceTree] = {}
        pending: list[SourceTree] = [self]
        while pending:
            current = pending.pop()
            if current.path not in found:
                found[current.path] = current
                pending.extend(used.file for used in reversed(current.uses))
        return list(found.values())

    def compose_files(self) -> set[str]:
        """Return the Compose files that this file and its libraries read."""
        return {*used.sources for file in self.reach() for used in file.stacks}

    def is_affected_by(self, diagnostic: Diagnostic) -> bool:
        """Return whether a diagnostic is about this file, one of its libraries or their stacks.

        Another plan can use the same Compose file with other options, and get other diagnostics.
        """
        return any(
            diagnostic.span.path == file.path
            or any(diagnostic in used.diagnostics for used in file.stacks)
            for file in self.reach()
        )


class Project:
    """Loads plans and their libraries. Each file is parsed once, however many plans use it."""

    def __init__(
        self, root: Path, read: Read, data: ReadData | None = None, unsaved: Collection[str] = ()
    ) -> None:
        self.root, self._unsaved = root, unsaved
        self.read = read
        self.data = data or Inputs(str(root)).data
        self.problems = DiagnosticSink()
        self.files: dict[str, SourceTree] = {}
        self._open: list[str] = []

    def load(self, path: str) -> SourceTree:
        """Return the file at `path` (relative to the root) with its uses resolved."""
        if path in self.files:
            return self.files[path]
        tree, diagnostics = self.read(path)
        file = SourceTree(path, tree, diagnostics)
        self.files[path] = file
        self.problems.add(diagnostics)
        self._open.append(path)
        seen: dict[str, n.Use] = {}
        for node in tree.declarations:
            if isinstance(node, n.Use):
                self._use(file, node, seen)
            elif isinstance(node, n.UseStack):
                used = load_used_stack(self.root, path, node, self.data, self.problems)
                file.stacks.append(used)
                file.tried |= used.tried
        self._open.pop()
        return file

    def _use(self, file: SourceTree, node: n.Use, seen: dict[str, n.Use]) -> None:
        text = "".join(part for part in node.path.parts if isinstance(part, str))
        if any(not isinstance(part, str) for part in node.path.parts):
            self._reject(
                file,
                node,
                PathError("interpolation-not-allowed", "a path cannot contain interpolations"),
            )
            return
        found = resolve_library(self.root, file.path, text, self._unsaved)
        file.tried.update(found.tried)
        if isinstance(found, PathError):
            self._reject(file, node, found)
        elif found.path in seen:
            self.problems.report(
                "duplicate-use",
                node.span,
                f"`{found.path}` is used twice",
                first=seen[found.path].span,
            )
        elif found.path in self._open:
            self._cycle(file, node, found)
        elif len(self._open) > USE_CHAIN.most or self.load(found.path).chain >= USE_CHAIN.most:
            message = f"this `use` is in a chain of more than {USE_CHAIN.most} libraries"
            self._reject(file, node, PathError("limit-exceeded", message, USE_CHAIN.fix))
        else:
            seen[found.path] = node
            self._add(file, node, self.load(found.path))

    def _reject(self, file: SourceTree, node: n.Use, error: PathError) -> None:
        file.incomplete = True
        self.problems.report(error.problem, node.path.span, error.message, help=error.help)

    def _cycle(self, file: SourceTree, node: n.Use, found: ResolvedPath) -> None:
        file.incomplete = True
        chain = [*self._open[self._open.index(found.path) :], found.path]
        self.problems.report(
            "use-cycle",
            node.span,
            "this file uses itself" if len(chain) == 2 else "these files use each other",
            help=" uses ".join(f"`{path}`" for path in chain),
        )

    def _add(self, file: SourceTree, node: n.Use, library: SourceTree) -> None:
        header, own = library.tree.header, file.tree.header
        if header and header.kind == "plan" and own and own.kind == "library":
            file.incomplete = True
            self.problems.report(
                "use-of-plan",
                node.path.span,
                f"`{library.path}` is a plan: a library can use only libraries",
                help='move shared declarations into a file that begins with `library "name"`',
            )
            return
        if header is None:
            file.incomplete = True
        file.uses.append(ResolvedUse(node, library))
        file.chain = max(file.chain, library.chain + 1)
