"""What `planc diff` says of the plans as they are, for the gates that forbid to ask less."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from planc.diff.git_repository import BaseCommit


@dataclass(frozen=True, slots=True)
class Weakening:
    weaker: Sequence[str] = ()
    """Changes that nobody has allowed, each with its place."""
    allowed: int = 0
    trouble: str = ""
    """Why it cannot be told."""
    help: Sequence[str] = ()
    """What would let it be told."""


def weakened(root: Path, ref: str) -> Weakening:
    """Compare the work tree with where it left a git ref."""
    from planc.diff import Verdict, compare
    from planc.diff.git_repository import GitError
    from planc.pipeline.diff_snapshots import snapshots

    try:
        with _former(root, ref) as (folder, version):
            found = compare(*snapshots(folder, str(root)))
    except GitError as error:
        return Weakening(trouble=error.message, help=[error.help] if error.help else [])
    broken = [each.path for each in found.broken]
    if broken:
        return Weakening(trouble=f"{broken[0]} cannot be read on both sides")
    if version.present and not found.changes:
        return Weakening(
            trouble=f"this is {ref} itself: there is nothing to compare",
            help=[f"name an earlier commit where {ref} is built: `weakening: {ref}~1`"],
        )
    weaker = [each for each in found.changes if each.verdict is Verdict.WEAKER]
    lines = [f"{each.span.path}:{each.span.line}  {each.text}" for each in weaker if each.counts]
    return Weakening(lines, len(weaker) - len(lines))


def gone_rows(root: Path, ref: str | None) -> Mapping[str, str]:
    """Return the rows that the catalogue had where this work began, each with the place.

    That is where the work tree left `ref`, or else the branch that others work from. A row that is
    gone on purpose (`weaker: {catalogue.ROW: REASON}`) is not among them, and outside of git there
    is nothing to know.
    """
    from planc.config import ConfigError
    from planc.diff.git_repository import GitError
    from planc.diff.settings import rows_lost
    from planc.pipeline.diff_snapshots import settings_of

    try:
        with _former(root, ref) as (folder, version):
            lost = rows_lost(settings_of(folder), settings_of(str(root)))
            return {row: f"{file} at {version.name}" for row, file in lost.items()}
    except (GitError, ConfigError):
        return {}


@contextmanager
def _former(root: Path, ref: str | None) -> Iterator[tuple[str, BaseCommit]]:
    """Bring an earlier version into a folder; raises VersionError."""
    from planc.diff.git_repository import Repository

    repository = Repository(root)
    with tempfile.TemporaryDirectory(prefix="planc-gate-") as folder:
        version = repository.version(ref or repository.trunk(os.environ.get("GITHUB_BASE_REF")))
        repository.extract(version, Path(folder))
        yield folder, version
