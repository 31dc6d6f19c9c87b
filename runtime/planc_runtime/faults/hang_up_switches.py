"""The switches through which a fault tells planc's clients to hang up on a destination."""

import mmap

Switches = dict[tuple[str, int | None], "HangUpSwitch"]
"""The switches by address and port. The port None stands for all ports."""
_FAULTS, _HANG_UPS = 0, 1


class HangUpSwitch:
    """The state of the fault for one destination, in memory that forked load processes share.

    Two processes that count at the same instant may count once, which still proves an effect.
    """

    def __init__(self) -> None:
        self._cells = memoryview(mmap.mmap(-1, 16)).cast("q")

    @property
    def is_on(self) -> bool:
        return self._cells[_FAULTS] > 0

    def turn(self, *, on: bool) -> int:
        """Begin or end one fault, and return the number of hang-ups so far."""
        self._cells[_FAULTS] += 1 if on else -1
        return self._cells[_HANG_UPS]

    def count(self) -> None:
        self._cells[_HANG_UPS] += 1


def switch_of(switches: Switches, address: str, port: int | None) -> HangUpSwitch:
    if (address, port) not in switches:
        switches[address, port] = HangUpSwitch()
    return switches[address, port]
