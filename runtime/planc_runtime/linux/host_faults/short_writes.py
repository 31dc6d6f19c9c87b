"""Execution of the first part of an intercepted write, because seccomp cannot change its length."""

import mmap
import os

from planc_runtime.linux.syscalls.caller_sockets import duplicate_descriptor
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call


def write_part(
    call: Call, name: str, caller: Caller, length: int, offset: int, *, moves: bool
) -> int:
    """Return the number of bytes written, or 0 if the file is out of reach. Raises OSError.

    `moves` is whether the call advances the offset of its descriptor.
    """
    # O_DIRECT needs aligned memory.
    with mmap.mmap(-1, length) as data:
        for address, size in caller.buffers(name, call.arguments):
            data.write(caller.memory(address, min(size, length - data.tell())))
        if data.tell() < length or (descriptor := duplicate_descriptor(call)) is None:
            return 0
        try:
            count = os.pwrite(descriptor, data, offset)
            if moves:
                os.lseek(descriptor, offset + count, os.SEEK_SET)
            return count
        finally:
            os.close(descriptor)
