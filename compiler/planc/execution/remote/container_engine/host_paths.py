"""The places of this host's files in a runner container.

Every file keeps its absolute path, below one folder. A relative path between two files, such as
`../shared` in a Compose file, therefore means the same on both sides.
"""

import os
from pathlib import PurePath, PurePosixPath

from planc_runtime.container_engine.runner_context import MIRROR
from planc_runtime.remote.protocol import WORK


def in_runner(path: PurePath) -> PurePosixPath:
    """Return the runner's path of a file. A drive of Windows becomes a folder."""
    absolute = path if path.is_absolute() and ".." not in path.parts else _normalized(path)
    drive = absolute.drive.replace(":", "").replace("\\", "/").strip("/").upper()
    return WORK.joinpath(MIRROR, drive, *absolute.parts[1:])


def _normalized(path: PurePath) -> PurePath:
    return PurePath(os.path.abspath(path))
