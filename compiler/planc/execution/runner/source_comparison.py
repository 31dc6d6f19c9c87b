"""The check that the jobs of a merge tested the sources of the checkout that merges them.

Builds and downloads leave files in a checkout, and they must not stop a merge. A tracked file
always counts. An untracked one counts only if both sides have it. Neither does if a job wrote it.
"""

from collections.abc import Iterator, Mapping, Set
from itertools import combinations
from pathlib import Path

from planc.errors import UsageError
from planc_host.source_changes import (
    LOCK_FILES,
    agree,
    differing_untracked,
    is_source,
    matches,
    tracked,
    version_of,
)
from planc_host.source_snapshot import ABSENT, SourceSnapshot
from planc_vocabulary.phrases import first_few

_MAX_LISTED = 3
SAME_SOURCES = "run the jobs again on this commit, or merge in a checkout of theirs"


def require_same_sources(
    jobs: Mapping[Path, SourceSnapshot], checkout: SourceSnapshot
) -> list[str]:
    """Return notes on what could not be compared. Raises UsageError."""
    written = {*each.written for each in jobs.values()}
    for path, job in jobs.items():
        if names := sorted(_differing(job, checkout, written)):
            is_local = any(
                name in e.edited | e.untracked for e in (job, checkout) for name in names
            )
            raise UsageError(
                f"the job in {path} tested other sources than this checkout has: {_few(names)}",
                SAME_SOURCES
                + "; commit edits, and let git ignore the files that a build writes" * is_local,
            )
        is_unlisted = job.committed is None or checkout.committed is None
        if is_unlisted and job.commit and checkout.commit and job.commit != checkout.commit:
            raise UsageError(
                f"the job in {path} tested the commit {job.commit[:12]}, "
                f"but this checkout is at {checkout.commit[:12]}",
                SAME_SOURCES,
            )
    # The merging job need not check out the repository of a service.
    for (one, first), (other, second) in combinations(jobs.items(), 2):
        for name in sorted(first.untracked.keys() & second.untracked.keys() - written):
            if name.endswith("/") and first.untracked[name] != second.untracked[name]:
                raise UsageError(
                    f"the jobs in {one} and {other} tested different versions of {name}",
                    "check out the same commit of it in every job",
                )
    return list(_notes(list(jobs.values()), checkout, written))


def _differing(one: SourceSnapshot, other: SourceSnapshot, written: Set[str]) -> Iterator[str]:
    has_commit = bool(one.commit and other.commit)
    for name in tracked(one) | tracked(other):
        if name not in written and not matches(name, LOCK_FILES):
            versions = version_of(one, name), version_of(other, name)
        elif one.committed is not None and other.committed is not None:
            versions = one.committed.get(name, ABSENT), other.committed.get(name, ABSENT)
        else:
            continue
        if not agree(*versions):
            yield name
    # Without a commit, any text may be an input.
    changed = differing_untracked(one, other, written)
    yield from (name for name in changed if is_source(name) or not has_commit)


def _notes(
    jobs: list[SourceSnapshot], checkout: SourceSnapshot, written: Set[str]
) -> Iterator[str]:
    everyone = [*jobs, checkout]
    known = [tracked(each) | each.untracked.keys() for each in everyone]
    untracked = {*each.untracked for each in everyone} - written
    if names := sorted(e for e in untracked if is_source(e) and any(e not in k for k in known)):
        yield f"untracked sources that only some jobs have were not compared: {_few(names)}"
    if names := sorted(e for job in jobs for e in differing_untracked(job, checkout, written)):
        yield f"untracked files that differ were taken for the outputs of builds: {_few(names)}"
    inputs = {*tracked(each) for each in everyone}
    if names := sorted(e for e in written if e in inputs or (is_source(e) and e in known[-1])):
        yield f"files that changed while a job ran were not compared: {_few(names)}"
    if not all(each.is_complete for each in everyone):
        yield "there are too many untracked files, so only the first ones were compared"


def _few(names: list[str]) -> str:
    return first_few(dict.fromkeys(names), _MAX_LISTED)
