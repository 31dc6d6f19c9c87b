"""Supervisor processes, which ensure that no node outlives its test.

    test process ── reaper ── supervisor (per world) ── node supervisor (per incarnation) ── node

The supervisor owns the test network and other shared resources. A node supervisor is a child
subreaper, so every process that a node forks or daemonizes remains its descendant. Each level kills
its subtree when the level above it exits for any reason.

Except for `client`, modules here import only a few fast standard library modules. Every world waits
for its supervisor to start, and every node supervisor is a fork of it.

Each import is paid in every run, so the supervisor and the network probe must not import asyncio,
and the reports must not import the engine. `tests/commands/cli/test_startup_modules.py` bounds the
modules that each process imports.
"""
