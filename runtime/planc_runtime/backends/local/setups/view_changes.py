"""The files that `setup` commands have changed in one sandbox, and their repetition in another."""

import json
import os
import stat
from collections.abc import Iterator, Mapping
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.file_view import overlay
from planc_host.file_view.changes import Change, is_folder
from planc_runtime.backends.local.setups.packed_tree import NotCopyable

_INDEX = "index.json"
_OF_PARTIAL_COPIES = (".overlay.redirect", ".overlay.metacopy")
"""The attributes of an entry whose content is still in the real files."""


class ViewChanges:
    """The changes after its creation. Those of the builds are in each sandbox already."""

    def __init__(self, layers: Mapping[str, Path]) -> None:
        self._layers = layers
        self._before = {
            parent: {name: _stamp(f"{parent}/{name}") for name in (*folders, *files)}
            for layer in layers.values()
            for parent, folders, files in os.walk(layer)
        }

    def save(self, folder: Path, links: Path | None) -> None:
        """Copy the changes into an empty folder. Raises OSError and NotCopyable.

        `links` has the links to the project, and another path in each scenario.
        """
        index: list[tuple[str, str | None]] = []
        for point, layer in self._layers.items():
            _require_complete(layer)
            for path, source in self._below(point, str(layer), shows_real_files=True):
                if links is not None and Path(path).is_relative_to(links):
                    raise NotCopyable(f"writes {Path(path).name} above the node's directory")
                name = None if source is None else str(len(index))
                if name is not None:
                    Change(str(folder / name), source).apply()
                index.append((path, name))
        (folder / _INDEX).write_text(json.dumps(index), "utf-8")

    def _below(self, folder: str, layer: str, *, shows_real_files: bool) -> Iterator[Change]:
        before = self._before.get(layer, {})
        for name in sorted({*os.listdir(layer), *before}):
            path, source = os.path.join(folder, name), f"{layer}/{name}"
            is_changed = before.get(name) != _stamp(source)
            if is_folder(source):
                is_merged = shows_real_files and is_folder(path) and not overlay.is_opaque(source)
                if is_merged and name not in before and _rights(path) != _rights(source):
                    raise NotCopyable(f"changes the mode or the owner of {path}")
                if is_merged or not is_changed:
                    yield from self._below(path, source, shows_real_files=is_merged)
                else:
                    yield Change(path, source)
            elif is_changed:
                # overlayfs marks a deletion with a device.
                is_kept = os.path.islink(source) or os.path.isfile(source)
                yield Change(path, source if is_kept else None)


def repeat(folder: Path, root: Path) -> None:
    """Make the saved changes in the view at `root`, in which nothing runs. Raises OSError."""
    for path, name in json.loads((folder / _INDEX).read_bytes()):
        # This process is outside the view, so a link would lead it to the real files.
        if any(os.path.islink(f"{root}{parent}") for parent in Path(path).parents):
            raise NotADirectoryError(f"a link has appeared on the way to {path}")
        discard(f"{root}{path}")
        if name is not None:
            Change(f"{root}{path}", str(folder / name)).apply()


def _stamp(path: str) -> tuple[int, int] | None:
    if not os.path.lexists(path):
        return None
    status = os.lstat(path)
    return status.st_ino, status.st_ctime_ns


def _rights(path: str) -> tuple[int, int]:
    status = os.lstat(path)
    return status.st_mode, status.st_uid


def _require_complete(layer: Path) -> None:
    for parent, folders, files in os.walk(layer):
        for name in (*folders, *files):
            if stat.S_ISFIFO(os.lstat(path := f"{parent}/{name}").st_mode):
                raise NotCopyable(f"leaves the special file {name}")
            attributes = os.listxattr(path, follow_symlinks=False)
            if any(attribute.endswith(_OF_PARTIAL_COPIES) for attribute in attributes):
                raise NotCopyable(f"has moved {name}, or changed only its attributes")
