"""Execution of a scenario's statements: steps, load and fault blocks, capacity searches and
property tests.
"""
