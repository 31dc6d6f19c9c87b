"""The folders in which the probes work. Each probe has its own subfolder in each of them."""

import os
import tempfile
from pathlib import Path

PLACES = ("project", "home", "tmp", "TMPDIR", "data")
FOREIGN = ("shared", "roots")
"""A folder of the project in the user's second group, and one of root that anyone may change."""


class Places:
    def __init__(self, existing, data, number):
        """`existing` has the places that the test has filled before the service began."""
        self._existing, self._number = existing, number
        self._new = {"data": Path(data), "TMPDIR": Path(tempfile.gettempdir())}
        self._used = set()

    def __getitem__(self, place):
        is_first = place not in self._used
        self._used.add(place)
        if place not in self._new:
            return Path(self._existing[place], str(self._number))
        folder = self._new[place] / f"probe-{self._number}"
        if is_first:
            fill(folder)
        return folder


def fill(folder):
    (folder / "tree/branch").mkdir(parents=True)
    (folder / "empty").mkdir()
    for name in ("file", "tree/leaf", "tree/branch/twig"):
        (folder / name).write_text(name.replace("/", "_"))


def listing(folder):
    found = {}
    for parent, folders, files in os.walk(folder):
        for path in (Path(parent, each) for each in (*folders, *files) if each != "db"):
            if path.is_symlink():
                content = f"-> {os.readlink(path)}"
            else:
                content = path.read_text() if path.is_file() else None
            found[str(path.relative_to(folder))] = content
    return sorted(found.items())
