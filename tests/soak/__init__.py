"""Soak tests, which are too slow to run for every change."""
