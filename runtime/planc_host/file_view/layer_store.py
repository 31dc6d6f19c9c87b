"""The places of a view's layers, which are on a disk or in memory."""

import itertools
import os
from functools import cached_property

from planc_host.file_view import overlay
from planc_host.system_calls import namespaces

_MEMORY = "memory"
_MEMORY_SIZE = "256m"
"""A node that writes more gets ENOSPC, so it cannot exhaust the memory of the host."""


class LayerStore:
    """Raises OSError if the folder cannot hold layers."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._numbers = itertools.count(1)
        self.options = overlay.options_for(folder)

    def new_layer(self, *, stays_empty: bool) -> str:
        """Create a layer, and return its relative path.

        A user namespace needs a layer for each folder of `/`. On a disk, creating and removing
        them takes longer than the rest of the view, so those that should stay empty are in memory.
        """
        layer = str(next(self._numbers))
        if stays_empty and self._has_memory:
            layer = f"{_MEMORY}/{layer}"
        os.makedirs(f"{self._folder}/{layer}/{overlay.CHANGES}")
        return layer

    @cached_property
    def _has_memory(self) -> bool:
        folder = f"{self._folder}/{_MEMORY}"
        try:
            os.mkdir(folder)
            namespaces.mount("tmpfs", folder, kind="tmpfs", options=f"size={_MEMORY_SIZE}")
            # tmpfs has the attributes of a user only from Linux 6.6 on.
            return overlay.options_for(folder) == self.options
        except OSError:
            return False
