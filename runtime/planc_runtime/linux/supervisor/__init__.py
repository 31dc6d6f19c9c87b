"""Supervisor processes, which ensure that no node outlives its test.

    test process ── reaper ── supervisor (per world) ── node supervisor (per incarnation) ── node

The supervisor owns the test network and other shared resources. A node supervisor is a child
subreaper, so every process that a node forks or daemonizes remains its descendant. Each level kills
its subtree when the level above it exits for any reason.

Except for `client`, modules here import only a few fast standard library modules. Every world waits
for its supervisor to start, and every node supervisor is a fork of it.
"""
