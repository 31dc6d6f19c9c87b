"""Comparison of two snapshots of the sources, which leaves out the logs and outputs of runs."""

import posixpath
from collections.abc import Iterator, Set
from fnmatch import fnmatchcase

from planc_host.source_snapshot import ABSENT, EMPTY, SourceSnapshot
from planc_vocabulary.source_languages import language_of

LOCK_FILES = ("*.lock", "*-lock.json", "*-lock.yaml", "*.lockfile", "go.sum", "go.work.sum")
"""Installing packages rewrites them, so only their committed versions are compared."""
_OTHER_SOURCES = (
    "*.plan", "planc.y*ml", "*compose*.y*ml", "Dockerfile*", "*.sh", "*.sql", "*.proto", "*.rb",
    "*.php", "*.lua", "*.cs", "*.ex", "*.erl", "*.scala",
)  # fmt: skip
_TRANSCRIPTS = ("*.log", "*.out", "*.err", "*.pid", "*junit*.xml", "coverage.xml")


def changed_files(before: SourceSnapshot, now: SourceSnapshot) -> list[str] | None:
    """Return the files that changed since a run began, or None if the snapshots cannot tell."""
    names = tracked(before) | tracked(now)
    changed = {name for name in names if not agree(version_of(before, name), version_of(now, name))}
    # A source file that changed during the run was probably edited, and not written by it.
    outputs = {name for name in before.written if not is_source(name)}
    changed.update(differing_untracked(before, now, outputs))
    changed.update(filter(is_source, (before.untracked.keys() ^ now.untracked.keys()) - names))
    return sorted(changed) if changed or (before.is_complete and now.is_complete) else None


def differing_untracked(
    one: SourceSnapshot, other: SourceSnapshot, written: Set[str]
) -> Iterator[str]:
    for name in one.untracked.keys() & other.untracked.keys() - written:
        versions = one.untracked[name], other.untracked[name]
        # A shell empties the file to which it redirects the command's output.
        is_output = EMPTY in versions or matches(name, _TRANSCRIPTS + LOCK_FILES)
        if (is_source(name) or not is_output) and not agree(*versions):
            yield name


def tracked(snapshot: SourceSnapshot) -> set[str]:
    return {*(snapshot.committed or ()), *snapshot.edited}


def version_of(snapshot: SourceSnapshot, name: str) -> str | None:
    """Return None if it is unknown, because a search of the folders skips some files."""
    for files in (snapshot.edited, snapshot.untracked, snapshot.committed or {}):
        if name in files:
            return files[name]
    return None if snapshot.committed is None else ABSENT


def agree(one: str | None, other: str | None) -> bool:
    return one is None or other is None or not {*one.split()}.isdisjoint(other.split())


def is_source(name: str) -> bool:
    return name.endswith("/") or language_of(name) is not None or matches(name, _OTHER_SOURCES)


def matches(name: str, patterns: tuple[str, ...]) -> bool:
    return any(fnmatchcase(posixpath.basename(name), each) for each in patterns)
