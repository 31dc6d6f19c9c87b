"""Builder of tiny static executables that make a fixed series of system calls.

An image may have no shell, no C library and no Python, so a program that planc runs in it must
depend on nothing. The machine code is a loop over a table of calls, and everything else is data.
"""

import errno
import platform
import struct
from typing import NamedTuple

_CODE_BASE, _DATA_BASE = 0x40_0000, 0x60_0000
"""The file is mapped twice, so that no page is both writable and executable."""
_CODE_AT, _TABLE_AT = 0x100, 0x200
_SCRATCH = _DATA_BASE + _TABLE_AT - 8
_ROW = struct.Struct("<q3qqq")
"""The call's number, three arguments, the address of its result, and the row for its failure."""
_MAX_ROWS = 512
_ENVIRONMENT = -1
"""As the third argument, this program's environment. The second is then an offset in the stack."""


class _Machine(NamedTuple):
    elf: int
    numbers: dict[str, int]
    code: str


_MACHINES = {
    "x86_64": _Machine(
        62,
        {
            "read": 0, "write": 1, "socket": 41, "connect": 42, "sendmmsg": 307, "execve": 59,
            "prctl": 157, "exit_group": 231, "ppoll": 271, "dup3": 292, "seccomp": 317,
        },
        "bb00026000"  # mov ebx, TABLE
        "488b03 488b7b08 488b7310 488b5318"  # next: load rax, rdi, rsi, rdx from [rbx]
        "4531d2 4531c0"  # xor r10d, r10d; xor r8d, r8d
        "4883faff 750c"  # cmp rdx, -1; jne call
        "4801e6 488b1424 488d54d410"  # add rsi, rsp; mov rdx, [rsp]; lea rdx, [rsp+rdx*8+16]
        "0f05"  # call: syscall
        "488b4b20 8901"  # mov rcx, [rbx+32]; mov [rcx], eax
        "488d4b30 4885c0 480f484b28"  # lea rcx, [rbx+48]; test rax, rax; cmovs rcx, [rbx+40]
        "4889cb ebc0",  # mov rbx, rcx; jmp next
    ),
    "aarch64": _Machine(
        183,
        {
            "read": 63, "write": 64, "socket": 198, "connect": 203, "sendmmsg": 269,
            "execve": 221, "prctl": 167, "exit_group": 94, "ppoll": 73, "dup3": 24, "seccomp": 277,
        },
        "130ca0d2 73020891"  # mov x19, TABLE
        "680240a9 610a41a9"  # next: ldp x8, x0, [x19]; ldp x1, x2, [x19, 16]
        "030080d2 040080d2"  # mov x3, 0; mov x4, 0
        "5f0400b1 a1000054"  # cmn x2, 1; b.ne call
        "e163218b e20340f9"  # add x1, sp, x1; ldr x2, [sp]
        "e26f228b 42400091"  # add x2, sp, x2, lsl 3; add x2, x2, 16
        "010000d4"  # call: svc 0
        "692a42a9 200100b9"  # ldp x9, x10, [x19, 32]; str w0, [x9]
        "73c20091 1f0000f1 53b1939a"  # add x19, x19, 48; cmp x0, 0; csel x19, x10, x19, lt
        "f0ffff17",  # b next
    ),
}  # fmt: skip


class StaticProgram:
    """A program under construction. Raises OSError if the architecture is not supported."""

    def __init__(self, machine: str = "") -> None:
        name = machine or platform.machine()
        if name not in _MACHINES:
            raise OSError(errno.ENOSYS, f"the architecture {name} is not supported")
        self._machine = _MACHINES[name]
        self._rows: list[list[int]] = []
        self._data = b""

    def data(self, content: bytes) -> int:
        """Add writable data, followed by a zero byte, and return its address."""
        address = self._address(_MAX_ROWS) + len(self._data)
        self._data += content + bytes(8 - len(content) % 8)
        return address

    def call(self, name: str, *arguments: int, result: int = _SCRATCH) -> None:
        """Add a call. Its result is stored at the address `result`, as 32 bits."""
        if len(self._rows) == _MAX_ROWS:
            raise OSError(errno.E2BIG, "the program has too many calls")
        self._rows.append([self._machine.numbers[name], *(*arguments, 0, 0, 0)[:3], result, 0])

    def next_argument(self) -> int:
        """Return the address of the first argument of the call after the one that is added next."""
        return self._address(len(self._rows) + 1) + 8

    def try_execute(self, path: bytes, skipped: int) -> None:
        """Execute a file with this program's arguments after the first `skipped`, or continue."""
        self.call("execve", self.data(path), 8 * (skipped + 1), _ENVIRONMENT)
        self._rows[-1][-1] = self._address(len(self._rows))

    def finish(self, message: str, status: int) -> bytes:
        """Return the ELF file. After its last call, or a failed one, it exits with a message."""
        ending, text = self._address(len(self._rows)), message.encode(errors="replace")
        self.call("write", 2, self.data(text), len(text))
        self._rows[-1][-1] = self._address(len(self._rows))
        self.call("exit_group", status)
        table = b"".join(_ROW.pack(*row[:-1], row[-1] or ending) for row in self._rows)
        body = table.ljust(_MAX_ROWS * _ROW.size, b"\0") + self._data
        size = _TABLE_AT + len(body)
        header = struct.pack(
            "<16sHHIQQQIHHHHHH",
            *(b"\x7fELF\x02\x01\x01", 2, self._machine.elf, 1, _CODE_BASE + _CODE_AT),
            *(64, 0, 0, 64, 56, 3, 0, 0, 0),
        )
        for kind, flags, base, length in (
            (1, 5, _CODE_BASE, _TABLE_AT),  # PT_LOAD, readable and executable
            (1, 6, _DATA_BASE, size),  # PT_LOAD, readable and writable
            (0x6474_E551, 6, 0, 0),  # PT_GNU_STACK, without which all memory is executable
        ):
            header += struct.pack("<IIQQQQQQ", kind, flags, 0, base, base, length, length, 1 << 16)
        code = header.ljust(_CODE_AT, b"\0") + bytes.fromhex(self._machine.code)
        return code.ljust(_TABLE_AT, b"\0") + body

    @staticmethod
    def _address(row: int) -> int:
        return _DATA_BASE + _TABLE_AT + row * _ROW.size
