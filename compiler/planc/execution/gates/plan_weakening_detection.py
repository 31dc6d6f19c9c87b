"""Detection of plan edits since a git merge base that make the tests less strict, for the
`weakening` quality gate.
"""

import os
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

lazy from planc.config import ConfigError
lazy from planc.pipeline.diff_snapshots import settings_of, snapshots
lazy from planc.tools.diff import Snapshot, Verdict, compare
lazy from planc.tools.diff.revisions.git_repository import BaseCommit, GitError, Repository


@dataclass(frozen=True, slots=True)
class Weakening:
    weaker: Sequence[str] = ()
    """The weakenings that no line accepts, each with its location."""
    allowed: Sequence[str] = ()
    """The others, each with its reason."""
    error: str = ""
    """The reason why the comparison failed."""
    help: Sequence[str] = ()
    """Suggested fixes for that error."""


def weakened(root: Path, ref: str) -> Weakening:
    """Compare the work tree with its merge base with a git ref."""
    try:
        with _base_revision(root, ref) as (folder, version):
            previous = Repository(root).files(version)
            diff = compare(*snapshots(folder, str(root), old_tree=previous))
    except GitError as error:
        return Weakening(error=error.message, help=[error.help] if error.help else [])
    broken = [each.path for each in diff.broken]
    if broken:
        return Weakening(error=f"{broken[0]} has errors in one of the two revisions")
    if version.present and not diff.changes:
        return Weakening(
            error=f"the work tree is {ref} itself, so there is nothing to compare",
            help=[f"when {ref} is built, compare with an earlier commit: `weakening: {ref}~1`"],
        )
    weaker = [each for each in diff.changes if each.verdict is Verdict.WEAKER]
    lines = [(f"{each.span.path}:{each.span.line}  {each.text}", each.allowed) for each in weaker]
    return Weakening(
        [line for line, allowed in lines if not allowed],
        [f'{line} (allowed: "{allowed.reason}")' for line, allowed in lines if allowed],
    )


def gone_rows(root: Path, ref: str | None) -> Mapping[str, str]:
    """Return the catalogue rows that were removed since the merge base, each with its former
    location.

    The merge base is that with `ref`, or else with the default branch. Rows that planc.yaml
    accepts are omitted. Outside a git repository, the result is empty.
    """
    try:
        with _base_revision(root, ref) as (folder, version):
            old, new = (Snapshot({}, settings=settings_of(each)) for each in (folder, str(root)))
            changes = compare(old, new).changes
            lost = (each for each in changes if each.kind == "covers" and each.is_unaccepted)
            return {each.old: f"{each.span.path} at {version.name}" for each in lost}
    except GitError, ConfigError:
        return {}


@contextmanager
def _base_revision(root: Path, ref: str | None) -> Iterator[tuple[str, BaseCommit]]:
    """Extract an earlier revision into a temporary folder. Raise GitError if that fails."""
    repository = Repository(root)
    with tempfile.TemporaryDirectory(prefix="planc-gate-") as folder:
        version = repository.version(ref or repository.trunk(os.environ.get("GITHUB_BASE_REF")))
        repository.extract(version, Path(folder))
        yield folder, version
