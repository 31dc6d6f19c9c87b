"""The test of whether a path is below another, for paths that are texts.

A `Path` has `is_relative_to` for this. It parses both paths, which takes too long for each file
access of a node, or for each pair of mounts.
"""


def is_below(path: str, folder: str, *, or_same: bool = False) -> bool:
    """Return whether a path is in a folder or its subfolders, without looking at any file.

    Both are normalized, have forward slashes, and start at the same place.
    """
    return or_same if path == folder else path.startswith(folder.rstrip("/") + "/")
