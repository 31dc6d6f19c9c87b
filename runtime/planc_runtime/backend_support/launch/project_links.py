"""Links through which a tool that starts in a node's data directory finds the project's files.

That directory is outside the project, but npm, go, cargo, git and pyenv search the folders above.
"""

import os
from contextlib import suppress
from pathlib import Path

from planc_host.output_folders import repository_of


def link_project(folder: Path, project: Path, copy: Path | None = None) -> None:
    """Fill a folder with links to what a search from the project up to its repository would find.

    They lead into `copy`, the root of a copy of the project, if that is given.
    """
    project = project.resolve()
    levels = len(project.relative_to(repository_of(project)).parts)
    root = copy or project
    for each in (root, *root.parents[:levels]):
        with suppress(OSError):
            for name in os.listdir(each):
                # The nearest file of a name wins, as it does in a search.
                with suppress(FileExistsError):
                    os.symlink(each / name, folder / name)
