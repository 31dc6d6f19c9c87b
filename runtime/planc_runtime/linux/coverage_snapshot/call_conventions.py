"""The registers of a traced thread on each processor, and how a function is called with them."""

import platform
from typing import BinaryIO, Protocol

_RED_ZONE = 256


class Convention(Protocol):
    """Registers are listed in the order of the kernel's `user_regs_struct`."""

    count: int
    instruction: int
    """The position of the instruction pointer."""

    def is_in_system_call(self, registers: list[int], memory: BinaryIO) -> bool: ...

    def prepare_call(self, registers: list[int], memory: BinaryIO) -> None:
        """Give a function a stack and the return address 0."""


class _X86:
    count, instruction = 27, 16
    _SYSTEM_CALL, _STACK = 15, 19
    _NO_SYSTEM_CALL = 2**64 - 1

    def is_in_system_call(self, registers: list[int], memory: BinaryIO) -> bool:
        return registers[self._SYSTEM_CALL] != self._NO_SYSTEM_CALL

    def prepare_call(self, registers: list[int], memory: BinaryIO) -> None:
        registers[self._STACK] = (registers[self._STACK] - _RED_ZONE & -16) - 8
        # Otherwise the kernel would restart the interrupted system call at the new address.
        registers[self._SYSTEM_CALL] = self._NO_SYSTEM_CALL
        memory.seek(registers[self._STACK])
        memory.write(bytes(8))


class _Arm:
    count, instruction = 34, 32
    _LINK, _STACK, _STATE = 30, 31, 33
    _BRANCH_TYPE = 0xC00
    _SVC = bytes.fromhex("010000d4")

    def is_in_system_call(self, registers: list[int], memory: BinaryIO) -> bool:
        # The kernel has dropped the call's number, and has stepped back if it restarts the call.
        memory.seek(registers[self.instruction] - 4)
        return self._SVC in (memory.read(4), memory.read(4))

    def prepare_call(self, registers: list[int], memory: BinaryIO) -> None:
        registers[self._STACK] = registers[self._STACK] - _RED_ZONE & -16
        registers[self._LINK] = 0
        # Directly after an indirect branch, the processor may demand a landing pad.
        registers[self._STATE] &= ~self._BRANCH_TYPE


def of_this_host() -> Convention | None:
    known: dict[str, Convention] = {"x86_64": _X86(), "aarch64": _Arm()}
    return known.get(platform.machine())
