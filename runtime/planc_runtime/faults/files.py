"""What can befall a file, whatever backend its node runs on: how much is left of so many bytes.

A new one is a row of `planc_vocabulary.faults` and a function here.
"""

from __future__ import annotations

from random import Random

from planc_runtime.interfaces.backend import Damage


def truncate(size: int, draw: Random) -> int:
    """Cut the end off, as a crash in the middle of a write may."""
    return draw.randrange(size) if size else 0


def delete(size: int, draw: Random) -> None:
    """Leave not even its name."""


DAMAGES: dict[str, Damage] = {"truncate": truncate, "delete": delete}
"""By the kind of the fault."""
