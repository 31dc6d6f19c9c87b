"""Seccomp user notifications: filter construction, and receiving and responding to calls.

A process installs its filter before the exec. All descendants inherit it, and it cannot be removed.
A matching call blocks in the kernel until the holder of the listener continues it or fails it.
"""

import contextlib
import ctypes
import errno
import fcntl
import os
import struct
from typing import NamedTuple

from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.syscall_sets import Architecture, SyscallRule

NO_NEW_PRIVS = 38
SET_FILTER, _NEW_LISTENER, _WAIT_KILLABLE = 1, 8, 32
_RECEIVE, _SEND, _WAITS = 0xC050_2100, 0xC018_2101, 0x4008_2102
_ADD, _AT_NUMBER, _AND_SEND = 0x4018_2103, 1, 2
_SET_FLAGS, _SYNC_WAKE_UP = 0x4008_2104, 1
_CONTINUE = 1
_NOTIFICATION = struct.Struct("=QIIiIQ6Q")
_RESPONSE = struct.Struct("=QqiI")
_ADDED = struct.Struct("=QIIII")

_LOAD, _JUMP_EQUAL, _JUMP_SET, _RETURN = 0x20, 0x15, 0x45, 0x06
_ALLOW, _NOTIFY = 0x7FFF_0000, 0x7FC0_0000
_NUMBER, _ARCHITECTURE, _ARGUMENTS = 0, 4, 16
"""Offsets in struct seccomp_data. Each argument has 8 bytes, with the lower half first."""


class Call(NamedTuple):
    """An intercepted system call that waits for a response."""

    id: int
    thread: int
    number: int
    arguments: tuple[int, ...]


def filter_flags(defers_signals: bool) -> int:
    """Return the flags of a filter with a listener.

    With `defers_signals`, only a fatal signal interrupts a call that the listener has received.
    That needs Linux 5.19, and is ignored on an older kernel.
    """
    if not defers_signals:
        return _NEW_LISTENER
    # The kernel checks the flags before it finds that there is no filter.
    flags, libc = _NEW_LISTENER | _WAIT_KILLABLE, ctypes.CDLL(None, use_errno=True)
    libc.syscall(syscall_sets.architecture().seccomp, SET_FILTER, flags, None)
    return flags if ctypes.get_errno() == errno.EFAULT else _NEW_LISTENER


def listen(watched: tuple[SyscallRule, ...], defers_signals: bool = False) -> int:
    """Install a filter in this process and return its listener. Raises OSError.

    If the kernel requires it, this sets no_new_privs. Set-user-id programs then run as their caller
    in this process and its descendants.
    """
    kind = syscall_sets.architecture()
    libc = ctypes.CDLL(None, use_errno=True)
    program = filter_program(kind, watched)
    buffer = ctypes.create_string_buffer(program, len(program))
    header = struct.pack("@HxxxxxxP", len(program) // 8, ctypes.addressof(buffer))
    flags = filter_flags(defers_signals)
    arguments = (SET_FILTER, flags, ctypes.create_string_buffer(header, len(header)))
    listener = libc.syscall(kind.seccomp, *arguments)
    if listener < 0 and ctypes.get_errno() == errno.EACCES:
        libc.prctl(NO_NEW_PRIVS, 1, 0, 0, 0)
        listener = libc.syscall(kind.seccomp, *arguments)
    if listener < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))
    return int(listener)


def hand_over_cpu(listener: int) -> None:
    """Make a caller and the holder of its listener wake each other on the same CPU.

    This shortens the wait for a busy host's scheduler. Linux before 6.6 does not have it.
    """
    with contextlib.suppress(OSError):
        fcntl.ioctl(listener, _SET_FLAGS, _SYNC_WAKE_UP)


def receive(listener: int) -> Call | None:
    """Receive the next pending call. Return None if its caller was interrupted meanwhile."""
    buffer = bytearray(_NOTIFICATION.size)
    try:
        fcntl.ioctl(listener, _RECEIVE, buffer, True)
    except OSError as error:
        if error.errno in (errno.ENOENT, errno.EINTR):
            return None
        raise
    identity, thread, _, number, _, _, *arguments = _NOTIFICATION.unpack(buffer)
    return Call(identity, thread, number, tuple(arguments))


