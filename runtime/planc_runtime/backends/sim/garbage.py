"""When garbage is collected: in a run by its loop, and between runs before it piles up."""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager

_GROWTH = 1.25
"""Of the heap, after which all of it is looked through: Python's own rule."""


class Garbage:
    def __init__(self) -> None:
        self._least = sys.maxsize
        """Blocks in use before a run, since all was last looked through."""

    @contextmanager
    def in_turn(self) -> Iterator[None]:
        """Leave collections to the loop; what was there before is not looked at."""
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
        """Collect what outlived its run by a moment.

        Python never would: it takes the collection at the end of each run for a full one.
        """
        blocks = sys.getallocatedblocks()
        if blocks > self._least * _GROWTH:
            gc.collect()
            self._least = sys.getallocatedblocks()
        else:
            self._least = min(self._least, blocks)


GARBAGE = Garbage()
