"""The version of the simulator, which findings and replay commands record beside their seed.

A seed repeats a run only under the version that made the run, and planc has only the current one.
"""

FIRST = 1
CURRENT = 14
"""Raise it once in each release in which some seed gets another history."""
VERSIONS = range(FIRST, CURRENT + 1)
