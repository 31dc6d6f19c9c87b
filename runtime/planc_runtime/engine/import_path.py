"""Computation of the `sys.path` entries from which the user's project modules are imported."""

import sys
from collections.abc import Iterator
from pathlib import Path


def project_path(root: Path) -> list[Path]:
    """Return the project root and the folders inside it that are on `sys.path`.

    pytest adds such folders for its `pythonpath` setting and for each conftest.py.
    """
    root = root.absolute()
    return list(dict.fromkeys([root, *_found_in(root)]))


def _found_in(root: Path) -> Iterator[Path]:
    environments = [
        place
        for place in map(Path, (sys.prefix, sys.base_prefix))
        if place != root and place.is_relative_to(root)
    ]
    for folder in map(Path, filter(None, sys.path)):
        installed = any(folder.is_relative_to(place) for place in environments)
        if folder.is_relative_to(root) and folder.is_dir() and not installed:
            yield folder
