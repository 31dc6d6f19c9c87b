"""Interception of system calls with seccomp user notifications.

To intercept more calls, add them to `syscall_sets` and register a handler with the `SyscallBroker`.

Only a permanent tracer could hide every `EINTR` of an intercepted call, and it would lock out
debuggers and sanitizers.
"""
