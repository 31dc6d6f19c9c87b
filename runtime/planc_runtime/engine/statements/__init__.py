"""Execution of a scenario's statements: steps, blocks and searches."""
