"""A minimal guest that shows whether a machine is running: a boot sector with two counters.

It counts boots on its disk and hundredths of a second in memory. The second counter stops whenever
the machine does, so it measures downtime from inside the guest.
"""

from __future__ import annotations

STARTS = 0x7E04
"""The memory address of the boot count, which is set once the count is on disk."""
HUNDREDTHS = 0x46C
"""The address at which the BIOS counts timer interrupts."""
SECTOR = 512
SIZE = 1 << 20

CODE = bytes.fromhex(
    "31c0 8ed8 8ec0 8ed0"  # xor ax, ax; mov ds, ax; mov es, ax; mov ss, ax
    "bc007c"  #               mov sp, 0x7c00
    "b036 e643"  #            mov al, 0x36; out 0x43, al: set the timer
    "b09c e640 b02e e640"  #  mov al, 0x9c; out 0x40, al; mov al, 0x2e; out 0x40, al: to 100 Hz
    "66c7066c0400000000"  #   mov dword [HUNDREDTHS], 0
    "b80102 bb007e"  #        mov ax, 0x0201: read a sector; mov bx, 0x7e00: to there
    "b90200 ba8000 cd13"  #   mov cx, 2: the second; mov dx, 0x80: of the first disk; int 0x13
    "66ff06007e"  #           inc dword [0x7e00]
    "b80103 cd13"  #          mov ax, 0x0301; int 0x13: write it back
    "66a1007e 66a3047e"  #    mov eax, [0x7e00]; mov [STARTS], eax
    "fb f4 ebfd"  #           sti; again: hlt; jmp again
)


def disk() -> bytes:
    """Return the disk of a machine that was never started."""
    boot_sector = CODE.ljust(SECTOR - 2, b"\0") + b"\x55\xaa"
    return boot_sector.ljust(SIZE, b"\0")