def respond(listener: int, call: Call, error: int = 0) -> bool:
    """Continue a call, or fail it with `error`. Return False if the caller no longer waits."""
    return _reply(listener, _RESPONSE.pack(call.id, 0, -error, 0 if error else _CONTINUE))


def finish(listener: int, call: Call, value: int) -> bool:
    """Make a call return a value without executing it. Return False if the caller no longer
    waits.
    """
    return _reply(listener, _RESPONSE.pack(call.id, value, 0, 0))


def return_descriptor(listener: int, call: Call, descriptor: int, *, inherited: bool) -> bool:
    """Make a call return a copy of a descriptor. Return False if the caller no longer waits."""
    flags = 0 if inherited else os.O_CLOEXEC
    try:
        fcntl.ioctl(listener, _ADD, _ADDED.pack(call.id, _AND_SEND, descriptor, 0, flags))
    except OSError as error:
        if error.errno != errno.ENOENT:
            raise
        return False
    return True


def replace_descriptor(listener: int, call: Call, number: int, by: int, flags: int) -> None:
    """Do what dup3(2) does, from this process into a caller. Raises OSError."""
    fcntl.ioctl(listener, _ADD, _ADDED.pack(call.id, _AT_NUMBER, by, number, flags & os.O_CLOEXEC))


def write(listener: int, call: Call, address: int, content: bytes) -> None:
    """Write to a caller's memory. Raises OSError if it no longer waits or access is denied."""
    handle = os.open(f"/proc/{call.thread}/mem", os.O_WRONLY | os.O_CLOEXEC)
    try:
        _require_waiting(listener, call)
        os.pwrite(handle, content, address)
    finally:
        os.close(handle)


def is_waiting(listener: int, call: Call) -> bool:
    """Return False if a signal has interrupted a call, or its thread has exited."""
    try:
        _require_waiting(listener, call)
    except OSError:
        return False
    return True


def _require_waiting(listener: int, call: Call) -> None:
    """Check that the call is still pending, so that its thread id has not been reused."""
    try:
        fcntl.ioctl(listener, _WAITS, struct.pack("=Q", call.id))
    except OSError as error:
        # Linux before 5.10 uses another number for this ioctl.
        if error.errno != errno.EINVAL:
            raise


def _reply(listener: int, reply: bytes) -> bool:
    try:
        fcntl.ioctl(listener, _SEND, reply)
    except OSError as error:
        if error.errno != errno.ENOENT:
            raise
        return False
    return True


def filter_program(kind: Architecture, watched: tuple[SyscallRule, ...]) -> bytes:
    """Return the BPF program that the kernel runs for every system call."""
    lines = [
        (_LOAD, 0, 0, _ARCHITECTURE),
        (_JUMP_EQUAL, 1, 0, kind.architecture),
        (_RETURN, 0, 0, _ALLOW),
        (_LOAD, 0, 0, _NUMBER),
    ]
    for one in watched:
        if one.call in kind.numbers:
            notify_block = _notify_instructions(one)
            lines += [(_JUMP_EQUAL, 0, len(notify_block), kind.numbers[one.call]), *notify_block]
    lines.append((_RETURN, 0, 0, _ALLOW))
    return b"".join(struct.pack("@HBBI", *line) for line in lines)


def _notify_instructions(one: SyscallRule) -> list[tuple[int, int, int, int]]:
    """Return the instructions that notify for one call, or fall through if a condition fails.

    A later entry can match the same call under other conditions.
    """
    lines = []
    for place, (argument, bits) in enumerate(one.when):
        to_end = 2 * (len(one.when) - place) - 1
        lines.append((_LOAD, 0, 0, _ARGUMENTS + 8 * argument))
        lines.append((_JUMP_SET, 0, to_end, bits))
    lines.append((_RETURN, 0, 0, _NOTIFY))
    if one.when:
        lines.append((_LOAD, 0, 0, _NUMBER))
    return lines
