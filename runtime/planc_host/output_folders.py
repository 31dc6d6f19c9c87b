"""Naming and recognition of the folders that planc writes, in this release or an earlier one.

They hold copies of plans, temporary modules and the files of nodes, none of which is a test. A
report directory is not skipped as a whole, because a project may keep its own tests in a folder of
that name.
"""

import os
import posixpath
import re
from contextlib import suppress
from itertools import chain
from pathlib import Path
lazy import hashlib

COVERAGE = "coverage"
"""The folder of a scenario's code coverage."""
SCRATCH_MARKER = ".planc-scratch"
BUILD_RECORDS = Path(".planc", "builds")
BUILD_OUTPUTS = Path(".planc", "built")
"""What sandboxed builds have written. It is apart from their records, whose secrets are masked."""
CERTIFICATES, SANDBOX_STORE, JOURNALS = "tls", "sandbox", "unsynced"
COMMAND_OUTPUT, SUITE_OUTPUT = ".command-", ".suite-"
WORKING_FILES = (CERTIFICATES, SANDBOX_STORE, JOURNALS, COMMAND_OUTPUT, SUITE_OUTPUT)
"""The starts of the names that a scenario's folder has only while it runs.

They hold keys, unmasked output, and copies of the developer's files.
"""
_REPORT_MARKERS = (".busy", "trends.sqlite", "run.json", "hunt.md")
_CACHE_NAMES = ("__pycache__", "node_modules", ".cache", ".gradle", ".npm")
_CACHE_MARKER = "CACHEDIR.TAG"
_SCENARIO_FILES = ("summary.json", "events.jsonl", "logs")
_CLONE_VARIABLES = ("GITHUB_WORKSPACE", "CI_PROJECT_DIR")
"""They name the sources of a CI job, which may have been unpacked without `.git`."""
_UNPORTABLE = re.compile(r'["*:<>?\\|\x00-\x1f\ud800-\udfff]')
"""What GitHub's artifacts reject, what a ZIP file takes for a separator, and invalid UTF-8."""
MAX_NAME_LENGTH = 100
_PORTABLE_NAME = re.compile(
    r"([A-Za-z_][A-Za-z0-9_]*)(?:\[([A-Za-z0-9_.-]+)\])?((?:\+[A-Za-z0-9_-]+)*)"
)
"""A test name that is safe on all file systems, with an optional case and variant suffixes."""


def file_name(name: str, *, ignores_case: bool = False) -> str:
    """Return a portable file name. A long or unusual name gets a digest as its suffix.

    So does one with capitals if the file system ignores case, since rows may differ only in those.
    """
    is_distinct = not ignores_case or name == name.lower()
    if is_distinct and len(name) <= MAX_NAME_LENGTH and (simple := _PORTABLE_NAME.fullmatch(name)):
        function, case, variant = simple.groups()
        return f"{function}-{case}{variant}" if case else f"{function}{variant}"
    sanitized = re.sub(r"[^A-Za-z0-9_.-]+", "-", name).strip("-.") or "scenario"
    digest = hashlib.sha256(name.encode("utf-8", "surrogatepass")).hexdigest()[:8]
    return f"{sanitized[:MAX_NAME_LENGTH]}-{digest}"


def portable_path(path: str) -> str:
    """Percent-encode the characters that a store of CI artifacts cannot hold."""
    return _UNPORTABLE.sub(lambda each: f"%{ord(each[0]) & 0xFF:02X}", path)


def plan_folder(source: str) -> str:
    """Return the folder of a plan's reports: its path without the first folder and the suffix."""
    return portable_path((source.partition("/")[2] or source).removesuffix(".plan"))


def repository_of(root: Path) -> Path:
    """Return the work tree that holds a project, or else the project's root."""
    with suppress(OSError):
        for each in (root, *root.parents):
            if (each / ".git").exists():
                # A home folder holds many projects, and anyone can create /tmp/.git.
                is_own = (each / ".git").stat().st_uid == root.stat().st_uid
                return each if is_own and str(each) != os.path.expanduser("~") else root
    return root


def path_in_repository(root: Path, path: str) -> str:
    """Convert a path that is relative to a project's root into the one that a code host knows."""
    root = root.resolve()
    if os.path.isabs(path):
        return path
    # A job's container may run as another user than the one who owns the clone.
    clones = (each for each in (root, *root.parents) if os.path.exists(each / ".git"))
    named = (Path(os.environ[each]).resolve() for each in _CLONE_VARIABLES if os.environ.get(each))
    repository = next(chain(clones, filter(root.is_relative_to, named)), root)
    return posixpath.normpath((root.relative_to(repository) / path).as_posix())


def is_report_directory(folder: Path) -> bool:
    return any((folder / name).is_file() for name in _REPORT_MARKERS)


def is_cache_folder(folder: Path) -> bool:
    """Return whether an interpreter or a build tool keeps there what it can make again."""
    return folder.name in _CACHE_NAMES or os.path.exists(folder / _CACHE_MARKER)


def is_made_by_tool(name: str, entries: set[str]) -> bool:
    """Return whether a folder with these entries is a cache, an environment, or planc's own."""
    markers = (_CACHE_MARKER, "pyvenv.cfg", "conda-meta", SCRATCH_MARKER, *_REPORT_MARKERS[:2])
    return name in (*_CACHE_NAMES, ".git", ".planc") or not entries.isdisjoint(markers)


def is_private_folder(folder: Path) -> bool:
    """Return whether everything in a folder was written by planc or by the nodes of a scenario."""
    if folder.name == ".data":
        return is_report_directory(folder.parent)
    return folder.name == ".planc" or (folder / SCRATCH_MARKER).exists()


def is_in_scenario_folder(path: Path) -> bool:
    return "scenarios" in path.parts and any(map(_is_scenario_folder, (path, *path.parents)))


def _is_scenario_folder(folder: Path) -> bool:
    if folder.parent.name != "scenarios":
        return False
    found = [(folder / name).exists() for name in _SCENARIO_FILES]
    return all(found) or (any(found) and (folder / "source.plan").exists())
