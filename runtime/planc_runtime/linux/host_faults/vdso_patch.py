"""Patcher of a process's vDSO, which fakes its wall-clock time without changing the program.

Programs read the clock through code that the kernel maps into them. The mapping is copy-on-write,
so a write through /proc/PID/mem gives the process a private copy. The patch makes the clock
functions jump to replacements in the unused end of the mapping. A fork inherits the patch, and an
exec discards it.

Timers and wall clock deadlines are handled by the kernel and are not affected.
"""

import os
import platform
import struct

from planc_runtime.linux.host_faults import elf_symbols
from planc_runtime.linux.host_faults.vdso_code import CODE, ENTRIES, SLOT_BYTES

MACHINE = "x86_64"
_JUMP = 5
"""The length of the jump instruction at the start of each patched function."""
_MARK = CODE[min(ENTRIES.values()) :]
_PARAMETERS = struct.Struct("<qqq")


class Unpatchable(Exception):
    """The clock of a process cannot be changed. The message gives the reason."""


class Clock:
    """The wall clock of one process. `patch` requires the process to be stopped, but `set` does
    not.
    """

    def __init__(self, pid: int) -> None:
        if platform.machine() != MACHINE:
            raise Unpatchable(f"the vDSO can be patched on {MACHINE} only")
        self.pid = pid
        try:
            self._begin, end = _mapping(pid)
            self._memory = os.open(f"/proc/{pid}/mem", os.O_RDWR | os.O_CLOEXEC)
        except OSError as error:
            raise Unpatchable(f"the memory of pid {pid}: {error.strerror}") from None
        try:
            image = self._read(self._begin, end - self._begin)
            self._data = self._begin + _code_offset(image)
            self._routines = _routines(image, self._begin)
            self.patched = self._read(self._data + len(CODE) - len(_MARK), len(_MARK)) == _MARK
        except BaseException:
            self.close()
            raise

    @property
    def entries(self) -> list[range]:
        """The address ranges in which no thread may be stopped while the functions are patched."""
        return [range(address + 1, address + _JUMP) for address in self._routines.values()]

    def patch(self) -> None:
        """Redirect the clock functions to the replacements, which return the real time until
        `set`.
        """
        self._write(self._data, CODE)
        for name, address in self._routines.items():
            distance = self._data + ENTRIES[name] - (address + _JUMP)
            self._write(address, b"\xe9" + struct.pack("<i", distance))
        self.patched = True

    def set(self, base: int, rate: int, offset: int) -> None:
        """Set the clock parameters; see `vdso_code` for their meaning."""
        (slot,) = struct.unpack("<q", self._read(self._data, 8))
        other = SLOT_BYTES - slot
        self._write(self._data + 8 + other, _PARAMETERS.pack(base, rate, offset))
        self._write(self._data, struct.pack("<q", other))

    def parameters(self) -> tuple[int, int, int]:
        """Read base, rate and offset back out of the process."""
        (slot,) = struct.unpack("<q", self._read(self._data, 8))
        base, rate, offset = _PARAMETERS.unpack(self._read(self._data + 8 + slot, _PARAMETERS.size))
        return base, rate, offset

    def close(self) -> None:
        os.close(self._memory)

    def _read(self, address: int, count: int) -> bytes:
        try:
            content = os.pread(self._memory, count, address)
        except OSError as error:
            raise Unpatchable(f"reading pid {self.pid}: {error.strerror}") from None
        if len(content) < count:
            raise Unpatchable(f"pid {self.pid} has exited or executed another program")
        return content

    def _write(self, address: int, content: bytes) -> None:
        try:
            os.pwrite(self._memory, content, address)
        except OSError as error:
            raise Unpatchable(f"writing to the vDSO of {self.pid}: {error.strerror}") from None


def _mapping(pid: int) -> tuple[int, int]:
    with open(f"/proc/{pid}/maps") as maps:
        for line in maps:
            if line.endswith("[vdso]\n"):
                begin, end = line.split()[0].split("-")
                return int(begin, 16), int(end, 16)
    raise Unpatchable(f"pid {pid} has no vDSO")


def _code_offset(image: bytes) -> int:
    """Return the offset for the replacement code, after the end of the kernel's content."""
    if (patched := image.find(_MARK)) >= 0:
        return patched - (len(CODE) - len(_MARK))
    offset = (len(image.rstrip(b"\0")) + 127) & ~63
    if offset + len(CODE) > len(image):
        raise Unpatchable("the vDSO of this kernel has no free space")
    return offset


def _routines(image: bytes, begin: int) -> dict[str, int]:
    try:
        symbols = elf_symbols.functions(image)
    except ValueError:
        raise Unpatchable("the vDSO of this kernel is not laid out as expected") from None
    return {
        name: begin + symbols[f"__vdso_{name}"] for name in ENTRIES if f"__vdso_{name}" in symbols
    }
