"""Control of Python's garbage collector, which disables automatic collection during a
simulation.
"""

import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager

_GROWTH = 1.25
"""Heap growth factor that triggers a full collection, as in Python's own rule."""


class CollectionPolicy:
    def __init__(self) -> None:
        self._least = sys.maxsize
        """Smallest number of allocated blocks before a run, since the last full collection."""

    @contextmanager
    def manual_collection(self) -> Iterator[None]:
        """Disable automatic collection, and freeze the objects that already exist."""
        self._sweep()
        enabled = gc.isenabled()
        gc.disable()
        gc.freeze()
        try:
            yield
        finally:
            gc.collect()
            gc.unfreeze()
            if enabled:
                gc.enable()

    def _sweep(self) -> None:
        """Collect objects that briefly outlived an earlier run.

        Python would never do so, because it counts the collection at the end of each run as a full
        one.
        """
        blocks = sys.getallocatedblocks()
        if blocks > self._least * _GROWTH:
            gc.collect()
            self._least = sys.getallocatedblocks()
        else:
            self._least = min(self._least, blocks)


COLLECTION_POLICY = CollectionPolicy()
