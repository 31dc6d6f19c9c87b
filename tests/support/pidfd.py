"""Descriptors of processes, for tests that are collected on every system but run on Linux."""

lazy from planc_runtime.linux.process.libc import watch_process


def pidfd_open(pid: int) -> int:
    """Like `os.pidfd_open`, which conda's Python lacks."""
    return watch_process(pid)
