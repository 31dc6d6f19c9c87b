"""The folder into which the processes of one node write their coverage data, and its journal.

The journal says which programs the node ran and how they ended, so that missing data can be
explained. This module uses only the standard library, because the privileged container of the
`docker` backend imports it.
"""

import json
import posixpath
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from planc_vocabulary.source_languages import Language

NODES = "nodes"
"""The subfolder of a scenario's coverage folder that holds the nodes' folders."""
GO, V8, JACOCO, LLVM, GCOV = "go", "v8", "jacoco", "llvm", "gcov"
"""The subfolders for each kind of data. Python's data files are named `.coverage.*`."""
SAVERS = "savers"
"""The subfolder in which processes announce that they save their data on request."""
UNSAVED = "unsaved"
"""The subfolder with a file `LANGUAGE.*` for each process that has ended without a save."""
STARTS = "starts"
"""The file in the folder of a program's commands that grows by a byte with each of them."""
IMAGE_FILES = "image"
"""The subfolder for copies of the files of a container that are needed to read the data."""
_JOURNAL = "journal.json"


@dataclass(frozen=True)
class Program:
    """An executable file that a process of the node ran."""

    path: str
    """Its path as the node sees it."""
    language: Language | None = None
    is_instrumented: bool = False
    """Whether it counts the lines that it runs."""
    go_module: str = ""
    profiled_objects: tuple[str, ...] = ()
    """The executable and the libraries that have LLVM's coverage mapping."""
    class_path: tuple[str, ...] = ()
    go_package: str = ""


@dataclass(frozen=True)
class Loss:
    """The end of a process that did not save all its data."""

    program: Program
    status: int
    """The exit status of the node, or the negated number of a signal."""
    was_requested: bool
    """False if the node exited by itself."""
    is_shutdown: bool = False
    """True if planc saved the data before its stop signal, so only the shutdown is missing."""


@dataclass
class Journal:
    node: str
    source_hints: list[str] = field(default_factory=list)
    """Folders of this host that probably hold the node's source, the most likely first."""
    has_image: bool = False
    is_built: bool = False
    """Whether the image was built from the project."""
    redirected: dict[str, str] = field(default_factory=dict)
    """The setting with which the service sends a kind of data elsewhere, by subfolder."""
    programs: list[Program] = field(default_factory=list)
    interrupted: list[Program] = field(default_factory=list)
    """The programs whose data was saved while they were running."""
    losses: list[Loss] = field(default_factory=list)
    service: str = ""
    is_bundled: bool = False
    """Whether one of planc's libraries declares the service."""

    def write(self, folder: Path) -> None:
        """Raises OSError."""
        (folder / _JOURNAL).write_text(json.dumps(asdict(self)), encoding="utf-8")

    @staticmethod
    def find(folder: Path) -> Journal | None:
        try:
            stored = json.loads((folder / _JOURNAL).read_text(encoding="utf-8"))
        except OSError, ValueError:
            return None
        for name in ("programs", "interrupted"):
            stored[name] = list(map(_program, stored[name]))
        stored["losses"] = [
            Loss(**{**each, "program": _program(each["program"])}) for each in stored["losses"]
        ]
        return Journal(**stored)


def _program(stored: dict[str, Any]) -> Program:
    return Program(
        stored["path"],
        stored["language"] and Language(stored["language"]),
        stored["is_instrumented"],
        stored["go_module"],
        tuple(stored["profiled_objects"]),
        tuple(stored["class_path"]),
        stored.get("go_package", ""),
    )


@dataclass(frozen=True)
class NodeFolder:
    path: Path
    journal: Journal
    replicas: tuple[Path, ...] = ()
    """The folders of further nodes with the same programs, whose data is read with this node's."""

    @property
    def folders(self) -> tuple[Path, ...]:
        return self.path, *self.replicas

    def on_host(self, name: str) -> Path:
        """Return the place on this host of a file that the node names by an absolute path."""
        return image_copy(self.path, name) if self.journal.has_image else Path(name)

    def data_files(self, pattern: str) -> list[Path]:
        """List the data files that match. A killed process may have left an empty one."""
        files = (each for folder in self.folders for each in folder.glob(pattern))
        return sorted(each for each in files if each.stat().st_size)


def mark_unsaved(folder: Path, language: Language) -> None:
    with suppress(OSError):
        (folder / UNSAVED / f"{language}.process").touch()


def unsaved_languages(folder: Path) -> list[Language]:
    return [each for each in Language if any(folder.glob(f"{UNSAVED}/{each}.*"))]


def image_copy(folder: Path, name: str) -> Path:
    return folder / IMAGE_FILES / posixpath.normpath(f"/{name}").lstrip("/")


def node_folders(coverage: Path) -> list[NodeFolder]:
    """List the nodes' folders in the coverage folder of a scenario."""
    found = ((path, Journal.find(path)) for path in sorted(coverage.glob(f"{NODES}/*")))
    return [NodeFolder(path, journal) for path, journal in found if journal is not None]
