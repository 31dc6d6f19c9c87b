"""The places that a program may change if it runs in a copy of the project.

This is plain data, which reaches the process that enforces it as JSON; see the runtime's
`linux.confinement`.
"""

import os
import stat
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple, Self

from planc_host.path_containment import is_below
from planc_host.private_home import PrivateHome
from planc_host.project_copy import ProjectCopy
from planc_host.shared_temporary_folders import Claims

KERNEL_FOLDERS = ("/dev", "/proc")
"""A confined program may write below these, as to /dev/null."""


class Confinement(NamedTuple):
    """No path has links."""

    store: str
    """The folder with the copy, which also gets the home folder."""
    temporary: str
    writable: Sequence[str]
    real_home: str

    @classmethod
    def create(
        cls, copy: ProjectCopy, store: Path, temporary: Path, others: Iterable[Path] = ()
    ) -> Self:
        """Create a home folder beside a copy, and the folder `temporary`. Raises OSError."""
        writable = [*map(os.path.realpath, (store, temporary, *others))]
        made = cls(writable[0], writable[1], writable, os.path.realpath(os.path.expanduser("~")))
        made.home.make(copy.project, copy.root)
        temporary.mkdir(exist_ok=True)
        temporary.chmod(0o777 | stat.S_ISVTX)
        made.claims.folder.mkdir()
        return made

    @property
    def home(self) -> PrivateHome:
        return PrivateHome(self.real_home, f"{self.store}/.planc-home")

    @property
    def claims(self) -> Claims:
        return Claims(Path(self.store, ".planc-claims"))

    def is_writable(self, path: str) -> bool:
        return any(is_below(path, each, or_same=True) for each in self.writable)

    def environment(self, env: Mapping[str, str]) -> dict[str, str]:
        """Return variables that lead to the private home folder and temporary folder."""
        wanted = {**self.home.variables(env), "TMPDIR": self.temporary}
        kept = {name for name in wanted if self._names_writable_place(env.get(name, ""))}
        return {**env, **{name: value for name, value in wanted.items() if name not in kept}}

    def _names_writable_place(self, value: str) -> bool:
        return os.path.isabs(value) and self.is_writable(os.path.realpath(value))
