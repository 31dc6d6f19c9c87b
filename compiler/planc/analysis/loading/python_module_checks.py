"""Check that the Python modules named in a plan exist, without importing them."""

import posixpath
from pathlib import Path

from planc.diagnostics import Severity, nearest
from planc.source.span import Span
from planc_host import bundled_libraries
from planc_host.program_lookup import find_module, import_advice, install_module
lazy from planc.analysis.loading.project_loader import Project, SourceTree
lazy from planc.config.pytest_settings import read_pytest_settings

_MODULE_SUFFIXES = (".py", "/__init__.py")


class PythonModules:
    """Searches for modules in the same directories as a run.

    These are the directories of the referring file and its libraries, the project root, pytest's
    `pythonpath`, and the installed packages.
    """

    def __init__(self, project: Project) -> None:
        self.project = project

    def check(self, reference: str, span: Span, *, is_driver: bool = False) -> None:
        """Warn about a missing module. It may still be installed on the host that runs the plan."""
        if span.path not in self.project.files:
            return  # The span is in an editor buffer that has no file.
        if bundled_libraries.is_bundled(span.path):
            return  # A missing driver is reported for the scenarios that use its client.
        module = reference.partition(":")[0]
        path = module.replace(".", "/")
        plan_folder = posixpath.dirname(span.path)
        root = self.project.root
        file = self.project.files[span.path]
        libraries = (posixpath.dirname(each.path) for each in file.reach())
        candidates = [
            posixpath.join(folder, f"{path}{ending}")
            for folder in dict.fromkeys((plan_folder, "", *libraries))
            for ending in _MODULE_SUFFIXES
        ]
        file.tried.update(candidates)
        if any((root / each).is_file() for each in candidates):
            return
        if find_module(module.partition(".")[0], pythonpath(root)) is not None:
            return
        if self._found_near_library(file, path):
            return
        known = [file.stem for folder in (root / plan_folder, root) for file in folder.glob("*.py")]
        suggestion = nearest(module, known)
        places = " and ".join(f"`{each}`" for each in candidates[:4:2])
        help = import_advice(module, root) or (suggestion and f"did you mean `{suggestion}`?")
        if not help and is_driver:
            help = install_module(module.partition(".")[0])
        self.project.problems.report(
            "missing-python",
            span,
            f"there is no module `{module}`",
            help=help or f"looked for {places}",
            severity=Severity.WARNING,
        )

    def _found_near_library(self, file: SourceTree, path: str) -> bool:
        """Search the tree around a library, because any plan in it may use the library."""
        header, root = file.tree.header, self.project.root
        top, inside, _ = file.path.partition("/")
        if header is None or header.kind != "library" or not inside:
            return False
        found = (each for end in _MODULE_SUFFIXES for each in (root / top).rglob(f"{path}{end}"))
        module = next(found, None)
        if module is not None:
            file.tried.add(module.relative_to(root).as_posix())
        return module is not None


def pythonpath(root: Path) -> list[Path]:
    """Return the directories that pytest's setting `pythonpath` adds."""

    def read(path: str) -> bytes | None:
        try:
            return (root / path).read_bytes()
        except OSError:
            return None

    return [root / each for each in read_pytest_settings([""], read).values.get("pythonpath", ())]
