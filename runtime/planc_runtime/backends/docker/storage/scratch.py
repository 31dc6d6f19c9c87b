"""The private directory of one world, which holds its volumes, copies and secrets.

It is outside the reports, which are shared, because a copy of a project may contain secrets. The
reaper removes it.
"""

import itertools
import re
from pathlib import Path
from typing import Any

from planc_host.private_folders import SCRATCH_VARIABLE
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.errors import CannotRun


class Scratch:
    def __init__(self, run_labels: Labels) -> None:
        self.root = Path(run_labels.scratch)
        self._run_labels = run_labels
        self._numbers = itertools.count(1)
        try:
            self.root.mkdir(mode=0o700, parents=True)
        except OSError as error:
            raise CannotRun(
                f"cannot create {self.root} for the volumes of the run: {error.strerror}",
                help=f"set {SCRATCH_VARIABLE} to a writable directory that the engine can see",
            ) from None

    def new_path(self, name: str) -> Path:
        """Return an unused path whose last part is also a valid name for a volume."""
        readable = "-".join(re.findall(r"[A-Za-z0-9]+", name))[-40:]
        return self.root / f"{next(self._numbers)}-{readable}"

    def new_folder(self, name: str) -> Path:
        folder = self.new_path(name)
        folder.mkdir()
        folder.chmod(0o755)
        return folder

    def volume(self, folder: Path, options: dict[str, str], *, nocopy: bool) -> dict[str, Any]:
        """Return a mount without a target. The engine creates its volume with the container."""
        return {
            "Type": "volume",
            "Source": f"{self.root.name}-{folder.name}",
            "VolumeOptions": {
                "NoCopy": nocopy,
                "Labels": self._run_labels.of(f"volume {folder.name}"),
                "DriverConfig": {"Name": "local", "Options": options},
            },
        }
