"""Whether the Python that a plan names is there, without importing any of it."""

from __future__ import annotations

import posixpath
from pathlib import Path
from typing import TYPE_CHECKING

from planc.diagnostics import Severity, spelling
from planc.source.span import Span
from planc_vocabulary.installed import find_module

if TYPE_CHECKING:
    from planc.analysis.project import Project, SourceTree

_ENDINGS = (".py", "/__init__.py")


class Modules:
    """Looks for modules where a run does: beside the file that names them and beside its
    libraries, in the project's folder, in pytest's `pythonpath`, and among what is installed."""

    def __init__(self, project: Project) -> None:
        self.project = project

    def check(self, reference: str, span: Span, help: str = "") -> None:
        """Warn of a module that is nowhere; it may still be brought by the machine of the run."""
        if span.path not in self.project.files:
            return  # A piece of an open buffer, which lies nowhere.
        module = reference.partition(":")[0]
        path = module.replace(".", "/")
        own = posixpath.dirname(span.path)
        root = self.project.root
        file = self.project.files[span.path]
        libraries = (posixpath.dirname(each.path) for each in file.reach())
        looked = [
            posixpath.join(folder, f"{path}{ending}")
            for folder in dict.fromkeys((own, "", *libraries))
            for ending in _ENDINGS
        ]
        file.tried.update(looked)
        if any((root / each).is_file() for each in looked):
            return
        if find_module(module.partition(".")[0], pythonpath(root)) is not None:
            return
        if self._beside_a_user(file, path):
            return
        known = [file.stem for folder in (root / own, root) for file in folder.glob("*.py")]
        meant = spelling(module, known)
        places = " and ".join(f"`{each}`" for each in looked[:4:2])
        self.project.problems.report(
            "missing-python",
            span,
            f"there is no module `{module}`",
            help=f"did you mean `{meant}`?" if meant else help or f"looked for {places}",
            severity=Severity.WARNING,
        )

    def _beside_a_user(self, file: SourceTree, path: str) -> bool:
        """Look in the tree of plans around a library: any plan in it may use the library."""
        header, root = file.tree.header, self.project.root
        top, inside, _ = file.path.partition("/")
        if header is None or header.kind != "library" or not inside:
            return False
        found = (each for end in _ENDINGS for each in (root / top).rglob(f"{path}{end}"))
        module = next(found, None)
        if module is not None:
            file.tried.add(module.relative_to(root).as_posix())
        return module is not None


def pythonpath(root: Path) -> list[Path]:
    """Return the folders that pytest adds, by pyproject.toml."""
    import tomllib

    try:
        text = (root / "pyproject.toml").read_text("utf-8")
        options = tomllib.loads(text)["tool"]["pytest"]["ini_options"]["pythonpath"]
    except (OSError, ValueError, KeyError, TypeError):
        return []
    return [root / str(each) for each in (options.split() if isinstance(options, str) else options)]
