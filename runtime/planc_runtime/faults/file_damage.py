"""Functions that compute how much of a file remains after a truncation or deletion fault.

A new kind needs a row in `planc_vocabulary.faults` and a function here.
"""

from random import Random

from planc_runtime.interfaces.backend import Damage


def truncate(size: int, draw: Random) -> int:
    """Truncate the file at a random length, as a crash during a write may."""
    return draw.randrange(size) if size else 0


def delete(size: int, draw: Random) -> None:
    """Delete the file."""


DAMAGES: dict[str, Damage] = {"truncate": truncate, "delete": delete}
"""The damage function for each kind of fault."""
