"""Interception of system calls with seccomp user notifications."""
